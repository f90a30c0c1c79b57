// The card behind a name: who the person is, and the buttons to write, block and report.

import { GROUP, PERSON, SYSTEM_UID } from "../../client/message.js";
import { element, icon } from "../../elements.js";
import { communityDialogs } from "../community/on_demand.js";
import { iconButton } from "../drawing.js";
import { avatarOf, face } from "../faces.js";
import { addStyle } from "../styles/sheets.js";
import { fillerOf, refusalOf } from "./panel.js";

/** @import { Context } from "../context.js" */

const STYLE = `
.dialog.person-card { width: min(360px, calc(100vw - 32px)); padding-top: 32px; text-align: center; }
.person-card > div { display: grid; grid-template-columns: minmax(0, 1fr); justify-items: center; gap: 4px; overflow-wrap: anywhere; }
.person-card .face { width: 88px; height: 88px; margin-bottom: 8px; font-size: calc(2.25 * var(--_size)); }
.person-card .row { width: 100%; margin-top: 16px; align-items: stretch; }
.person-card .row:empty, .person-card .hint:empty { display: none; }
.person-card .hint { margin-top: 12px; }
.person-card .button { flex: 1; flex-direction: column; gap: 4px; padding: 10px 8px; border-color: var(--_line); font-size: calc(0.875 * var(--_size)); }
.person-card .button svg { width: 22px; height: 22px; }
#close-card { position: absolute; top: 8px; inset-inline-end: 8px; }
`;

/**
 * Return true if the user can block and report this uid.
 * @param {Context} ui
 * @param {string} uid
 */
export const isOtherPerson = ({ chat }, uid) =>
  uid !== chat.uid && uid !== SYSTEM_UID && !chat.profile(uid).isDeleted;

/**
 * Show the card, unless the app shows its own. It follows the changes of other devices.
 * @param {Context} ui
 * @param {string} uid
 */
export function showPerson(ui, uid) {
  if (!uid || uid === SYSTEM_UID || ui.root.querySelector(".person-card[open]")) return;
  if (!ui.emit("person", { uid }, true)) return;
  const { chat, host } = ui;
  const open = host.conversation;
  const content = element("div");
  const problem = element("p", { class: "hint bad", role: "alert" });
  const close = iconButton(ui, "close-card", "close", "close");
  const properties = { class: "dialog person-card", "aria-labelledby": "card-name" };
  const dialog = element("dialog", properties, close, content, problem);
  const fill = fillerOf(content);
  let drawn = "";

  /** @type {(id: string, text: string, drawing: string, work: () => unknown) => HTMLElement} */
  function action(id, text, drawing, work) {
    async function onclick() {
      problem.textContent = "";
      try {
        await work();
      } catch (error) {
        if (dialog.open) problem.textContent = refusalOf(ui, error);
        else ui.tell(error);
      }
    }
    return element("button", { id, class: "button", onclick }, icon(drawing), ui.say(text));
  }

  function write() {
    ui.closeDialogs();
    host.open?.({ type: PERSON, id: uid }, { focus: true }).catch(ui.tell);
  }

  async function report() {
    // A report in a group also reaches the group's admins.
    const isMember = open?.type === GROUP && open.members.some((one) => one.uid === uid);
    const { askReport } = await communityDialogs(ui);
    await askReport(ui, isMember ? open : chat.person(uid), undefined, uid);
  }

  function draw() {
    const person = { type: PERSON, id: uid };
    const name = ui.personName(uid);
    const isOther = isOtherPerson(ui, uid);
    const isBlocked = chat.blocked.includes(uid);
    const role = open?.members?.find((one) => one.uid === uid)?.role ?? "member";
    const shows = JSON.stringify([name, avatarOf(ui, person), isOther, isBlocked, role]);
    if (shows === drawn) return;
    drawn = shows;
    const about = isBlocked ? ui.say("youBlocked", { name }) : host.people?.aboutOf?.(uid);
    // Only <zmqim-chat> can open another conversation.
    const canOpen = Boolean(host.open) && !(open?.type === PERSON && open.id === uid);
    const block = () => chat.block([uid], !isBlocked);
    const buttons = [
      canOpen &&
        (host.people?.isOffered?.(uid) ?? true) &&
        action("card-write", "writeTo", "chat", write),
      ui.allows("blocks") &&
        action("card-block", isBlocked ? "unblock" : "blockNow", "block", block),
      ui.allows("reports") && action("card-report", "report", "warning", report),
    ];
    fill([
      face(ui, person),
      element("h2", { id: "card-name", dir: "auto" }, name),
      role !== "member" && element("span", { class: "badge" }, ui.say(role)),
      Boolean(about) && element("p", { class: "muted small", dir: "auto" }, about),
      element("div", { class: "row" }, isOther && buttons),
    ]);
  }

  const stop = ui.on("change", draw);
  close.addEventListener("click", () => dialog.close());
  dialog.addEventListener("close", () => {
    stop();
    dialog.remove();
  });
  addStyle(ui.root, STYLE);
  draw();
  ui.showDialog(dialog);
}

// The dialog with the settings of a conversation, and with the members of a group.

import { GROUP, PERSON } from "../../client/message.js";
import { element, icon } from "../../elements.js";
import { communityDialogs } from "../community/on_demand.js";
import { avatarOf, face, nameOf } from "../faces.js";
import { addStyle } from "../styles/sheets.js";
import { askYes } from "./dialogs.js";
import { button, buttons, choice, fillerOf, setting } from "./panel.js";
import { isOtherPerson } from "./person_card.js";
import { personLink } from "./person_link.js";

export { showPerson } from "./person_card.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Child } from "../../elements.js" */
/** @import { Context } from "../context.js" */
/** @import { InboxView } from "../views/inbox_view.js" */
/** @import { Act, Listener } from "./panel.js" */

/** @typedef {Conversation["members"][number]} Member */

const STYLE = `
.members { display: grid; grid-template-columns: minmax(0, 1fr); gap: 8px; padding: 16px 0 0; border-top: 1px solid var(--_line); list-style: none; }
.details .row:empty { display: none; }
.members :disabled { visibility: hidden; }
`;

/**
 * Show the dialog. It follows the changes of other people and devices. The `inbox` of <zmqim-chat>
 * adds the buttons that delete a chat and manage a group.
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {InboxView | null} inbox
 */
export function showDetails(ui, conversation, inbox) {
  addStyle(ui.root, STYLE);
  const content = element("div", { class: "stack" });
  const problem = element("p", { class: "hint bad", role: "alert" });
  const dialog = element(
    "dialog",
    { class: "dialog details", "aria-labelledby": "details-title" },
    content,
    problem,
  );
  const fill = fillerOf(content);
  let drawn = "";

  /** @type {Act} */
  const act =
    (work) =>
    async ({ target }) => {
      problem.textContent = "";
      try {
        await work(target, dialog);
      } catch (error) {
        if (!dialog.open) return ui.tell(error);
        problem.textContent = ui.errorText(error);
        drawn = ""; // The control goes back to its real value.
        draw();
      }
    };

  async function removeIfSure() {
    if (!(await askYes(ui, ui.say("deleteChatSure"), ui.say("deleteChat")))) return;
    dialog.close();
    await inbox?.deleteOpen();
  }

  function markUnread() {
    dialog.close();
    return inbox?.markUnread(conversation);
  }

  function draw() {
    const { notify, isPinned, role, members, isDisbanded, isGone, type } = conversation;
    if (isGone) dialog.close();
    const people =
      type === PERSON
        ? ui.chat.blocked
        : members.map(({ uid }) => [ui.personName(uid), ui.chat.profile(uid).avatar]);
    const { onlineUids } = conversation;
    const canMark = Boolean(inbox && conversation.last?.id);
    const dots = type === PERSON ? onlineUids : members.map(({ uid }) => onlineUids.includes(uid));
    const shows = JSON.stringify([
      nameOf(ui, conversation),
      canMark,
      avatarOf(ui, conversation),
      notify,
      isPinned,
      role,
      members,
      isDisbanded,
      people,
      dots,
    ]);
    if (shows === drawn) return;
    drawn = shows;
    const ofList = [
      canMark && button(ui, "markUnread", ui.guarded(markUnread)),
      inbox && button(ui, "deleteChat", ui.guarded(removeIfSure), "danger"),
    ];
    const rows = [
      headOf(ui, conversation, () => dialog.close()),
      ...settingsOf(ui, conversation, act),
      ...(type === PERSON
        ? [blockOf(ui, conversation, act), buttons(reportButton(ui, conversation, act), ...ofList)]
        : groupOf(ui, conversation, act, inbox, ofList)),
    ];
    fill(rows);
  }

  const stop = ui.on("change", draw);
  dialog.addEventListener("close", () => {
    stop();
    dialog.remove();
  });
  draw();
  ui.showDialog(dialog);
}

/**
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {() => void} onclick
 */
const headOf = (ui, conversation, onclick) =>
  element(
    "div",
    { class: "line" },
    face(ui, conversation),
    element("h2", { id: "details-title", class: "truncate grows" }, nameOf(ui, conversation)),
    element(
      "button",
      { id: "close-details", class: "icon-button", "aria-label": ui.say("close"), onclick },
      icon("close"),
    ),
  );

/**
 * @param {string} id
 * @param {boolean} checked
 * @param {Listener} onchange
 */
const checkbox = (id, checked, onchange) =>
  element("input", { id, type: "checkbox", checked, onchange });

/**
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {Act} act
 */
function settingsOf(ui, conversation, act) {
  if (!ui.allows("settings")) return [];
  const onchange = act(({ value }) =>
    conversation.configure({ notify: /** @type {Conversation["notify"]} */ (value) }),
  );
  const pin = act(({ checked }) => conversation.configure({ pinned: checked }));
  return [
    setting(
      ui,
      "notify",
      choice("notify", ["all", "mentions", "none"], conversation.notify, ui.say, onchange),
    ),
    setting(ui, "keepOnTop", checkbox("keep-on-top", conversation.isPinned, pin)),
  ];
}

/**
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {Act} act
 */
function blockOf(ui, { id }, act) {
  if (!ui.allows("blocks") || !isOtherPerson(ui, id)) return null;
  const block = act(({ checked }) => ui.chat.block([id], checked));
  return setting(ui, "block", checkbox("block", ui.chat.blocked.includes(id), block));
}

/**
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {Act} act
 */
const reportButton = (ui, conversation, act) =>
  ui.allows("reports") &&
  (conversation.type !== PERSON || isOtherPerson(ui, conversation.id)) &&
  button(
    ui,
    "report",
    act(async () => (await communityDialogs(ui)).askReport(ui, conversation)),
  );

/**
 * @param {Context} ui
 * @param {Conversation} group
 * @param {Act} act
 * @param {InboxView | null} inbox
 * @param {Child[]} ofList The buttons that change the list of conversations.
 */
function groupOf(ui, group, act, inbox, [marking, removal]) {
  const members = group.members.map((member) =>
    memberOf(ui, group, member, inbox?.memberControls(group, member, act)),
  );
  const [first, last] = inbox?.groupButtons(group, act) ?? [[], []];
  const more =
    group.hasMoreMembers &&
    button(
      ui,
      "moreMembers",
      act(() => group.loadMoreMembers()),
    );
  return [
    members.length > 0 &&
      element("ul", { class: "members", "aria-label": ui.say("people") }, members),
    buttons(
      more && Object.assign(more, { id: "moreMembers" }),
      ...(first.length ? first : [group.type === GROUP && reportButton(ui, group, act)]),
      marking,
    ),
    buttons(removal, ...last),
  ];
}

/**
 * `controls` has the choice of the role, and further buttons.
 * @param {Context} ui
 * @param {Conversation} group
 * @param {Member} member
 * @param {{role?: Child, buttons?: Child | Child[]} | null} [controls]
 */
function memberOf(ui, group, { uid, role }, controls) {
  return element(
    "li",
    { class: "line" },
    face(ui, { type: PERSON, id: uid, isOnline: group.onlineUids.includes(uid) }),
    personLink(ui, uid, {
      id: `member-${uid}`,
      class: "truncate grows",
      title: ui.chat.shortId(uid),
    }),
    controls?.role || (role !== "member" && element("span", { class: "badge" }, ui.say(role))),
    controls?.buttons,
  );
}

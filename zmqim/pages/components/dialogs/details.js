// The dialog with the settings of a conversation, and with the members of a group.

import { GROUP, PERSON } from "../../client/message.js";
import { element, icon } from "../../elements.js";
import { showInvitations } from "../community/joining.js";
import { showMeasures, showRules } from "../community/measures.js";
import { askReport, showGroupReports } from "../community/reports.js";
import { avatarOf, face, nameOf } from "../faces.js";
import { avatarRow } from "../files/avatar_row.js";
import { askName, askYes } from "./dialogs.js";
import { button, buttons, fillerOf, setting } from "./panel.js";

/** True if the dialog would show more than a name. */
export const hasDetails = (ui, { type }) =>
  (type === PERSON ? ["settings", "blocks", "reports"] : ["settings", "members", "groups", "reports"]).some(ui.allows);

/** Show the dialog. It follows the changes of other people and devices. `remove` deletes the chat, or is null. */
export function showDetails(ui, conversation, remove) {
  const content = element("div", { class: "stack" });
  const problem = element("p", { class: "hint bad", role: "alert" });
  const dialog = element("dialog", { class: "dialog details", "aria-labelledby": "details-title" }, content, problem);
  const fill = fillerOf(content);
  let drawn = "";

  /** Return a listener that runs `work` with its control, and shows a refusal. */
  const act = (work) => async ({ target }) => {
    problem.textContent = "";
    try {
      await work(target);
    } catch (error) {
      problem.textContent = error.code === "last_owner" ? ui.say("lastOwner") : error.message;
      drawn = ""; // The control goes back to its real value.
      draw();
    }
  };

  async function removeIfSure() {
    if (!(await askYes(ui, ui.say("deleteChatSure"), ui.say("deleteChat")))) return;
    dialog.close();
    await remove();
  }

  function draw() {
    const { title, notify, isPinned, role, members, isDisbanded, isGone, type } = conversation;
    if (isGone) dialog.close();
    const people = type === PERSON ? ui.chat.blocked : members.map(({ uid }) => [ui.personName(uid), ui.chat.profile(uid).avatar]);
    const { onlineUids } = conversation;
    const dots = type === PERSON ? onlineUids : members.map(({ uid }) => onlineUids.includes(uid));
    const shows = JSON.stringify([title, avatarOf(ui, conversation), notify, isPinned, role, members, isDisbanded, people, dots]);
    if (shows === drawn) return;
    drawn = shows;
    const removal = remove && button(ui, "deleteChat", ui.guarded(removeIfSure), "danger");
    const rows = [
      headOf(ui, conversation, () => dialog.close()),
      ...settingsOf(ui, conversation, act),
      ...(type === PERSON ? [blockOf(ui, conversation, act), buttons(reportButton(ui, conversation, act), removal)] : groupOf(ui, conversation, act, removal)),
    ];
    fill(rows.filter(Boolean));
  }

  const stop = ui.on("change", draw);
  dialog.addEventListener("close", () => {
    stop();
    dialog.remove();
  });
  draw();
  ui.showDialog(dialog);
}

const headOf = (ui, conversation, onclick) =>
  element(
    "div",
    { class: "line" },
    face(ui, conversation),
    element("h2", { id: "details-title", class: "truncate grows" }, nameOf(ui, conversation)),
    element("button", { id: "close-details", class: "icon-button", "aria-label": ui.say("close"), onclick }, icon("close")),
  );

const checkbox = (id, checked, onchange) => element("input", { id, type: "checkbox", checked, onchange });

const options = (ui, values, chosen) =>
  values.map((value) => element("option", { value, selected: value === chosen }, ui.say(value)));

function settingsOf(ui, conversation, act) {
  if (!ui.allows("settings")) return [];
  const onchange = act(({ value }) => conversation.configure({ notify: value }));
  const pin = act(({ checked }) => conversation.configure({ pinned: checked }));
  const choices = options(ui, ["all", "mentions", "none"], conversation.notify);
  return [
    setting(ui, "notify", element("select", { id: "notify", onchange }, choices)),
    setting(ui, "keepOnTop", checkbox("keep-on-top", conversation.isPinned, pin)),
  ];
}

function blockOf(ui, { id }, act) {
  if (!ui.allows("blocks")) return null;
  const block = act(({ checked }) => ui.chat.block([id], checked));
  return setting(ui, "block", checkbox("block", ui.chat.blocked.includes(id), block));
}

const reportButton = (ui, conversation, act) => ui.allows("reports") && button(ui, "report", act(() => askReport(ui, conversation)));

function groupOf(ui, group, act, removal) {
  const role = group.isDisbanded || !ui.allows("groups") ? "member" : group.role;
  const action = (id, work, kind) => Object.assign(button(ui, id, act(work), kind), { id });
  const ifSure = (id) => async () => (await askYes(ui, ui.say(`${id}Sure`), ui.say(id))) && group[id]();
  async function rename() {
    const avatar = avatarRow(ui, group, { set: (file) => group.setAvatar(file), remove: () => group.update({ avatar: "" }) });
    const name = await askName(ui, "rename", "groupName", group.title, avatar);
    if (name) await group.update({ name });
  }
  const members = group.members.map((member) => memberOf(ui, group, role, member, act));
  const hasOwner = ui.allows("groups") && group.type === GROUP && (group.memberCount > 0 || group.isDisbanded);
  return [
    members.length > 0 && element("ul", { class: "members", "aria-label": ui.say("people") }, members),
    buttons(
      group.hasMoreMembers && action("moreMembers", () => group.loadMoreMembers()),
      ...(role === "member"
        ? [group.type === GROUP && reportButton(ui, group, act)]
        : [
            ui.allows("joining") && action("invite", () => showInvitations(ui, group)),
            (ui.allows("joining") || ui.allows("reports")) && action("rules", () => showRules(ui, group)),
            ui.allows("reports") && action("reports", () => showGroupReports(ui, group)),
            action("rename", rename),
          ]),
      removal,
      hasOwner && action("leave", ifSure("leave"), "danger"),
      role === "owner" && action("disband", ifSure("disband"), "danger"),
    ),
  ];
}

function memberOf(ui, group, ownRole, { uid, role }, act) {
  const name = ui.personName(uid);
  const outranks = ownRole === "owner" || (ownRole === "admin" && role === "member");
  const choice = {
    id: `role-${uid}`,
    "aria-label": ui.say("roleOf", { name }),
    onchange: act(({ value }) => group.setRole([uid], value)),
  };
  const removal = {
    id: `remove-${uid}`,
    class: "icon-button",
    "aria-label": ui.say("remove", { name }),
    disabled: !outranks || uid === ui.chat.uid,
    onclick: act(() => group.remove([uid])),
  };
  const measures = {
    ...removal,
    id: `measures-${uid}`,
    "aria-label": ui.say("measuresOf", { name }),
    onclick: () => showMeasures(ui, group, uid),
  };
  return element(
    "li",
    { class: "line" },
    face(ui, { type: PERSON, id: uid, isOnline: group.onlineUids.includes(uid) }),
    element("span", { class: "truncate grows", title: uid }, name),
    ownRole === "owner"
      ? element("select", choice, options(ui, ["owner", "admin", "member"], role))
      : role !== "member" && element("span", { class: "badge" }, ui.say(role)),
    ownRole !== "member" && ui.allows("reports") && element("button", measures, icon("mute")),
    ownRole !== "member" && element("button", removal, icon("recall")),
  );
}

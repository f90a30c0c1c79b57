// The dialog with the settings of a conversation, and with the members of a group.

import { GROUP, PERSON } from "../../client/index.js";
import { element, icon } from "../../elements.js";
import { showInvitations } from "../community/joining.js";
import { showMeasures, showRules } from "../community/measures.js";
import { button, buttons, fillerOf, setting } from "../community/panel.js";
import { askReport, showGroupReports } from "../community/reports.js";
import { askName, askYes } from "../dialogs.js";
import { avatarOf, face, nameOf, personName } from "../faces.js";
import { avatarRow } from "../files/avatar_row.js";
import { say } from "../texts.js";
import { chat } from "../user_calls.js";

/** Show the dialog. It follows the changes of other people and devices. */
export function showDetails(conversation, remove) {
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
      problem.textContent = error.code === "last_owner" ? say("lastOwner") : error.message;
      drawn = ""; // The control goes back to its real value.
      draw();
    }
  };

  async function removeIfSure() {
    if (!(await askYes(say("deleteChatSure"), say("deleteChat")))) return;
    dialog.close();
    await remove();
  }

  function draw() {
    const { title, notify, isPinned, role, members, isDisbanded, isGone, type } = conversation;
    if (isGone) dialog.close();
    const people = type === PERSON ? chat.blocked : members.map(({ uid }) => [personName(uid), chat.profile(uid).avatar]);
    const { onlineUids } = conversation;
    const dots = type === PERSON ? onlineUids : members.map(({ uid }) => onlineUids.includes(uid));
    const shows = JSON.stringify([title, avatarOf(conversation), notify, isPinned, role, members, isDisbanded, people, dots]);
    if (shows === drawn) return;
    drawn = shows;
    const removal = button("deleteChat", removeIfSure, "danger");
    fill([
      headOf(conversation, () => dialog.close()),
      ...settingsOf(conversation, act),
      ...(type === PERSON ? [blockOf(conversation, act), buttons(reportButton(conversation, act), removal)] : groupOf(conversation, act, removal)),
    ]);
  }

  const stop = chat.on("change", draw);
  dialog.addEventListener("close", () => {
    stop();
    dialog.remove();
  });
  draw();
  document.body.append(dialog);
  dialog.showModal();
}

const headOf = (conversation, onclick) =>
  element(
    "div",
    { class: "line" },
    face(conversation),
    element("h2", { id: "details-title", class: "truncate grows" }, nameOf(conversation)),
    element("button", { id: "close-details", class: "icon-button", "aria-label": say("close"), onclick }, icon("close")),
  );

const checkbox = (id, checked, onchange) => element("input", { id, type: "checkbox", checked, onchange });

const options = (values, chosen) =>
  values.map((value) => element("option", { value, selected: value === chosen }, say(value)));

function settingsOf(conversation, act) {
  const onchange = act(({ value }) => conversation.configure({ notify: value }));
  const pin = act(({ checked }) => conversation.configure({ pinned: checked }));
  const choices = options(["all", "mentions", "none"], conversation.notify);
  return [
    setting("notify", element("select", { id: "notify", onchange }, choices)),
    setting("keepOnTop", checkbox("keep-on-top", conversation.isPinned, pin)),
  ];
}

function blockOf({ id }, act) {
  const block = act(({ checked }) => chat.block([id], checked));
  return setting("block", checkbox("block", chat.blocked.includes(id), block));
}

const reportButton = (conversation, act) => button("report", act(() => askReport(conversation)));

function groupOf(group, act, removal) {
  const role = group.isDisbanded ? "member" : group.role;
  const action = (id, work, kind) => Object.assign(button(id, act(work), kind), { id });
  const ifSure = (id) => async () => (await askYes(say(`${id}Sure`), say(id))) && group[id]();
  async function rename() {
    const avatar = avatarRow(group, { set: (file) => group.setAvatar(file), remove: () => group.update({ avatar: "" }) });
    const name = await askName("rename", "groupName", group.title, avatar);
    if (name) await group.update({ name });
  }
  const members = group.members.map((member) => memberOf(group, role, member, act));
  const hasOwner = group.type === GROUP && (group.memberCount > 0 || group.isDisbanded);
  return [
    element("ul", { class: "members", "aria-label": say("people") }, members),
    buttons(
      group.hasMoreMembers && action("moreMembers", () => group.loadMoreMembers()),
      ...(role === "member"
        ? [group.type === GROUP && reportButton(group, act)]
        : [
            action("invite", () => showInvitations(group)),
            action("rules", () => showRules(group)),
            action("reports", () => showGroupReports(group)),
            action("rename", rename),
          ]),
      removal,
      hasOwner && action("leave", ifSure("leave"), "danger"),
      role === "owner" && action("disband", ifSure("disband"), "danger"),
    ),
  ];
}

function memberOf(group, ownRole, { uid, role }, act) {
  const name = personName(uid);
  const outranks = ownRole === "owner" || (ownRole === "admin" && role === "member");
  const choice = {
    id: `role-${uid}`,
    "aria-label": say("roleOf", { name }),
    onchange: act(({ value }) => group.setRole([uid], value)),
  };
  const removal = {
    id: `remove-${uid}`,
    class: "icon-button",
    "aria-label": say("remove", { name }),
    disabled: !outranks || uid === chat.uid,
    onclick: act(() => group.remove([uid])),
  };
  const measures = {
    ...removal,
    id: `measures-${uid}`,
    "aria-label": say("measuresOf", { name }),
    onclick: () => showMeasures(group, uid),
  };
  return element(
    "li",
    { class: "line" },
    face({ type: PERSON, id: uid, isOnline: group.onlineUids.includes(uid) }),
    element("span", { class: "truncate grows", title: uid }, name),
    ownRole === "owner"
      ? element("select", choice, options(["owner", "admin", "member"], role))
      : role !== "member" && element("span", { class: "badge" }, say(role)),
    ownRole !== "member" && element("button", measures, icon("mute")),
    ownRole !== "member" && element("button", removal, icon("recall")),
  );
}

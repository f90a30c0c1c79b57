// The controls with which users manage a group. Only <zmqim-chat> has them: on the page of an order
// or a ticket, the app's backend decides who takes part.

import { GROUP } from "../../client/message.js";
import { element, icon } from "../../elements.js";
import { askName, askYes } from "../dialogs/dialogs.js";
import { button, choice } from "../dialogs/panel.js";
import { avatarRow } from "../files/avatar_row.js";
import { communityDialogs } from "./on_demand.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Member, Role } from "../../client/state/members.js" */
/** @import { Context } from "../context.js" */
/** @import { Act } from "../dialogs/panel.js" */

/** @type {(ui: Context, group: Conversation) => Role} */
export const roleIn = (ui, group) =>
  group.isDisbanded || !ui.allows("groups") ? "member" : group.role;

/**
 * Return two lists of buttons: those of an admin, and those that end the membership.
 * @param {Context} ui
 * @param {Conversation} group
 * @param {Act} act
 */
export function groupButtons(ui, group, act) {
  const role = roleIn(ui, group);
  /** @type {(id: string, work: Parameters<Act>[0], kind?: string) => HTMLButtonElement} */
  const action = (id, work, kind) => Object.assign(button(ui, id, act(work), kind), { id });
  /** @param {"leave" | "disband"} id */
  const ifSure = (id) => async () =>
    (await askYes(ui, ui.say(`${id}Sure`), ui.say(id))) && group[id]();
  async function rename() {
    const avatar = avatarRow(ui, group, {
      set: (file) => group.setAvatar(file),
      remove: () => group.update({ avatar: "" }),
    });
    const name = await askName(ui, "rename", "groupName", group.title, avatar);
    if (name) await group.update({ name });
  }
  /** @param {"showInvitations" | "showRules" | "showGroupReports"} name */
  const shows = (name) => async () => (await communityDialogs(ui))[name](ui, group);
  const forAdmins = [
    ui.allows("joining") && action("invite", shows("showInvitations")),
    (ui.allows("joining") || ui.allows("reports")) && action("rules", shows("showRules")),
    ui.allows("reports") && action("reports", shows("showGroupReports")),
    action("rename", rename),
  ];
  const hasOwner =
    ui.allows("groups") && group.type === GROUP && (group.memberCount > 0 || group.isDisbanded);
  return [
    role === "member" ? [] : forAdmins,
    [
      hasOwner && action("leave", ifSure("leave"), "danger"),
      role === "owner" && action("disband", ifSure("disband"), "danger"),
    ],
  ];
}

/**
 * Return an admin's controls for one member: `{ role, buttons }`. Other users get null.
 * @param {Context} ui
 * @param {Conversation} group
 * @param {Member} member
 * @param {Act} act
 */
export function memberControls(ui, group, { uid, role }, act) {
  const ownRole = roleIn(ui, group);
  if (ownRole === "member") return null;
  const name = ui.personName(uid);
  const disabled = (ownRole !== "owner" && role !== "member") || uid === ui.chat.uid;
  /**
   * @param {string} kind
   * @param {string} label
   * @param {string} drawing
   * @param {ReturnType<Act>} onclick
   */
  const control = (kind, label, drawing, onclick) =>
    element(
      "button",
      {
        id: `${kind}-${uid}`,
        class: "icon-button",
        "aria-label": ui.say(label, { name }),
        disabled,
        onclick,
      },
      icon(drawing),
    );
  const roles = choice(
    `role-${uid}`,
    ["owner", "admin", "member"],
    role,
    ui.say,
    act(({ value }) => group.setRole([uid], /** @type {Role} */ (value))),
  );
  roles.setAttribute("aria-label", ui.say("roleOf", { name }));
  return {
    role: ownRole === "owner" && roles,
    buttons: [
      ui.allows("reports") &&
        control(
          "measures",
          "measuresOf",
          "mute",
          ui.guarded(async () => (await communityDialogs(ui)).showMeasures(ui, group, uid)),
        ),
      control(
        "remove",
        "remove",
        "recall",
        act(() => group.remove([uid])),
      ),
    ],
  };
}

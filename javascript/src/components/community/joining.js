// Links to a group: an admin makes them and answers requests, and a visitor opens one.

import { element } from "../../elements.js";
import { ask, field } from "../dialogs/dialogs.js";
import {
  button,
  buttons,
  choice,
  DAY,
  durationText,
  HOUR,
  setting,
  showPanel,
  timeText,
} from "../dialogs/panel.js";
import { problemOf } from "../texts/formats.js";

/** @import { Admin } from "../../client/community/admin.js" */
/** @import { Link } from "../../client/community/shapes.js" */
/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Context } from "../context.js" */
/** @import { Act } from "../dialogs/panel.js" */

/**
 * @param {Context} ui
 * @param {Conversation} group
 */
export function showInvitations(ui, { admin, id }) {
  showPanel(
    ui,
    ui.say("invite"),
    async (act) => {
      const [links, requests] = await Promise.all([admin.links(), admin.requests()]);
      const create = async () => {
        const wishes = await askLink(ui);
        if (wishes) await admin.createLink(wishes);
      };
      const waiting = requests.map((request) => requestOf(ui, admin, request, act));
      // Only the app knows the address at which it takes a link.
      if (!ui.host.inviteAddress)
        return waiting.length ? waiting : [element("p", { class: "muted" }, ui.say("noRequests"))];
      return [
        requests.length > 0 && element("h3", {}, ui.say("requests")),
        waiting,
        element("h3", {}, ui.say("links")),
        !links.length && element("p", { class: "muted" }, ui.say("noLinks")),
        links.map((link) => linkOf(ui, admin, link, act)),
        buttons(button(ui, "newLink", act(create), "primary")),
      ];
    },
    id,
  );
}

/**
 * @param {Context} ui
 * @param {Admin} admin
 * @param {{uid: string}} request
 * @param {Act} act
 */
const requestOf = (ui, admin, { uid }, act) =>
  element(
    "div",
    { class: "line", "data-uid": uid },
    element("span", { class: "truncate grows", title: ui.chat.shortId(uid) }, ui.personName(uid)),
    button(
      ui,
      "decline",
      act(() => admin.decide([uid], false)),
    ),
    button(
      ui,
      "accept",
      act(() => admin.decide([uid], true)),
      "primary",
    ),
  );

/**
 * @param {Context} ui
 * @param {Admin} admin
 * @param {Link} link
 * @param {Act} act
 */
function linkOf(ui, admin, link, act) {
  const address = element("input", {
    class: "link",
    readonly: true,
    value: ui.host.inviteAddress?.(link.code),
    "aria-label": ui.say("links"),
  });
  const facts = [
    ui.say(link.usesMax ? "usesOf" : "uses", { uses: link.uses, usesMax: link.usesMax }),
    link.expiresAt && ui.say("until", { time: timeText(ui, link.expiresAt) }),
    link.needsApproval && ui.say("withApproval"),
  ];
  async function copy() {
    address.select(); // A page without HTTPS has no clipboard.
    await navigator.clipboard?.writeText(address.value).then(() => ui.toast(ui.say("linkCopied")));
  }
  const about = element("span", { class: "muted small grows" }, facts.filter(Boolean).join(" · "));
  const revoke = button(
    ui,
    "revoke",
    act(() => admin.revokeLink(link.id)),
    "danger",
  );
  return element(
    "div",
    { class: "entry" },
    address,
    element("div", { class: "line" }, about, button(ui, "copyLink", ui.guarded(copy)), revoke),
  );
}

/** @param {Context} ui */
function askLink(ui) {
  const uses = element("input", { id: "uses-max", type: "number", min: 1 });
  /** @param {number} value */
  const textOf = (value) => (value ? durationText(ui, value) : ui.say("always"));
  const seconds = choice("link-seconds", [HOUR, DAY, 7 * DAY, 0], 7 * DAY, textOf);
  const approval = element("input", { id: "needs-approval", type: "checkbox" });
  return ask(ui, {
    title: ui.say("newLink"),
    button: ui.say("create"),
    fields: [
      field(ui, "uses-max", "usesMax", uses, "usesMaxHint"),
      field(ui, "link-seconds", "linkSeconds", seconds),
      setting(ui, "needsApproval", approval),
    ],
    read: () => ({
      usesMax: Number(uses.value),
      seconds: Number(seconds.value),
      needsApproval: approval.checked,
    }),
  });
}

/**
 * Show the group of a link, and join after a tap. Return the conversation of a member, or null.
 * @param {Context} ui
 * @param {string} code
 */
export async function openLink(ui, code) {
  try {
    const { name, memberCount, needsApproval, state } = await ui.chat.previewLink(code);
    if (state === "asked" && needsApproval) {
      await offerWithdrawal(ui, code, name);
      return null;
    }
    const size = element("p", { class: "muted" }, ui.say("memberCount", { count: memberCount }));
    const question = {
      title: name,
      button: ui.say(needsApproval ? "askToJoin" : "join"),
      fields: [size],
      read: () => true,
    };
    if (state !== "member" && !(await ask(ui, question))) return null;
    const group = await ui.chat.join(code);
    if (!group) ui.toast(ui.say("asked"));
    return group;
  } catch (error) {
    ui.toast(problemOf(ui, Object(error)), "bad");
    return null;
  }
}

/**
 * @param {Context} ui
 * @param {string} code
 * @param {string} title
 */
async function offerWithdrawal(ui, code, title) {
  const fields = [element("p", { class: "muted" }, ui.say("asked"))];
  if (!(await ask(ui, { title, button: ui.say("withdrawRequest"), fields, read: () => true })))
    return;
  await ui.chat.withdrawRequest(code);
  ui.toast(ui.say("withdrawn"));
}

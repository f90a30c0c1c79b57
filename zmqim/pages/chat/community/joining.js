// Links to a group: an admin makes them and answers requests, and a visitor opens one.

import { element, toast } from "../../elements.js";
import { ask, field } from "../dialogs.js";
import { personName } from "../faces.js";
import { problemOf, say } from "../texts.js";
import { chat } from "../user_calls.js";
import { button, buttons, choice, DAY, durationText, HOUR, setting, showPanel, timeText } from "./panel.js";

/** A browser sends the fragment of an address to no server, so no log gets the code. */
const addressOf = ({ code }) => `${location.origin}${location.pathname}#${new URLSearchParams({ join: code })}`;

export function showInvitations({ admin, id }) {
  showPanel(say("invite"), async (act) => {
    const [links, requests] = await Promise.all([admin.links(), admin.requests()]);
    const create = async () => {
      const wishes = await askLink();
      if (wishes) await admin.createLink(wishes);
    };
    return [
      requests.length > 0 && element("h3", {}, say("requests")),
      requests.map((request) => requestOf(admin, request, act)),
      element("h3", {}, say("links")),
      !links.length && element("p", { class: "muted" }, say("noLinks")),
      links.map((link) => linkOf(admin, link, act)),
      buttons(button("newLink", act(create), "primary")),
    ];
  }, id);
}

const requestOf = (admin, { uid }, act) =>
  element(
    "div",
    { class: "line", "data-uid": uid },
    element("span", { class: "truncate grows", title: uid }, personName(uid)),
    button("decline", act(() => admin.decide([uid], false))),
    button("accept", act(() => admin.decide([uid], true)), "primary"),
  );

function linkOf(admin, link, act) {
  const address = element("input", { class: "link", readonly: true, value: addressOf(link), "aria-label": say("links") });
  const facts = [
    say(link.usesMax ? "usesOf" : "uses", link),
    link.expiresAt && say("until", { time: timeText(link.expiresAt) }),
    link.needsApproval && say("withApproval"),
  ];
  async function copy() {
    address.select(); // A page without HTTPS has no clipboard.
    await navigator.clipboard?.writeText(address.value).then(() => toast(say("linkCopied")));
  }
  const about = element("span", { class: "muted small grows" }, facts.filter(Boolean).join(" · "));
  const revoke = button("revoke", act(() => admin.revokeLink(link.id)), "danger");
  return element("div", { class: "entry" }, address, element("div", { class: "line" }, about, button("copyLink", copy), revoke));
}

function askLink() {
  const uses = element("input", { id: "uses-max", type: "number", min: 1 });
  const textOf = (value) => (value ? durationText(value) : say("always"));
  const seconds = choice("link-seconds", [HOUR, DAY, 7 * DAY, 0], 7 * DAY, textOf);
  const approval = element("input", { id: "needs-approval", type: "checkbox" });
  return ask({
    title: say("newLink"),
    button: say("create"),
    fields: [field("uses-max", "usesMax", uses, "usesMaxHint"), field("link-seconds", "linkSeconds", seconds), setting("needsApproval", approval)],
    read: () => ({ usesMax: Number(uses.value), seconds: Number(seconds.value), needsApproval: approval.checked }),
  });
}

/** Show the group of a link, and join after a tap. Return the conversation of a member, or null. */
export async function openLink(code) {
  try {
    const { name, memberCount, needsApproval, state } = await chat.previewLink(code);
    if (state === "asked" && needsApproval) {
      await offerWithdrawal(code, name);
      return null;
    }
    const size = element("p", { class: "muted" }, say("memberCount", { count: memberCount }));
    const question = { title: name, button: say(needsApproval ? "askToJoin" : "join"), fields: [size], read: () => true };
    if (state !== "member" && !(await ask(question))) return null;
    const group = await chat.join(code);
    if (!group) toast(say("asked"));
    return group;
  } catch (error) {
    toast(problemOf(error), "bad");
    return null;
  }
}

async function offerWithdrawal(code, title) {
  const fields = [element("p", { class: "muted" }, say("asked"))];
  if (!(await ask({ title, button: say("withdrawRequest"), fields, read: () => true }))) return;
  await chat.withdrawRequest(code);
  toast(say("withdrawn"));
}

// The list of users, or one user: devices, bans, stored bytes and conversations, and what an operator can do.

import { call } from "../calls.js";
import { element } from "../elements.js";
import { tableOf } from "./connections.js";
import { listUsers } from "./lists.js";
import { banButton, eraseButton, purgeButton } from "./measures.js";
import { notificationsOf } from "./notifications.js";
import { progressOf, purgeCard } from "./purge.js";
import { sendButton, shortText } from "./texts_of_messages.js";
import { say } from "./texts.js";
import { action, attempt, badge, bytes, device, facts, failure, field, fill, go, namedLink, number, section, silentOf, table, time } from "./tools.js";

const TYPING_MS = 250;
const DAY_MINUTES = 1_440;
const CONVERSATIONS_SHOWN = 500;
const PERSON = 1;
const GROUP = 2;

export function showUser(place, [uid]) {
  const form = element(
    "form",
    {
      class: "search",
      onsubmit: (event) => {
        event.preventDefault();
        go("user", new FormData(form).get("uid").trim());
      },
    },
    field("uid", { required: true, value: uid ?? "" }),
    element("button", { class: "button primary" }, say("show")),
  );
  const found = element("div", { class: "stack" });
  place.append(form, found);
  const again = () => fill(found, () => read(uid, again));
  if (uid) return again();
  form.after(element("p", { class: "hint" }, say("aboutUsers")));
  let timer = 0;
  form.addEventListener("input", ({ target }) => {
    clearTimeout(timer);
    timer = setTimeout(() => listUsers(found, target.value.trim()), TYPING_MS);
  });
  return listUsers(found, "");
}

async function read(uid, again) {
  const [state, online, usage, conversations, purge] = await Promise.all([
    call("/cluster/user", { uid }),
    call("/cluster/connections", { uid, whole_uid: 1, limit: 200 }),
    // The next two calls need many partitions. The buttons also work without them.
    call("/cluster/usage", { uid, minutes: DAY_MINUTES }).then(factsOf, failure),
    call("/conversation/overview", { uid, limit: CONVERSATIONS_SHOWN }).then((page) => sectionsOf(uid, page), (refusal) => [failure(refusal)]),
    progressOf(uid),
  ]);
  const connections = online.connections.filter((one) => one.uid === uid);
  return [
    element(
      "div",
      { class: "row" },
      connections.length ? badge("good", say("online")) : badge("", say(online.silent.length ? "perhapsOnline" : "offline")),
      state.ban ? badge("bad", say("banned")) : null,
      state.send_ban ? badge("warn", say("mute")) : null,
      state.exists ? null : badge("warn", say((await wasErased(uid)) ? "erasedUser" : "unknownUser")),
    ),
    element(
      "div",
      { class: "row" },
      sendButton({ id: uid, type: 1 }),
      banButton(state, again),
      [...new Set(connections.map((one) => one.device_flag))].map((flag) => logoutButton(uid, flag, again)),
      eraseButton(uid, again),
      purgeButton(uid, again),
    ),
    ...(purge && purge.step !== "none" ? [purgeCard(uid, purge, again)] : []),
    usage,
    section(say("connections"), tableOf(connections), ...silentOf(online)),
    ...conversations,
    notificationsOf(uid),
  ];
}

// The call needs all partitions. The view also works without them.
const wasErased = (uid) => call(`/user/erase?${new URLSearchParams({ uid })}`).then((answer) => answer.is_erased, () => false);

function logoutButton(uid, flag, then) {
  const values = { uid, device: device(flag) };
  const logOut = async () => {
    await attempt("/user/device_quit", { uid, device_flag: flag });
    setTimeout(then, 500);
  };
  return action("logout", element("p", {}, say("aboutLogout", values)), logOut, { label: say("logout", values) });
}

function factsOf({ users: [day = { sent: 0, stored_bytes: 0, refused: 0 }], file_bytes }) {
  const rows = [
    ["fileBytes", bytes(file_bytes)],
    ["dayBytes", bytes(day.stored_bytes)],
    ["daySent", number(day.sent)],
    ["dayRefused", number(day.refused)],
  ];
  return element("section", { class: "card" }, facts(rows));
}

/** Return the user's groups, and the other conversations. */
function sectionsOf(uid, page) {
  const rows = page.conversations.toSorted((a, b) => b.active_at - a.active_at);
  const isCut = page.next_cursor || page.unresolved.length;
  const nameOf = (one) =>
    namedLink(one.title, "channel", one.channel_type, one.channel_type === PERSON ? pair(uid, one.channel_id) : one.channel_id);
  const newsOf = (one) => [
    number(one.unread),
    time(one.active_at),
    element("span", { class: "text" }, one.last_message ? shortText(one.last_message) : ""),
  ];
  const groupOf = (one) => [
    element("span", { class: "text" }, nameOf(one), " ", one.disbanded && badge("", say("disbanded"))),
    say(one.role),
    one.member_count ? number(one.member_count) : "–",
    ...newsOf(one),
  ];
  const groups = rows.filter((one) => one.channel_type === GROUP).map(groupOf);
  const others = rows.filter((one) => one.channel_type !== GROUP).map((one) => [nameOf(one), ...newsOf(one)]);
  return [
    ...(isCut ? [element("p", { class: "hint" }, say("someConversations"))] : []),
    section(say("groups"), table(["profileName", "role", "members", "unread", "last", "text"], groups)),
    section(say("conversations"), table(["channel", "unread", "last", "text"], others)),
  ];
}

/** The id of a person channel without a reader has both uids. */
const pair = (uid, other) => `${uid}@${other}`;

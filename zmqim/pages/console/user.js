// The list of users, or one user: devices, bans, stored bytes and conversations, and what an operator can do.

import { call } from "../calls.js";
import { element } from "../elements.js";
import { tableOf } from "./connections.js";
import { listUsers } from "./lists.js";
import { banButton, eraseButton, purgeButton } from "./measures.js";
import { findButton, nameSearch, orByName } from "./name_search.js";
import { sentence, userLabel } from "./names.js";
import { notificationsOf } from "./notifications.js";
import { progressOf, purgeCard } from "./purge.js";
import { sendButton, shortText } from "./texts_of_messages.js";
import { notOfTenant, showsUser } from "./tenant.js";
import { say } from "./texts.js";
import { action, attempt, badge, bytes, channelLink, channelOf, device, facts, failure, field, fill, go, number, section, silentOf, table, time } from "./tools.js";

const TYPING_MS = 250;
const DAY_MINUTES = 1_440;
const CONVERSATIONS_SHOWN = 500;
const PERSON = 1;
const GROUP = 2;

export function showUser(place, [uid, text], signal) {
  const asked = field("uid", { required: true, value: text ?? uid ?? "" }, "uidOrName");
  const form = element(
    "form",
    {
      class: "search",
      onsubmit: (event) => {
        event.preventDefault();
        go("user", new FormData(form).get("uid").trim());
      },
    },
    asked,
    element("button", { class: "button primary" }, say("show")),
    findButton(asked, "user", ""),
  );
  const found = element("div", { class: "stack" });
  place.append(form, found);
  const byName = () => nameSearch(text || uid, signal);
  const again = () => fill(found, () => read(uid, again, byName).catch(orByName(byName)));
  if (text) return found.append(byName());
  if (uid) return showsUser(uid) ? again() : found.append(notOfTenant(), byName());
  form.after(element("p", { class: "hint" }, say("aboutUsers")));
  let timer = 0;
  form.addEventListener("input", ({ target }) => {
    clearTimeout(timer);
    timer = setTimeout(() => listUsers(found, target.value.trim()), TYPING_MS);
  });
  return listUsers(found, "");
}

async function read(uid, again, byName) {
  const [state, online, usage, page, purge, name] = await Promise.all([
    call("/cluster/user", { uid }),
    call("/cluster/connections", { uid, whole_uid: 1, limit: 200 }),
    // The next two calls need many partitions. The buttons also work without them.
    call("/cluster/usage", { uid, minutes: DAY_MINUTES }).catch((refusal) => ({ refusal })),
    call("/conversation/overview", { uid, limit: CONVERSATIONS_SHOWN }).catch((refusal) => ({ refusal })),
    progressOf(uid),
    call("/user/profiles", { uids: [uid] }).then(([one]) => one.name, () => ""),
  ]);
  const connections = online.connections.filter((one) => one.uid === uid);
  const isErased = !state.exists && (await wasErased(uid));
  const badges = element(
    "div",
    { class: "row" },
    connections.length ? badge("good", say("online")) : badge("", say(online.silent.length ? "perhapsOnline" : "offline")),
    state.ban ? badge("bad", say("banned")) : null,
    state.send_ban ? badge("warn", say("mute")) : null,
    state.exists ? null : badge("warn", say(isErased ? "erasedUser" : "unknownUser")),
  );
  const purges = purge && purge.step !== "none" ? [purgeCard(uid, purge, again)] : [];
  // A backend can add a user to a group, or write in the user's name, before the first login.
  const hasTraces = name || connections.length || page.conversations?.length || usage.file_bytes || (usage.users?.length && !isErased);
  if (!state.exists && !hasTraces) {
    const refusal = page.refusal ?? usage.refusal;
    const answer = refusal ? failure(refusal) : element("section", { class: "card stack" }, sentence("noSuchUser", { uid }), badges);
    return [answer, ...silentOf(online), ...purges, ...(isErased ? [] : [byName()])];
  }
  return [
    element("h2", {}, userLabel(uid, name)),
    badges,
    element(
      "div",
      { class: "row" },
      sendButton({ id: uid, type: 1 }),
      banButton(state, again),
      [...new Set(connections.map((one) => one.device_flag))].map((flag) => logoutButton(uid, flag, again)),
      eraseButton(uid, again),
      purgeButton(uid, again),
    ),
    ...purges,
    usage.refusal ? failure(usage.refusal) : factsOf(usage),
    section(say("connections"), tableOf(connections), ...silentOf(online)),
    ...(page.refusal ? [failure(page.refusal)] : sectionsOf(uid, page)),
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
  return action("logout", sentence("aboutLogout", values), logOut, { label: say("logout", values) });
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
  const nameOf = (one) => channelLink(one.channel_type === PERSON ? { type: PERSON, id: pair(uid, one.channel_id) } : channelOf(one, one.title));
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
    section(say("groups"), table(["channel", "role", "members", "unread", "last", "text"], groups)),
    section(say("conversations"), table(["channel", "unread", "last", "text"], others)),
  ];
}

/** The id of a person channel without a reader has both uids. */
const pair = (uid, other) => `${uid}@${other}`;

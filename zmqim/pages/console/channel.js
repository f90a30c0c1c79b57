// The list of channels, or one channel: its flags, members and newest messages, and what an operator
// can do.

import { call } from "../calls.js";
import { element } from "../elements.js";
import { listChannels } from "./lists.js";
import { deleteButton, disbandButton } from "./measures.js";
import { findButton, nameSearch, orByName } from "./name_search.js";
import { channelLabel, sentence } from "./names.js";
import { sendButton, shortText, wayLink } from "./texts_of_messages.js";
import { notOfTenant, showsChannel } from "./tenant.js";
import { say } from "./texts.js";
import { action, attempt, facts, field, fill, go, number, section, table, time, userLink } from "./tools.js";

const PERSON = 1;
const GROUP = 2;
const MESSAGES_SHOWN = 50;

export function showChannel(place, [type, id, text], signal) {
  const asked = field("channel", { required: true, value: text ?? id ?? "" }, "idOrName");
  const form = element(
    "form",
    {
      class: "search",
      onsubmit: (event) => {
        event.preventDefault();
        const given = new FormData(form);
        go("channel", given.get("type"), given.get("channel").trim());
      },
    },
    asked,
    field("type", { type: "number", min: 1, max: 255, required: true, value: Number(type) || GROUP }),
    element("button", { class: "button primary" }, say("show")),
    findButton(asked, "channel", GROUP, ""),
  );
  const found = element("div", { class: "stack" });
  place.append(form, element("p", { class: "hint" }, say("aboutTypes")), found);
  const byName = () => nameSearch(text || id, signal, { groups: true });
  const again = () => fill(found, () => read({ type: Number(type), id }, again, byName).catch(orByName(byName)));
  if (text) return found.append(byName());
  if (id) return showsChannel(type, id) ? again() : found.append(notOfTenant(), byName());
  const listed = Number(type) || 0;
  const choice = ([name, one]) =>
    element("button", { class: `button small ${one === listed ? "primary" : ""}`, "aria-pressed": String(one === listed), onclick: () => go("channel", one) }, say(name));
  found.before(element("div", { class: "row" }, Object.entries({ allTypes: 0, groups: GROUP, pairs: PERSON }).map(choice)));
  return listChannels(found, listed);
}

async function read(channel, again, byName) {
  const key = { channel_id: channel.id, channel_type: channel.type };
  const [state, messages] = await Promise.all([
    channel.type === PERSON ? null : call("/cluster/channel", key),
    newest(key),
  ]);
  // A ban would create the channel.
  if (state && !state.exists && !state.last_message_seq && !state.members_total) {
    return [element("p", { class: "card" }, say("unknownChannel")), byName()];
  }
  return [
    element("h2", {}, channelLabel(channel)),
    ...(state ? stateOf(channel, state, again) : []),
    section(say("messages"), tableOfMessages(channel, messages, again)),
  ];
}

/** Return the newest messages, also of channels in which nobody here is a member. */
async function newest(key) {
  const found = await call(`/channel/max_message_seq?${new URLSearchParams(key)}`);
  const last = found.message_seq;
  const count = Math.min(last, MESSAGES_SHOWN);
  if (!count) return [];
  const message_seqs = Array.from({ length: count }, (_, index) => last - index);
  const page = await call("/messages", { ...key, message_seqs });
  return page.messages;
}

function stateOf(channel, state, again) {
  const members = element("div", { class: "row" });
  const more = element("button", { class: "button small", onclick: addMembers, hidden: !state.more }, say("more"));
  let after_uid = "";
  function add(uids) {
    if (!uids.length) return;
    const badges = new Map(uids.map((uid) => [uid, element("span", { class: "badge" }, userLink(uid))]));
    members.append(...badges.values());
    addRoles(channel, after_uid, badges);
    after_uid = uids.at(-1);
  }
  add(state.members);
  async function addMembers() {
    more.disabled = true; // A second click would add the same members again.
    const page = await attempt("/cluster/channel", { channel_id: channel.id, channel_type: channel.type, after_uid });
    more.disabled = false;
    if (!page) return;
    add(page.members);
    more.hidden = !page.more;
  }
  const flags = ["open", "watch_without_token", "ban", "disband", "send_ban", "large"].filter((name) => state[name]);
  return [
    element(
      "section",
      { class: "card" },
      facts([
        ["members", number(state.members_total)],
        ["lastSequence", number(state.last_message_seq)],
        ...(state.open === undefined ? [] : [["liveRoom", say(state.open && !state.ban && !state.disband ? "roomOpen" : "roomClosed")]]),
        ...(state.viewers === undefined ? [] : [["viewers", number(state.viewers)]]),
        ["flags", flags.join(", ") || "–"],
      ]),
    ),
    element("div", { class: "row" }, sendButton(channel, again), banButton(channel, state, again), state.exists && !state.disband ? disbandButton(channel, again) : null),
    section(say("members"), members, more),
  ];
}

/** Add roles to the badges of the members after `cursor`. The view also works without them. */
async function addRoles(channel, cursor, badges) {
  const body = { channel_id: channel.id, channel_type: channel.type, cursor, limit: badges.size };
  const page = await call("/channel/members", body).catch(() => ({ members: [] }));
  for (const { uid, role } of page.members) {
    if (role !== "member") badges.get(uid)?.append(" ", element("strong", {}, say(role)));
  }
}

function banButton(channel, state, then) {
  const ban = state.ban ? 0 : 1;
  const key = { channel_id: channel.id, channel_type: channel.type };
  return action(
    ban ? "banChannel" : "unbanChannel",
    sentence(ban ? "aboutBanChannel" : "aboutUnbanChannel", { channel }),
    async () => {
      // The call sets all flags, and the others may have changed since the view was drawn.
      const now = await attempt("/cluster/channel", key);
      if (!now) return;
      const { disband, send_ban, large, allow_stranger } = now;
      await attempt("/channel/info", { ...key, ban, disband, send_ban, large, allow_stranger });
      then();
    },
    { isDangerous: Boolean(ban) },
  );
}

function threadNote({ thread, thread_seq: root }) {
  const note = root ? say("replyTo", { root }) : thread && say("replies", thread);
  return note ? [" ", element("span", { class: "hint" }, note)] : [];
}

const tableOfMessages = (channel, messages, again) =>
  table(
    ["sequence", "time", "user", "text", "", ""],
    messages.toReversed().map((one) => [
      number(one.message_seq),
      time(1_000 * one.timestamp),
      one.from_uid ? userLink(one.from_uid) : say("system"),
      element("span", { class: "text" }, shortText(one), ...threadNote(one)),
      wayLink(one, channel),
      deleteButton(one, channel, again),
    ]),
  );

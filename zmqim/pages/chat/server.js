// The HTTP calls of the chat. A real app makes each `userCall` itself. Its backend makes the other
// calls, because they need the API key.

import { call, callOnce, currentKey, isAway } from "../calls.js";
import { encoded } from "../payloads.js";
import { say } from "./texts.js";
import { servesMe, userCall, WEB } from "./user_calls.js";

export const PERSON = 1;
export const GROUP = 2;
export const PAGE_SIZE = 40;
/** The server lets nobody page beyond so many hits. */
export const HITS_MAX = 1_000;
const READERS_SHOWN = 10;
const TOO_MANY_CALLS = 429;
const AWAY_MS = 1_000;

/** Make a call again until the cluster has answered it. The call must be one that may be repeated. */
export async function untilServed(make) {
  for (;;) {
    try {
      return await make();
    } catch (error) {
      if (!isAway(error) && error.status !== TOO_MANY_CALLS) throw error;
      await new Promise((resolve) => setTimeout(resolve, AWAY_MS));
    }
  }
}

const repeat = (path, body) => untilServed(() => call(path, body));
const repeatAsUser = (path, body) => untilServed(() => userCall(path, body));
const seenBy = (uid, { type, id }) => ({ login_uid: uid, channel_id: id, channel_type: type });

/** Let a person log in with this token from now on. Several tabs can use the same token. */
export const register = ({ uid, token }) =>
  repeat("/user/token", { uid, token, device_flag: WEB, device_level: 0 });

/** True if the cluster has a token or a ban of this uid. */
export const isRegistered = async (uid) => (await repeat("/cluster/user", { uid })).exists === 1;

/** True if the cluster has a token, a ban or a conversation of this uid. */
export const isKnown = async (uid) =>
  (await isRegistered(uid)) || (await conversationsOf(uid, repeat)).length > 0;

/** The topology does not let this page connect, so waiting does not help. */
export class WrongSetup extends Error {}

/** Return those of `uids` who are connected now. */
export async function whoIsOnline(uids) {
  const devices = await repeat("/user/onlinestatus", uids);
  return new Set(devices.map((device) => device.uid));
}

/** Return the uids of the people in these person chats who are connected now. */
export async function onlineIn(chats) {
  if (!servesMe()) {
    const devices = await callOnce("/user/onlinestatus", chats.map(({ id }) => id), currentKey());
    return new Set(devices.map((device) => device.uid));
  }
  const channels = chats.map(({ type, id }) => ({ channel_id: id, channel_type: type }));
  return new Set((await userCall("/online", { channels })).flatMap(({ uids }) => uids));
}

/** Return the address of the WebSocket for a person. This never asks for another key, because the
 * chat can go on with an old address. */
export async function socketAddress(uid) {
  const found = await callOnce(`/route?uid=${encodeURIComponent(uid)}`, null, currentKey());
  const isSecure = location.protocol === "https:";
  if (!found.ws_addr && !found.wss_addr) throw new WrongSetup(say("noListener"));
  if (isSecure && !found.wss_addr) throw new WrongSetup(say("noSecureListener"));
  const named = isSecure ? found.wss_addr : found.ws_addr || found.wss_addr;
  if (!/^wss?:\/\//.test(named)) throw new WrongSetup(say("noSocket", { address: named }));
  const address = new URL(named);
  // A gateway without `advertise` names its own loopback address.
  if (["127.0.0.1", "0.0.0.0", "[::1]", "[::]", "localhost"].includes(address.hostname)) {
    address.hostname = location.hostname;
  }
  return address.href;
}

/** Return the conversations of a person, each with its last message. */
export const conversationsOf = (uid, ask = repeatAsUser) =>
  ask("/conversation/sync", { uid, version: 0, msg_count: 1 });

/** Return a page of history: the newest messages, or those before the sequence `before`. */
export const historyOf = (uid, channel, before = 0) =>
  repeatAsUser("/channel/messagesync", {
    ...seenBy(uid, channel),
    start_message_seq: before ? before - 1 : 0, limit: PAGE_SIZE, pull_mode: 0,
  });

/** Remember that a person has read a conversation up to `sequence`. */
export const markRead = (uid, { type, id }, sequence) =>
  repeatAsUser("/conversations/clearUnread", {
    uid, channel_id: id, channel_type: type, message_seq: sequence,
  });

/** Return the messages with these sequences. */
export const messagesAt = (uid, channel, sequences) =>
  repeatAsUser("/messages", { ...seenBy(uid, channel), message_seqs: sequences });

/** Return the messages that have changed since the conversation's cursor. */
export const changesOf = (uid, conversation) =>
  userCall("/channel/messageupdates", { ...seenBy(uid, conversation), update_cursor: conversation.cursor });

export const pinsOf = (uid, channel) => repeatAsUser("/channel/pins", seenBy(uid, channel));

/** Return the first readers of a message, and how far the others have read. */
export const receiptsOf = (uid, channel, { id }) =>
  userCall("/message/receipts", { ...seenBy(uid, channel), message_id: id, limit: READERS_SHOWN });

/** Change a message. `kind` is update, recall, react or pin. */
export const changeMessage = (uid, channel, { id }, kind, fields) =>
  userCall(`/message/${kind}`, { ...seenBy(uid, channel), message_id: id, ...fields });

/** Return a page of the person's text messages that have these words, newest first. */
export const searchFor = (uid, content, page) =>
  userCall("/plugins/wk.plugin.search/usersearch", {
    uid, payload: { content }, payload_types: [1], page, highlights: ["payload.content"],
  });

/** Create a group, or add people to it. */
export const addPeople = ({ id }, uids) =>
  call("/channel", { channel_id: id, channel_type: GROUP, subscribers: uids });

/** Send a message in anybody's name. */
export const sendAs = (sender, { type, id }, payload, { number, setting = 0, redDot = 1 }) =>
  call("/message/send", {
    from_uid: sender, channel_id: id, channel_type: type, client_msg_no: number, setting,
    header: { red_dot: redDot }, payload: encoded(payload),
  });

/** Add an event to a streamed message. */
export const addEvent = (sender, { type, id }, number, event, kind, payload) =>
  call("/message/event", {
    from_uid: sender, channel_id: id, channel_type: type, client_msg_no: number,
    event_id: `${number}-${event}`, event_type: `stream.${kind}`, payload,
  });

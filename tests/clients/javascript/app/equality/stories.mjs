// A story prepares its data, starts the devices, and plays scenes. A scene has a call, its body, and
// the users whose views must change. stage.mjs introduces the users.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { address, API_KEY, backend } from "../users.mjs";
import { text } from "./stage.mjs";
import { soon } from "./watcher.mjs";

const file = readFileSync("face.png");
/** A block can change each row. */
const READS_ALL = { readsAll: true };
/** The change has no event, so the client reads when the app looks. */
const AT_A_LOOK = { minutes: 1 };

const delta = (event_id) => ({ event_id, event_type: "stream.delta", payload: { kind: "text", delta: "word " } });
const historyOf = async (login_uid, channel) => (await backend("/channel/messagesync", { login_uid, ...channel, limit: 40 })).messages;
const hasEnded = (chat) => soon(() => assert.equal(chat.state, "ended"));

/** A backend plays each of these stories, and the users play it under /me/. */
export const TWICE = {
  async blocks({ ann, ben, team, send, start, scene }) {
    await backend("/message/react", { ...(await send(ann, team)), login_uid: ben, emoji: "👍" });
    await send(ben, team);
    await start();
    await scene("/user/block", { uid: ann, uids: [ben], on: true }, [ann], READS_ALL);
    await scene("/user/block", { uid: ann, uids: [ben], on: false }, [ann], READS_ALL);
  },

  async profiles({ ann, cat, both, team, start, scene, newClient }) {
    (await newClient(cat)).close();
    await start();
    await scene("/user/profile_set", { uid: ann, name: "Anna", extra: { mood: "fine" } }, both);
    await scene("/user/avatar", { uid: ann, file }, both);
    await scene("/group/avatar", { channel_id: team.channel_id, login_uid: ann, file }, both);
    await scene("/user/profile_set", { uid: cat, name: "Kate" }, both, AT_A_LOOK);
    await scene("/user/last_seen_hide", { uid: cat, on: true }, [ann]);
  },

  async roles({ ann, ben, cat, both, team, start, scene }) {
    const own = { ...team, login_uid: ann };
    await start();
    await scene("/group/update", { ...own, name: "Crew", hide_history: true }, both);
    await scene("/group/mute", { ...own, uids: [ben], seconds: 600 }, []);
    await scene("/group/set_role", { ...own, uids: [ben], role: "admin" }, both);
    await scene("/group/remove", { ...own, uids: [cat], recall: true }, both);
    await scene("/group/leave", { ...team, login_uid: ben }, both);
    await scene("/group/add", { ...own, uids: [ben] }, both);
    await scene("/group/disband", own, both);
  },

  async rooms({ ann, ben, start, scene }) {
    const room = { channel_id: `launch-${ann}`, channel_type: 9 };
    await backend("/channel", { ...room, open: 1, subscribers: [ann] });
    await start();
    await scene("/room/ban", { ...room, login_uid: ann, uids: [ben] }, []);
    await scene("/room/unban", { ...room, login_uid: ann, uids: [ben] }, []);
  },

  async links({ ann, ben, cat, both, start, scene }) {
    await start();
    const { channel_id } = await scene("/group/create", { login_uid: ann, name: "Club", members: [ben], request_id: "club" }, both);
    const own = { channel_id, login_uid: ann };
    await scene("/group/remove", { ...own, uids: [ben] }, both);
    const { code, link_id } = await scene("/group/link_create", { ...own, needs_approval: true }, []);
    await backend("/group/join", { code, login_uid: ben });
    await scene("/group/withdraw", { code, login_uid: ben }, []);
    await backend("/group/join", { code, login_uid: ben });
    await scene("/group/decide", { ...own, uids: [ben], accept: true }, both);
    await scene("/group/link_revoke", { ...own, link_id }, []);
    await scene("/group/join", { code: (await backend("/group/link_create", own)).code, login_uid: cat }, both);
  },

  async changes({ ann, ben, both, team, person, send, start, scene }) {
    const quoted = { ...(await send(ann, team, { payload: text("look", { mention: { uids: [ben] } }) })), login_uid: ann };
    await send(ann, team, { payload: text("this", { reply: { message_seq: 4 } }) });
    const last = { ...(await send(ann, person(ben))), login_uid: ann };
    await start();
    await scene("/message/update", { ...last, expected_version: "0", request_id: "edit", payload: text("edited") }, both);
    await scene("/message/react", { ...last, emoji: "👍", on: true }, both);
    await scene("/message/pin", { ...quoted, on: true }, both);
    await scene("/message/recall", quoted, both);
  },

  async streams({ ann, both, team, send, start, scene }) {
    const answer = await send(ann, team, { setting: 2, client_msg_no: "answer" });
    await start();
    await scene("/message/event", { ...team, from_uid: ann, client_msg_no: "answer", ...delta("1") }, both);
    await scene("/message/stop", { ...answer, login_uid: ann }, both);
  },

  async marks({ ann, ben, both, team, person, message, start, scene, newClient }) {
    await start();
    await scene("/conversations/setUnread", { uid: ben, ...team, unread: 1 }, both);
    await scene("/conversations/postpone", { login_uid: ben, ...team, message_seq: 1 }, []);
    await scene("/conversations/clearUnread", { uid: ann, ...person(ben) }, both);
    await scene("/conversations/clearUnread", { uid: ann, ...team }, both);
    await scene("/conversations/settings", { uid: ann, ...person(ben), notify: "none", pinned: true }, [ann]);
    await scene("/conversations/delete", { uid: ben, ...team }, [ben]);
    const chat = await newClient(ben);
    const [deleted, shown] = [chat.group(team.channel_id), []];
    chat.on("change", () => shown.push(...deleted.messages));
    await deleted.open();
    assert.deepEqual([...shown, ...deleted.messages], []);
    await scene("/conversations/activate", { uid: ben, channels: [team] }, []);
    await scene("/message/send", message(ann, team), both);
  },

  async unseen({ ann, ben, cat, team, send, start, scene }) {
    const spam = await send(cat, team);
    const device = { uid: ann, service: "webhook", token: ann };
    await send(cat, team, { header: { sync_once: 1 } });
    await start();
    const { file_id } = await scene("/file/upload", { ...team, from_uid: ann, client_msg_no: "a", name: "face.png", file }, []);
    await scene("/file/copy", { ...team, from_uid: ann, client_msg_no: "b", file_id }, []);
    const { report_id } = await scene("/report/create", { ...spam, login_uid: ben, reason: "spam" }, []);
    await scene("/report/resolve", { ...team, login_uid: ann, report_id, outcome: "dismissed" }, []);
    await scene("/notifications/register", { ...device, device_id: "phone" }, []);
    await scene("/notifications/unregister", device, []);
    await backend("/message/sync", { uid: ann });
    await scene("/message/syncack", { uid: ann, last_message_seq: 1 }, []);
  },

  async erasure({ ann, cat, both, team, send, start, scene, newClient }) {
    await backend("/message/react", { ...(await send(ann, team)), login_uid: cat, emoji: "👍" });
    await backend("/conversations/clearUnread", { uid: cat, ...team });
    const chat = await newClient(cat);
    await start();
    await scene("/user/erase", { uid: cat }, both);
    await hasEnded(chat);
  },

  async threads({ ann, ben, cat, both, team, message, send, start, scene }) {
    const reply = { payload: text("reply", { thread: 2, mention: { uids: [ben] } }) };
    const first = await send(cat, team, reply);
    await start();
    await scene("/thread/read", { ...team, login_uid: ann, thread: 2 }, [ann]);
    await scene("/message/send", message(cat, team, reply), both);
    await scene("/thread/follow", { ...team, login_uid: ben, thread: 2, on: false }, [ben]);
    await scene("/message/recall", { ...first, login_uid: cat }, both);
    await scene("/channel/clear", { ...team, message_seq: 2 }, both);
    await scene("/user/erase", { uid: cat }, both);
  },
};

/** Stories with the calls that only a backend has, or only a user. */
export const ONCE = {
  async members({ ann, ben, cat, both, team, send, start, scene }) {
    const plain = { channel_id: "plain", channel_type: 2 };
    await backend("/channel", { ...plain, subscribers: [ann] });
    await send(ann, plain);
    await start();
    await scene("/channel", { ...plain, subscribers: [ben, cat] }, both);
    await scene("/channel/subscriber_remove", { ...team, subscribers: [ben] }, both);
    await scene("/channel/subscriber_add", { ...team, subscribers: [ann, ben], reset: 1 }, both);
    await scene("/channel/delete", plain, both);
    await scene("/channel/info", { ...plain, disband: 0 }, both);
    await scene("/channel/subscriber_remove_all", plain, both);
  },

  async crowd({ cat, both, team, start, scene }) {
    await backend("/channel/subscriber_add", { ...team, subscribers: Array.from({ length: 1000 }, (_, index) => `fan-${index}`) });
    await start();
    await scene("/channel/subscriber_remove", { ...team, subscribers: [cat] }, both, AT_A_LOOK);
  },

  async blacklists({ ann, ben, cat, team, person, start, scene, during }) {
    await start();
    await scene("/channel/blacklist_add", { ...team, uids: [cat] }, []);
    await scene("/channel/blacklist_add", { ...person(ann), uids: [cat] }, [ann], READS_ALL);
    await scene("/channel/blacklist_set", { ...person(ann), uids: [ben, cat] }, [ann], READS_ALL);
    await scene("/channel/blacklist_remove", { ...person(ann), uids: [cat] }, [ann], READS_ALL);
    await scene("/channel/blacklist_remove_all", person(ann), [ann], READS_ALL);
    async function blockAndDelete() {
      await backend("/user/block", { uid: ann, uids: [cat], on: true });
      await backend("/conversations/delete", { uid: ann, ...person(ben) });
    }
    await during("a deletion within a whole list", blockAndDelete, [ann], READS_ALL);
  },

  async rights({ ann, ben, cat, team, start, scene }) {
    await start();
    await scene("/channel/whitelist_add", { ...team, uids: [ann] }, []);
    await scene("/channel/whitelist_set", { ...team, uids: [ben, cat] }, []);
    await scene("/channel/whitelist_remove", { ...team, uids: [ben] }, []);
    await scene("/channel/whitelist_remove_all", team, []);
    await scene("/channel/send_ban", { ...team, send_ban: 1 }, []);
    await scene("/user/send_ban", { uid: ben, send_ban: 1 }, []);
    await scene("/user/systemuids_add", { uids: [cat] }, []);
    await scene("/user/systemuids_remove", { uids: [cat] }, []);
  },

  async strangers({ ann, ben, cat, both, group, send, start, scene }) {
    const foreign = await group(cat, []);
    await send(cat, foreign);
    await start();
    await scene("/tmpchannel/subscriber_set", { channel_id: "today", uids: both }, []);
    await scene("/notifications/test", { uid: ann }, []);
    await scene("/message/cmd/bind", { uid: ben, ...foreign }, []);
    await scene("/message/cmd/unbind", { uid: ben, ...foreign }, []);
    await scene("/conversations/activate", { uid: ben, channels: [foreign] }, []);
    await scene("/user/profile_set", { uid: ann, name: "Anna" }, both);
  },

  async messages({ ann, ben, cat, both, team, person, message, start, scene }) {
    await start();
    await scene("/message/sendbatch", message(cat, { subscribers: both }), both);
    await scene("/message/send", message("", person(ben)), [ben]);
    await scene("/message/send", message(ben, team, { payload: text("reply", { thread: 2 }) }), both);
    await scene("/message/delete", { ...team, message_seqs: [3] }, both);
    await scene("/channel/clear", { ...team, message_seq: 2 }, both);
    await scene("/channel/clear", { ...person(ben), login_uid: ann, message_seq: 2 }, both);
  },

  async expiry({ ann, ben, cat, both, team, send, start, during }) {
    const isOver = () => soon(async () => assert.equal((await historyOf(ann, team)).length, 3));
    await start();
    await during("a short life", () => send(cat, team, { expire: 4, payload: text("soon", { mention: { uids: [ben] } }) }), both);
    await during("its end", isOver, [], { wakesAll: true });
  },

  async connections({ ann, cat, both, start, scene, during, newClient }) {
    async function connection() {
      const answer = await fetch(`${address}/connz?uid=${cat}`, { headers: { token: API_KEY } });
      return { uid: cat, conn_id: (await answer.json()).connections[0].id };
    }
    await start();
    const chat = await during("a login", () => newClient(cat), both);
    await scene("/conn/kick", await soon(connection), both);
    await during("a second login", () => chat.connect(), both);
    await scene("/conn/remove", await soon(connection), []);
    await scene("/user/token", { uid: ann, token: "secret", device_flag: 0 }, []);
  },

  async logout({ cat, both, start, scene, newClient }) {
    const chat = await newClient(cat);
    await start();
    await scene("/me/logout", { uid: cat }, both);
    await hasEnded(chat);
  },

  async purge({ ben, cat, both, group, send, start, scene, newClient }) {
    await send(cat, await group(cat, [ben]));
    await newClient(cat);
    await start();
    await scene("/user/device_quit", { uid: cat, device_flag: -1 }, both);
    await scene("/user/purge", { uid: cat }, both);
  },

  async bench({ ann, ben, both, team, start, scene }) {
    const batch = { run_id: "run", batch_id: "batch" };
    const items = [{ ...team, subscribers: [ben] }];
    await start();
    await scene("/bench/v1/users/tokens", { ...batch, users: [{ uid: ann, token: "secret" }] }, []);
    await scene("/bench/v1/channels/subscribers/remove", { ...batch, items }, both);
    await scene("/bench/v1/channels/subscribers", { ...batch, items }, both);
    await scene("/bench/v1/channels", { ...batch, channels: [{ ...team, disband: true }] }, both);
  },
};

/** These stories let time pass for the whole storage, which watches the files that they write. */
export const ALONE = {
  async time({ ann, ben, cat, both, team, person, send, start, during }) {
    await backend("/message/pin", { ...(await send(cat, team)), login_uid: ann, on: true });
    for (const channel of [team, person(ben)]) {
      await send(ann, channel, { setting: 2, client_msg_no: "answer" });
      await backend("/message/event", { ...channel, from_uid: ann, client_msg_no: "answer", ...delta("1") });
    }
    await send(cat, team);
    let oldUpTo;
    await start();
    async function deadWriter() {
      await send(ben, team, { setting: 2, payload: text("", { silence_seconds: 1 }) });
      oldUpTo = Date.now() + 1;
      await soon(async () => assert.ok((await historyOf(ann, team)).at(-1).error));
    }
    await during("dead writer", deadWriter, both);
    async function silence() {
      writeFileSync("silent", "");
      await soon(async () => assert.ok((await historyOf(ann, team)).some((one) => one.error?.includes("minutes"))));
    }
    await during("silence", silence, both, { minutes: 32 });
    async function retention() {
      await send(cat, team);
      writeFileSync("old", String(oldUpTo));
      await soon(async () => assert.deepEqual([(await historyOf(ann, team)).length, await historyOf(ann, person(ben))], [1, []]));
    }
    await during("retention", retention, both, READS_ALL);
  },
};

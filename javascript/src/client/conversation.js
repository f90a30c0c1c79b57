// A conversation as an app sees it. Each property has the present state.

import { adminOf } from "./community/on_demand.js";
import { rulesIn } from "./community/shapes.js";
import { ChatError, nullIfRefused } from "./errors.js";
import { FILE } from "./files/shapes.js";
import { fileFieldsIn } from "./files/uploads.js";
import { fieldsOf, newMessage, PERSON, randomDigits, TEXT } from "./message.js";
import { plainLine } from "./names.js";
import { checkedFile } from "./network/api.js";
import { lost } from "./network/connection.js";
import { encoded } from "./payloads.js";

/** @typedef {import("./message.js").Message} Message */
/** @typedef {import("./message.js").Payload} Payload */
/** @typedef {import("./network/transfer.js").Source} Source */
/** @typedef {import("./state/members.js").Role} Role */
/** @typedef {"all" | "mentions" | "none"} Notify */
/** @typedef {{name?: string, avatar?: string, extra?: Record<string, unknown>}} Details */

const COMMAND = 99;
const TYPING_PAUSE_MS = 3_000;

/**
 * A reply only names its message. A copy of the text or name would outlive an erasure.
 * @param {Message} [quoted]
 */
function replyFields(quoted) {
  if (!quoted) return {};
  const { id, sequence, sender: uid } = quoted;
  return {
    reply: {
      message_id: id,
      message_seq: sequence,
      from_uid: uid,
      from_name: uid,
    },
  };
}

export class Conversation {
  #session;
  #room;
  #typedAt = 0;
  #opens = 0;
  /** @type {import("./state/history.js").View} */
  #view = { target: 0, reads: {} };

  /**
   * Apps get their conversations from a Chat.
   * @param {import("./session.js").Session} session
   * @param {import("./state/room.js").Room} room
   */
  constructor(session, room) {
    this.#session = session;
    this.#room = room;
    /** @readonly @type {number} */
    this.type = room.channel.type;
    /** @readonly @type {string} The id of the group, or the uid of the other person. */
    this.id = room.channel.id;
  }

  // ---- the line in the list ----

  get #details() {
    if (this.type === PERSON) return this.#session.people.profile(this.id);
    const { title: name, avatar = "", extra = {} } = this.#room.row;
    return { name, avatar, extra };
  }

  /** @returns {string} The name, or else the id. */
  get title() {
    if (this.type === PERSON) return this.#session.people.nameOf(this.id);
    return this.#details.name || plainLine(this.id);
  }

  /** @returns {string} */
  get avatar() {
    return this.#details.avatar;
  }

  /** @returns {Record<string, unknown>} */
  get extra() {
    return this.#details.extra;
  }

  /** @returns {Message | null} */
  get last() {
    const { timeline, history, preview } = this.#room;
    const last = timeline.messages.at(-1);
    if (last?.state === "sending") return last;
    if (this.#room.hides(preview?.sender)) return null;
    return (preview && history.isLoaded && timeline.find(preview.sequence)) || preview;
  }

  /** @returns {number} The time of the last message or of the join, or 0. */
  get time() {
    const { active_at: time = 0, last_msg_seq: last } = this.#room.row;
    // The time of a message has whole seconds, also after its expiry.
    return this.last?.time ?? (last ? time - (time % 1_000) : time);
  }

  get unread() {
    return this.#room.unread.count;
  }

  /** @returns {number} The unread messages begin at this sequence. 0 if all are read. */
  get firstUnread() {
    return this.#room.unread.first;
  }

  /** @param {Message} message A message that has just arrived. */
  isUnread(message) {
    return !message.isDeleted && this.#room.isUnread(message);
  }

  /** True if an unread message mentions the user. */
  get isMentioned() {
    return this.#room.unread.isMentioned;
  }

  /** @returns {Notify} */
  get notify() {
    return this.#room.row.notify ?? "all";
  }

  /** True if `notify` says that the unread messages should not disturb the user. */
  get isQuiet() {
    return this.notify === "none" || (this.notify === "mentions" && !this.isMentioned);
  }

  get isPinned() {
    return Boolean(this.#room.row.pinned);
  }

  /** True if the other person is connected. */
  get isOnline() {
    return this.type === PERSON && this.onlineUids.length > 0;
  }

  /** @returns {number} The time at which the other person was last online, or 0. */
  get lastSeen() {
    return this.type === PERSON ? this.#session.presence.of(this.#room).lastSeen : 0;
  }

  /** @returns {string[]} The other users who are connected. A group must be open. */
  get onlineUids() {
    return this.#session.presence.of(this.#room).uids;
  }

  /** The uids of those who type now. */
  get typers() {
    return [...this.#room.typing.keys()].filter((uid) => !this.#room.hides(uid));
  }

  /** @param {{notify?: Notify, pinned?: boolean}} settings They apply to all devices of the user. */
  async configure(settings) {
    await this.#manage("/conversations/settings", settings);
    // The server lists a chat with a person only after its first message.
    if (!this.#room.hasRow) Object.assign(this.#room.row, settings);
  }

  /** Hide the conversation and its messages on all devices. The next message lists it again. */
  async delete() {
    const room = this.#room;
    const last = this.#newest;
    await this.#session.api.change("/conversations/delete", fieldsOf(this));
    this.close();
    room.timeline.remove((one) => one.state === "failed");
    room.takeDeletion(last);
    await this.#session.rooms.read(room);
  }

  /** @returns {number} The highest sequence that the client has heard of. */
  get #newest() {
    const { timeline, preview, row } = this.#room;
    return Math.max(timeline.lastSequence, preview?.sequence ?? 0, row.last_msg_seq ?? 0);
  }

  // ---- reading ----

  /** Read the newest messages and the members, and keep them up to date until `close`. */
  open() {
    const call = ++this.#opens;
    this.#room.isOpen = true;
    this.#session.changed();
    return this.#load().catch((error) => {
      if (error.code !== "ended" && call === this.#opens) this.close();
      throw error;
    });
  }

  async #load() {
    const room = this.#room;
    try {
      await room.catchUp();
      // The history still has the messages of a deleted conversation.
      if (!room.hasRow && room.timeline.lastSequence) await this.#session.rooms.read(room);
    } finally {
      room.row.deleted_to_seq ??= 0;
    }
  }

  close() {
    this.#room.isOpen = false;
    this.#room.members.isOld = true;
    this.showNewest();
  }

  /** False while messages may be missing. */
  get isLoaded() {
    return this.#room.history.isLoaded;
  }

  /** The messages to show, oldest first. */
  get messages() {
    const room = this.#room;
    const shown = room.timeline.shown(this.#view.excerpt);
    return room.threaded?.rootsOf(shown) ?? shown.filter((one) => room.shows(one));
  }

  /** The followed and the unread threads. Undefined without the option `threads`. */
  get threads() {
    return this.#room.threaded?.threadList;
  }

  /** @param {Message | number} message A root, its sequence, or a reply. */
  thread(message) {
    if (!this.threads) throw new TypeError('give the option threads, from "zmqim/threads"');
    return this.threads.of(message);
  }

  get pins() {
    return this.#room.timeline.notedWith((one) => one.isPinned && this.#room.shows(one));
  }

  /** Somebody else has read the user's messages up to this sequence. */
  get readSequence() {
    return this.#room.history.readSequence;
  }

  /** @param {number} sequence For example the `replyTo` of a shown message. */
  find(sequence) {
    const found = this.#room.timeline.find(sequence);
    return this.#room.hides(found?.sender) ? undefined : found;
  }

  get hasOlder() {
    const { timeline, row } = this.#room;
    const { excerpt } = this.#view;
    const first = excerpt?.first ?? timeline.firstSequence;
    return (excerpt ?? timeline).hasOlder && first > (row.deleted_to_seq ?? 0) + 1;
  }

  /** True after a jump, while `messages` is an old part of the history. */
  get hasNewer() {
    return !!this.#view.excerpt;
  }

  async loadOlder() {
    if (this.hasOlder) await this.#room.history.extend(this.#view, "older");
  }

  async loadNewer() {
    if (this.hasNewer) await this.#room.history.extend(this.#view, "newer");
  }

  /** @param {number} sequence Afterwards `messages` has this message and those around it. */
  jumpTo(sequence) {
    return this.#room.history.jumpTo(this.#view, sequence);
  }

  /** Return a further object for this conversation, which jumps by itself. */
  fork() {
    return new Conversation(this.#session, this.#room);
  }

  showNewest() {
    this.#room.history.showNewest(this.#view);
    this.#session.changed();
  }

  /**
   * Mark the messages as read. This does nothing if all are marked, so each drawing can call it.
   * @param {Message} [last] The messages after this one stay unread.
   */
  markRead(last) {
    const { isOpen, isGone, history, timeline, unread, row, marks } = this.#room;
    const { api, connection } = this.#session;
    if (isGone || connection.state === "asleep") return;
    let sequence = this.#newest;
    if (isOpen && !history.isLoaded) {
      // The user cannot have seen the messages in a gap.
      sequence = history.pageEnd;
      for (const one of timeline.messages) {
        if (one.sequence === Math.max(sequence, row.read_seq ?? 0) + 1) sequence = one.sequence;
      }
    }
    if (last?.sequence) sequence = Math.min(sequence, last.sequence);
    const [before, first] = [unread.count, unread.first];
    if (before) unread.readUpTo(sequence);
    if (unread.count === before && unread.first === first) {
      // An own message ends the count and moves `read_seq`, but gives the earlier senders no tick.
      const isOwn = (/** @type {Message | undefined} */ one) => one?.sender === api.uid;
      const marked = row.marked_seq || (isOwn(timeline.find(row.read_seq)) ? 0 : row.read_seq);
      const seen = timeline.messages.findLast(
        (one) => !isOwn(one) && one.sequence <= sequence && !this.#room.threaded?.folds(one),
      );
      sequence = seen?.sequence ?? 0;
      if (sequence <= Math.max(marks.sequence, marked ?? 0)) return marks.repeat();
    }
    marks.sequence = sequence;
    this.#session.changed();
    this.#session.start(marks.tell());
  }

  /**
   * Return how many members have read a message, and the first of them.
   * @param {Message} message
   * @returns {Promise<{count: number, uids: string[]}>}
   */
  async readers(message, limit = 100) {
    const found = await this.#call("/message/receipts", {
      message_id: message.id,
      limit,
    });
    return { count: found.read_count, uids: found.readers };
  }

  /**
   * Return a page of the users who have reacted. `next` is the next page's `cursor`, or "".
   * @param {Message} message
   * @returns {Promise<{users: {uid: string, emojis: string[]}[], next: string}>}
   */
  async reactors(message, cursor = "") {
    const found = await this.#call("/message/reactions", { message_id: message.id, cursor });
    return { users: found.users, next: found.next_cursor };
  }

  // ---- writing ----

  /**
   * Put a message into the outbox, and return it. Its `state` later becomes "sent" or "failed".
   * @param {string | Payload} content
   * @param {{replyTo?: Message, mention?: string[] | "all", number?: string}} [options]
   */
  send(content, { replyTo, mention = [], number } = {}) {
    /** @type {Payload} */
    const payload = typeof content === "string" ? { type: TEXT, content } : { ...content };
    if (mention.length) payload.mention = mentionField(mention);
    return this.#add(payload, null, replyTo, number);
  }

  /**
   * Upload a file, and then send it. Return the message at once: it has the `progress`.
   * @param {Source} file
   * @param {{name?: string, replyTo?: Message, fields?: Payload}} [options] `fields` go into the payload.
   */
  sendFile(file, { name, replyTo, fields = {} } = {}) {
    const { size } = checkedFile(file);
    const copy = JSON.parse(JSON.stringify(fields));
    const payload = {
      type: FILE,
      name: name || file.name || "file",
      size,
      ...copy,
    };
    return this.#add(payload, { file, given: Object.keys(copy) }, replyTo);
  }

  /**
   * Press a button of a message. Return the answer, which has the button's text and value.
   * @param {Message} message
   * @param {import("./message.js").Button} button One of `message.buttons`.
   */
  press(message, { text, value }) {
    const thread = message.threadRoot || undefined;
    return this.send({ type: TEXT, content: text, pressed: value, thread }, { replyTo: message });
  }

  /** @param {Message} original A message of any conversation. The server copies its files. */
  forward(original) {
    if (!original.id || original.isDeleted)
      throw new ChatError("not_sent", "only a stored message can be forwarded");
    if (original.stream) return this.send(original.text);
    /** @type {Payload} */
    const payload = {
      ...original.payload,
      reply: undefined,
      mention: undefined,
    };
    if (this.#session.hasThreads) delete payload.thread;
    // A press would answer the user who has forwarded the message.
    if (original.buttons.length) delete payload.buttons;
    return this.#add(payload, fileFieldsIn(payload).length ? {} : null);
  }

  /**
   * Put a new message into the outbox, and return it.
   * @param {Payload} given
   * @param {import("./files/uploads.js").Job | null} job
   * @param {Message} [replyTo]
   */
  #add(given, job, replyTo, number = randomDigits()) {
    const sender = this.#session.api.uid;
    if (!sender) throw new ChatError("not_ready", "await chat.ready before the first message");
    // The app can change its objects while the message waits.
    const payload = JSON.parse(JSON.stringify({ ...given, ...replyFields(replyTo) }));
    const isReply =
      this.#session.hasThreads && Number.isInteger(payload.thread) && payload.thread > 0;
    const threadRoot = isReply ? this.find(payload.thread)?.threadRoot || payload.thread : 0;
    if (!isReply) this.showNewest();
    const message = newMessage({
      number,
      sender,
      time: this.#session.connection.now,
      payload,
      threadRoot,
    });
    const quoted = replyTo?.id ? "" : replyTo?.number;
    const room = this.#room;
    const life = room.hasRow && room.channel.type !== PERSON ? (room.row.life ?? 0) : undefined;
    this.#session.outbox.add({ room, message, quoted, job, life });
    return message;
  }

  /** @param {Message} message A failed message. */
  retry(message) {
    if (message.state !== "failed") return;
    if (!message.threadRoot) this.showNewest();
    this.#session.outbox.retry(this.#room, message);
  }

  /** @param {Message} message A failed message, or one whose upload is to end. */
  discard(message) {
    const { outbox, copy } = this.#session;
    copy?.unsent.takeBack(message);
    outbox.cancel(outbox.waiting.filter((one) => one.job && one.message === message));
    if (message.state !== "failed") return;
    outbox.release(message);
    this.#room.timeline.remove((one) => one === message);
    this.#session.changed();
  }

  /** Tell the others that the user types. Call this at each key. */
  typing() {
    const { connection, api } = this.#session;
    if (connection.state !== "online" || Date.now() - this.#typedAt < TYPING_PAUSE_MS) return;
    this.#typedAt = Date.now();
    this.command("typing", { from_uid: api.uid, ...fieldsOf(this) }).catch(nullIfRefused);
  }

  /**
   * Send a command to the devices that are connected now. It is neither stored nor retried.
   * @param {string} cmd
   * @param {Payload} [param]
   */
  async command(cmd, param = {}) {
    const { connection } = this.#session;
    if (connection.state !== "online") throw lost();
    const params = {
      channelId: this.id,
      channelType: this.type,
      clientMsgNo: randomDigits(),
      payload: { type: COMMAND, cmd, param },
      header: { noPersist: true, syncOnce: true },
    };
    await connection.request("send", params);
  }

  /**
   * @param {Message} message
   * @param {string | Payload} content A new text, or a whole new payload.
   * @param {{mention?: string[] | "all", removedFileIds?: string[]}} [options] `mention` replaces
   *   the payload's mentions. `removedFileIds` names the files that leave an encrypted payload.
   */
  edit(message, content, { mention, removedFileIds } = {}) {
    /** @type {Payload} */
    const payload = typeof content === "string" ? { ...message.payload, content } : { ...content };
    if (mention) payload.mention = mentionField(mention);
    return this.#change("update", message, {
      payload: encoded(payload),
      removed_file_ids: removedFileIds,
      expected_version: String(message.version),
      expected_content_epoch: this.#session.api.epoch?.toString(),
      request_id: randomDigits(),
    });
  }

  /** @param {Message} message */
  recall(message) {
    return this.#change("recall", message, {});
  }

  /**
   * @param {Message} message
   * @param {string} emoji
   */
  react(message, emoji, on = true) {
    return this.#change("react", message, { emoji, on });
  }

  /** @param {Message} message */
  pin(message, on = true) {
    return this.#change("pin", message, { on });
  }

  /**
   * Stop a streamed answer. Its text so far stays.
   * @param {Message} message
   */
  async stop(message) {
    await this.#session.api.change("/message/stop", {
      message_id: message.id,
      ...fieldsOf(this),
    });
    await this.#room.history.readStreams();
  }

  /**
   * Report a `message`, or the member `uid`. Without both, report the other person or the group.
   * @param {import("./community/shapes.js").Reason} reason
   * @param {{message?: Message, uid?: string, comment?: string}} [details]
   * @returns {Promise<string>} The id of the report.
   */
  async report(reason, { message, uid, comment = "" } = {}) {
    if (message && !message.id) throw new ChatError("not_sent", "the message is not stored yet");
    const { api } = this.#session;
    const target =
      this.type === PERSON && !message
        ? { target_uid: this.id }
        : { ...fieldsOf(this), message_id: message?.id, target_uid: uid };
    return (await api.call("/report/create", { ...target, reason, comment })).report_id;
  }

  // ---- a group ----

  /** Links, requests, rules, mutes and reports. Only owners and admins may use them. */
  get admin() {
    return adminOf(this.#session.api, this);
  }

  /** Read who may do what in the group, and until when the user is muted. */
  async rules() {
    return rulesIn(await this.#call("/group/info", {}));
  }

  /** @returns {Role} */
  get role() {
    return this.#room.row.role || "member";
  }

  /** @returns {number} 0 for a person, and for a channel without an owner. */
  get memberCount() {
    return this.#room.row.member_count ?? 0;
  }

  get members() {
    if (this.#room.isOpen) this.#room.members.renew();
    return this.#room.members.list;
  }

  get hasMoreMembers() {
    return this.#room.members.hasMore;
  }

  get isDisbanded() {
    return Boolean(this.#room.row.disbanded);
  }

  /** True if the group has left the user's list, for example after a removal. */
  get isGone() {
    return this.#room.isGone;
  }

  loadMoreMembers() {
    const { members } = this.#room;
    members.pageCount += 1;
    members.isOld = true;
    return members.catchUp();
  }

  /**
   * Find members by the start of a word in their name, or of their uid, also beyond `members`.
   * @param {string} text
   * @param {{limit?: number, signal?: AbortSignal}} [options] `limit` is at most 100.
   */
  findMembers(text, { limit = 20, signal } = {}) {
    return this.#room.members.find(text, limit, signal);
  }

  /** @param {string[]} uids */
  add(uids) {
    return this.#manage("/group/add", { uids });
  }

  /**
   * @param {string[]} uids
   * @param {{forGood?: boolean, recall?: boolean}} [options] `recall` deletes their messages.
   */
  remove(uids, { forGood, recall } = {}) {
    return this.#manage("/group/remove", { uids, for_good: forGood, recall });
  }

  /**
   * @param {string[]} uids
   * @param {Role} role
   */
  setRole(uids, role) {
    return this.#manage("/group/set_role", { uids, role });
  }

  /** @param {Details} details */
  update(details) {
    return this.#manage("/group/update", details);
  }

  /** @param {Source} file A picture. */
  async setAvatar(file) {
    await this.#session.api.upload("/group/avatar", { channel_id: this.id }, { file });
    await this.#session.rooms.read(this.#room);
  }

  leave() {
    return this.#manage("/group/leave", {});
  }

  disband() {
    return this.#manage("/group/disband", {});
  }

  /**
   * @param {string} path
   * @param {object} body
   */
  #call(path, body) {
    return this.#session.api.call(path, { ...body, ...fieldsOf(this) });
  }

  /**
   * @param {string} path
   * @param {object} body
   */
  async #manage(path, body) {
    await this.#session.api.change(path, { ...body, ...fieldsOf(this) });
    await this.#session.rooms.read(this.#room);
    if (this.#room.isOpen) await this.#room.members.catchUp().catch(nullIfRefused);
  }

  /**
   * @param {string} kind
   * @param {Message} message
   * @param {object} body
   */
  async #change(kind, message, body) {
    if (!message.id) throw new ChatError("not_sent", "the message is not stored yet");
    const { history, changes } = this.#room;
    const request = { message_id: message.id, ...body, ...fieldsOf(this) };
    const { data } = await this.#session.api.change(`/message/${kind}`, request).catch((error) => {
      this.#session.start(history.pull()); // A refusal can mean that the client has an old state.
      throw error;
    });
    await ((await changes.reach(data.change_seq)) ? history.catchUp() : history.pull());
  }
}

/** @param {string[] | "all"} mention Return a payload's field `mention`, or undefined for nobody. */
function mentionField(mention) {
  if (mention === "all") return { all: 1 };
  return mention.length ? { uids: mention } : undefined;
}

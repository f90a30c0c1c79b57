// A conversation as an app sees it. Each property has the present state.

import { adminOf, loadShapes } from "./community/on_demand.js";
import { ChatError, nullIfRefused } from "./errors.js";
import { FILE } from "./files/shapes.js";
import { fileFieldsIn } from "./files/uploads.js";
import { fieldsOf, newMessage, PERSON, randomDigits, TEXT } from "./message.js";
import { shortId } from "./names.js";
import { checkedFile } from "./network/api.js";
import { lost } from "./network/connection.js";
import { encoded } from "./payloads.js";
import { within } from "./tasks.js";

/** @typedef {import("./message.js").Message} Message */
/** @typedef {import("./message.js").Payload} Payload */
/** @typedef {import("./network/transfer.js").Source} Source */
/** @typedef {import("./state/members.js").Role} Role */
/**
 * The messages of a conversation that notify the user.
 * @typedef {"all" | "mentions" | "none"} Notify
 */
/**
 * The profile of a user or a group. `extra` is for your app's own data.
 * @typedef {{name?: string, avatar?: string, extra?: Record<string, unknown>}} Details
 */

const COMMAND = 99;
const TYPING_PAUSE_MS = 3_000;
const MARK_MS_MAX = 15_000;

/**
 * A reply only names its message. A copy of the text or name would outlive an erasure.
 * @param {Message} [quoted]
 */
function replyFields(quoted) {
  if (!quoted) return {};
  return {
    reply: {
      message_id: quoted.id,
      message_seq: quoted.sequence,
      from_uid: quoted.sender,
      from_name: quoted.sender,
    },
  };
}

/**
 * A direct chat, a group or another channel, as the user sees it. Get it from a `Chat`. Each
 * property has the present state. Only an open conversation keeps `messages` and `members`
 * complete.
 *
 * ```js
 * const team = chat.group("team");
 * await team.open();
 * team.send("hello", { mention: ["bob"] });
 * ```
 *
 * The client subscribes to presence when the app first reads `isOnline`, `lastSeen` or
 * `onlineUids`, and then reports a `change`. So read them only for the rows on the screen. The
 * client watches up to 200 conversations, of which 5 can be groups.
 */
export class Conversation {
  #session;
  #room;
  #typedAt = 0;
  #opens = 0;
  /** @type {import("./state/history.js").View} */
  #view = { target: 0, reads: {} };

  /**
   * Apps get their conversations from a Chat.
   * @hideconstructor
   * @param {import("./session.js").Session} session
   * @param {import("./state/room.js").Room} room
   */
  constructor(session, room) {
    this.#session = session;
    this.#room = room;
    /**
     * The channel type, such as `PERSON` or `GROUP`.
     * @readonly
     * @type {number}
     */
    this.type = room.channel.type;
    /**
     * The id of the group, or the uid of the other person.
     * @readonly
     * @type {string}
     */
    this.id = room.channel.id;
  }

  // ---- the line in the list ----

  get #details() {
    if (this.type === PERSON) return this.#session.people.profile(this.id);
    const { avatar = "", extra = {} } = this.#room.row;
    return { avatar, extra };
  }

  /**
   * The name of the group or of the other person, or else the id.
   * @returns {string}
   */
  get title() {
    if (this.type === PERSON) return this.#session.people.nameOf(this.id);
    return this.#room.row.title || shortId(this.id, this.#session.api);
  }

  /**
   * The avatar of the group or of the other person. Show it with `Chat.avatarAddress`.
   * @returns {string}
   */
  get avatar() {
    return this.#details.avatar;
  }

  /**
   * Your app's own data in the profile of the group or of the other person.
   * @returns {Record<string, unknown>}
   */
  get extra() {
    return this.#details.extra;
  }

  /**
   * The newest message, or null.
   * @returns {Message | null}
   */
  get last() {
    const { timeline, history, preview } = this.#room;
    const last = timeline.messages.at(-1);
    if (last?.state === "sending") return last;
    if (this.#room.hides(preview?.sender)) return null;
    return (preview && history.isLoaded && timeline.find(preview.sequence)) || preview;
  }

  /**
   * The time of the last message or of the join, in milliseconds since 1970, or 0.
   * @returns {number}
   */
  get time() {
    const { active_at: time = 0, last_msg_seq: last } = this.#room.row;
    // The time of a message has whole seconds, also after its expiry.
    return this.last?.time ?? (last ? time - (time % 1_000) : time);
  }

  /** The number of unread messages. */
  get unread() {
    return this.#room.unread.count;
  }

  /**
   * The sequence number at which the unread messages begin, or 0 if all are read.
   * @returns {number}
   */
  get firstUnread() {
    return this.#room.unread.first;
  }

  /**
   * Return true if a message that has just arrived counts as unread.
   * @param {Message} message
   */
  isUnread(message) {
    return !message.isDeleted && this.#room.isUnread(message);
  }

  /** True if an unread message mentions the user. */
  get isMentioned() {
    return this.#room.unread.isMentioned;
  }

  /**
   * The messages that notify the user. `Conversation.configure` changes this.
   * @returns {Notify}
   */
  get notify() {
    return this.#room.row.notify ?? "all";
  }

  /** True if `notify` says that the unread messages should not disturb the user. */
  get isQuiet() {
    return this.notify === "none" || (this.notify === "mentions" && !this.isMentioned);
  }

  /** True if the user keeps the conversation at the top of the list. */
  get isPinned() {
    return Boolean(this.#room.row.pinned);
  }

  /** True if the other person is connected. */
  get isOnline() {
    return this.type === PERSON && this.onlineUids.length > 0;
  }

  /**
   * The time at which the other person was last online, in milliseconds since 1970, or 0.
   * @returns {number}
   */
  get lastSeen() {
    return this.type === PERSON ? this.#session.presence.of(this.#room).lastSeen : 0;
  }

  /**
   * The other users who are connected. A group must be open.
   * @returns {string[]}
   */
  get onlineUids() {
    return this.#session.presence.of(this.#room).uids;
  }

  /** The uids of the users who are typing now. */
  get typers() {
    return [...this.#room.typing.keys()].filter((uid) => !this.#room.hides(uid));
  }

  /**
   * Mute or pin the conversation, on all devices of the user.
   * @param {{notify?: Notify, pinned?: boolean}} settings
   */
  async configure(settings) {
    await this.#manage("/conversations/settings", settings);
    // The server lists a chat with a person only after its first message.
    if (!this.#room.hasRow) Object.assign(this.#room.row, settings);
  }

  /**
   * Close the conversation, and hide it with its messages on all devices of the user. The next
   * message lists it again.
   */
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
      if (!room.hasRow && !this.#session.rooms.listCount) await this.#session.drawn;
      // The history still has the messages of a deleted conversation.
      if (!room.hasRow && room.timeline.lastSequence) await this.#session.rooms.read(room);
    } finally {
      room.row.deleted_to_seq ??= 0;
    }
  }

  /** Stop keeping `messages` and `members` complete. */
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

  /**
   * Return the thread of a root, of a root's sequence number, or of a reply. This needs the option
   * `threads`.
   * @param {Message | number} message
   */
  thread(message) {
    if (!this.threads) throw new TypeError('give the option threads, from "zmqim/threads"');
    return this.threads.of(message);
  }

  /** The pinned messages. */
  get pins() {
    return this.#room.timeline.notedWith((one) => one.isPinned && this.#room.shows(one));
  }

  /** The read receipt: somebody else has read the user's messages up to this sequence number. */
  get readSequence() {
    return this.#room.history.readSequence;
  }

  /**
   * Return a message that the client has, for example by the `replyTo` of a shown message.
   * @param {number} sequence
   */
  find(sequence) {
    const found = this.#room.timeline.find(sequence);
    return this.#room.hides(found?.sender) ? undefined : found;
  }

  /** True if `loadOlder` can add messages. */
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

  /** Add a page of older messages to `messages`. */
  async loadOlder() {
    if (this.hasOlder) await this.#room.history.extend(this.#view, "older");
  }

  /** After a jump, add a page of newer messages to `messages`. */
  async loadNewer() {
    if (this.hasNewer) await this.#room.history.extend(this.#view, "newer");
  }

  /**
   * Put the message with this sequence number, and those around it, into `messages`. If the user
   * then sends a message, the conversation returns to its newest messages.
   * @param {number} sequence
   */
  jumpTo(sequence) {
    return this.#room.history.jumpTo(this.#view, sequence);
  }

  /**
   * Return another object for this conversation, which jumps independently, for a second view. Open
   * and close only the first object.
   */
  fork() {
    return new Conversation(this.#session, this.#room);
  }

  /** Return to the newest messages after a jump. */
  showNewest() {
    this.#room.history.showNewest(this.#view);
    this.#session.changed();
  }

  /**
   * Mark all messages as read, or those up to `last`. This does nothing if they are already marked,
   * so each render can call it.
   * @param {Message} [last]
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

  /** Show the conversation as unread on all devices of the user, until the next `markRead`. */
  async markUnread() {
    const { marks } = this.#room;
    // A read mark that is on its way would end the new count.
    if (marks.isDue) await within(MARK_MS_MAX, marks.tell());
    await this.#manage("/conversations/setUnread", { unread: this.unread || 1 });
  }

  /**
   * Return how many members have read a message, and the first `limit` of them, by default 100.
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
   * Put a message into the outbox, and return it. Its `state` later becomes "sent" or "failed". A
   * string becomes a text message. `replyTo` is a message to quote, and `number` is your own
   * `client_msg_no`.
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
   * Upload a file, and then send it. Return the message at once: it has the `progress`. The
   * topology needs `[files]`.
   *
   * `fields` go into the payload. For example, `{content}` adds a caption. A browser measures audio
   * and video, and uploads a video's cover. In Node.js, give such facts in `fields`.
   * @param {Source} file
   * @param {{name?: string, replyTo?: Message, fields?: Payload}} [options]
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

  /**
   * Send a copy of a stored message from any conversation. The server copies its files, so the copy
   * outlives a recall of the original. Its payload has `forwarded: true`.
   * @param {Message} original
   */
  forward(original) {
    if (!original.id || original.isDeleted)
      throw new ChatError("not_sent", "the message is not stored");
    if (original.stream) return this.send({ type: TEXT, content: original.text, forwarded: true });
    /** @type {Payload} */
    const payload = {
      ...original.payload,
      reply: undefined,
      mention: undefined,
      forwarded: true,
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
    // In a direct chat, `life` is the last sequence before an erasure. Only a new erasure counts.
    const life = room.hasRow
      ? Math.max(room.row.life ?? 0, (this.type === PERSON ? (room.preview?.sequence ?? 0) : 0) - 1)
      : undefined;
    this.#session.outbox.add({ room, message, quoted, job, life });
    return message;
  }

  /**
   * Send a failed message again.
   * @param {Message} message
   */
  retry(message) {
    if (message.state !== "failed") return;
    if (!message.threadRoot) this.showNewest();
    this.#session.outbox.retry(this.#room, message);
  }

  /**
   * Remove a failed message, or cancel the upload of a waiting message.
   * @param {Message} message
   */
  discard(message) {
    const { outbox, copy } = this.#session;
    copy?.unsent.takeBack(message);
    outbox.cancel(outbox.waiting.filter((one) => one.job && one.message === message));
    if (message.state !== "failed") return;
    outbox.release(message);
    this.#room.timeline.remove((one) => one === message);
    this.#session.changed();
  }

  /** Send a typing indicator. Call this at each key: the client sends at most one in 3 s. */
  typing() {
    const { connection, api } = this.#session;
    if (connection.state !== "online" || Date.now() - this.#typedAt < TYPING_PAUSE_MS) return;
    this.#typedAt = Date.now();
    this.command("typing", { from_uid: api.uid, ...fieldsOf(this) }).catch(nullIfRefused);
  }

  /**
   * Send a command to the devices that are connected now, for example a WebRTC signal. They get the
   * event `command`, with `cmd` and `param` in the message's payload. A command is neither stored
   * nor retried. `[public]` limits commands as it does typing indicators.
   * @param {string} cmd
   * @param {Payload} [param]
   */
  async command(cmd, param = {}) {
    const { connection } = this.#session;
    if (connection.state !== "online") throw lost();
    await connection.request("send", {
      channelId: this.id,
      channelType: this.type,
      clientMsgNo: randomDigits(),
      payload: { type: COMMAND, cmd, param },
      header: { noPersist: true, syncOnce: true },
    });
  }

  /**
   * Replace the text or the whole payload of a message. A string keeps the mentions, and `mention`
   * replaces them. `removedFileIds` lists the files that the edit removes from an encrypted
   * payload.
   * @param {Message} message
   * @param {string | Payload} content
   * @param {{mention?: string[] | "all", removedFileIds?: string[]}} [options]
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

  /**
   * Recall a message for all members.
   * @param {Message} message
   */
  recall(message) {
    return this.#change("recall", message, {});
  }

  /**
   * Add the user's reaction to a message, or with `on` false remove it.
   * @param {Message} message
   * @param {string} emoji
   */
  react(message, emoji, on = true) {
    return this.#change("react", message, { emoji, on });
  }

  /**
   * Pin a message for all members, or with `on` false unpin it.
   * @param {Message} message
   */
  pin(message, on = true) {
    return this.#change("pin", message, { on });
  }

  /**
   * Stop a streamed answer. The message keeps its text so far.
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
   * Return the id of the report.
   * @param {import("./community/shapes.js").Reason} reason
   * @param {{message?: Message, uid?: string, comment?: string}} [details]
   * @returns {Promise<string>}
   */
  async report(reason, { message, uid, comment = "" } = {}) {
    if (message && !message.id) throw new ChatError("not_sent", "the message is not stored");
    const { api } = this.#session;
    const target =
      this.type === PERSON && !message
        ? { target_uid: this.id }
        : { ...fieldsOf(this), message_id: message?.id, target_uid: uid };
    return (await api.call("/report/create", { ...target, reason, comment })).report_id;
  }

  // ---- a group ----

  /**
   * The methods for a group's owners and admins: invite links, requests to join, rules, mutes and
   * reports.
   */
  get admin() {
    return adminOf(this.#session.api, this);
  }

  /** Read the group's permissions, and until when the user is muted. */
  async rules() {
    const found = await this.#call("/group/info", {});
    return (await loadShapes()).rulesIn(found);
  }

  /**
   * The user's role in the group.
   * @returns {Role}
   */
  get role() {
    return this.#room.row.role || "member";
  }

  /**
   * The number of members. It is 0 for a direct chat, and for a channel without an owner.
   * @returns {number}
   */
  get memberCount() {
    return this.#room.row.member_count ?? 0;
  }

  /** The members that the client has read. The conversation must be open. */
  get members() {
    if (this.#room.isOpen) this.#room.members.renew();
    return this.#room.members.list;
  }

  /** True if `loadMoreMembers` can add members. */
  get hasMoreMembers() {
    return this.#room.members.hasMore;
  }

  /** True if the group is disbanded. */
  get isDisbanded() {
    return Boolean(this.#room.row.disbanded);
  }

  /** True if the group has left the user's list, for example after a removal. */
  get isGone() {
    return this.#room.isGone;
  }

  /** Add a page of members to `members`. */
  loadMoreMembers() {
    const { members } = this.#room;
    members.pageCount += 1;
    members.isOld = true;
    return members.catchUp();
  }

  /**
   * Find members by the start of their uid, or of a word in their name, even beyond `members`.
   * `limit` is 20 by default, and at most 100.
   * @param {string} text
   * @param {{limit?: number, signal?: AbortSignal}} [options]
   */
  async findMembers(text, { limit = 20, signal } = {}) {
    return (await import("./searching.js")).findMembers(this.#session, this, text, limit, signal);
  }

  /**
   * Add members to the group.
   * @param {string[]} uids
   */
  add(uids) {
    return this.#manage("/group/add", { uids });
  }

  /**
   * Remove members, as an owner or an admin. With `forGood`, no invite link lets them in again.
   * `recall` deletes their messages.
   * @param {string[]} uids
   * @param {{forGood?: boolean, recall?: boolean}} [options]
   */
  remove(uids, { forGood, recall } = {}) {
    return this.#manage("/group/remove", { uids, for_good: forGood, recall });
  }

  /**
   * Give members a role, as an owner.
   * @param {string[]} uids
   * @param {Role} role
   */
  setRole(uids, role) {
    return this.#manage("/group/set_role", { uids, role });
  }

  /**
   * Change the given fields of the group's profile, as an owner or an admin.
   * @param {Details} details
   */
  update(details) {
    return this.#manage("/group/update", details);
  }

  /**
   * Upload a picture, and make it the group's avatar.
   * @param {Source} file
   */
  async setAvatar(file) {
    await this.#session.api.upload("/group/avatar", { channel_id: this.id }, { file });
    await this.#session.rooms.read(this.#room);
  }

  /** Leave the group. The last owner must first name another owner. */
  leave() {
    return this.#manage("/group/leave", {});
  }

  /** Disband the group, as an owner. */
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
    if (!message.id) throw new ChatError("not_sent", "the message is not stored");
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

// Fills the timeline of one conversation from the history and from the feed of changes.
//
// The cursor of the feed is taken before the history is read, so no change falls between them.

import { nullIfRefused } from "../errors.js";
import { applyChange, fieldsOf, promisedPauseOf, storedMessage } from "../message.js";
import { inTurns } from "../tasks.js";

/** @typedef {import("../message.js").Json} Json */
/** @typedef {import("../message.js").Message} Message */
/**
 * The place of one `Conversation` object in the history.
 * @typedef {object} View
 * @property {import("./timeline.js").Excerpt} [excerpt]
 * @property {number} target The sequence of the last jump, or 0 after `showNewest`.
 * @property {Record<string, Promise<void>>} reads The pages that are under way, by end and restart.
 */

const PAGE_SIZE = 40;
const WAITING_CHANGES_MAX = 1_000;

export class History {
  /** True if the timeline reaches up to the newest message. */
  isLoaded = false;
  /** The end of the newest page. Later messages may have gaps unless `isLoaded`. */
  pageEnd = 0;
  /** The highest sequence that somebody else has read. */
  readSequence = 0;
  /** The place in the feed of changes. */
  cursor = "";
  #session;
  #room;
  #channel;
  #timeline;
  #needsPage = true;
  /** The page under way must reach this sequence. */
  #awaited = 0;
  #needsChanges = false;
  #needsPins = true;
  /** Rises with each restart. A page that was requested earlier no longer fits. */
  #restarts = 0;
  /** @type {Set<View>} The views that have jumped. */
  #views = new Set();
  /** @type {Set<number>} The quoted messages that were requested. */
  #requested = new Set();
  /** The number of reads under way. Their answers can be older than an event. */
  #reads = 0;
  /** @type {Json[]} The events that wait for these answers. */
  #changes = [];

  /**
   * @param {import("../session.js").Session} session
   * @param {import("./room.js").Room} room
   */
  constructor(session, room) {
    this.#session = session;
    this.#room = room;
    this.#channel = fieldsOf(room.channel);
    this.#timeline = room.timeline;
  }

  /** Note that messages or changes may be missing. */
  markOld() {
    this.isLoaded = false;
    this.#needsPage = this.#needsChanges = true;
  }

  /** @param {number} sequence A missing message. A page that is under way can still bring it. */
  miss(sequence) {
    if (this.isLoaded) this.markOld();
    this.#awaited = Math.max(this.#awaited, sequence);
  }

  /** Drop all stored messages. */
  forget() {
    for (const view of this.#views) this.showNewest(view);
    this.#restartAt("");
    this.#timeline.remove((one) => one.sequence > 0);
    this.readSequence = this.pageEnd = 0;
    this.markOld();
  }

  /** Read the feed to its end. */
  pull() {
    this.#needsChanges = true;
    return this.catchUp();
  }

  /** @param {Json} event The next `message_updated`, which carries its change. */
  takeChange(event) {
    if (this.#changes.push(event) > WAITING_CHANGES_MAX) {
      this.#changes = [];
      this.#room.pull();
    }
    this.#applyChanges();
  }

  #applyChanges() {
    if (this.#reads) return;
    const timeline = this.#timeline;
    for (const event of this.#changes.splice(0)) {
      const sequence = Number(event.message_seq);
      const known = timeline.find(sequence);
      if (known) applyChange(known, event, this.#session.api.uid);
      if (!this.isLoaded) continue; // The next catch-up reads the feed.
      const isMissing = sequence >= timeline.firstSequence && sequence > timeline.coveredTo;
      if (known) timeline.note(known);
      else if (event.kind === "pin" || isMissing) this.#room.pull();
    }
    this.#session.changed();
  }

  /**
   * Hold the changes back until a read of messages has ended.
   * @template T
   * @param {Promise<T>} read
   */
  whileReading(read) {
    this.#reads += 1;
    return read.finally(() => {
      this.#reads -= 1;
      this.#applyChanges();
    });
  }

  /** Read all that may be missing. */
  catchUp = inTurns(() =>
    this.whileReading(this.#catchUp()).catch((error) => {
      this.markOld();
      throw error;
    }),
  );

  async #catchUp() {
    const wasOld = this.#needsPage || !this.cursor;
    const opened = wasOld ? await this.#open() : null;
    while (this.cursor && this.#needsChanges) await this.#readChanges();
    if (!this.#timeline.lastSequence) return;
    const reads = [this.readQuoted()];
    if (this.cursor) {
      if (this.#needsPins) reads.push(this.#readPins());
      if (opened && !opened.hasTicks) reads.push(this.readTicks());
      if (opened) reads.push(this.#readStreamsBefore(opened.first));
    }
    await Promise.all(reads.map((read) => read.catch(nullIfRefused)));
  }

  /** Read the feed, the newest page and all that goes with them. */
  async #open() {
    const timeline = this.#timeline;
    const known = timeline.lastSequence;
    const takeMembers = this.#room.isOpen ? this.#room.members.delegate() : null;
    this.#needsPage = this.#needsChanges = false;
    this.#awaited = 0;
    const body = { update_cursor: this.cursor, with_members: !!takeMembers, exact_read_seq: false };
    const found = await this.#readPage("/channel/open", body).catch((error) => {
      takeMembers?.();
      throw error;
    });
    /** @type {Message[]} */
    const page = found.messages.map(storedMessage);
    const { changes } = found;
    if (changes?.reset_required || !this.cursor) {
      // A message that was pushed during the call can be newer than the page.
      this.#restartAt("", Math.max(known, found.covered?.[1] ?? page.at(-1)?.sequence ?? 0));
    }
    this.cursor = changes?.next_update_cursor ?? this.cursor;
    this.#needsChanges ||= Boolean(changes?.more);
    this.#needsPins &&= !found.pins;
    this.#takeNewest(page, found.has_older, found);
    this.#note([...(changes?.updates ?? []), ...(found.pins ?? []), ...found.quoted]);
    for (const { replyTo } of page) this.#requested.add(replyTo);
    this.readSequence = Math.max(this.readSequence, found.tick_seq ?? found.read_seq ?? 0);
    takeMembers?.(found.members);
    const own = this.#lastOwn;
    const first = page[0]?.sequence ?? 0;
    // `tick_seq` can be null, as in a topic. `read_seq` needs an own message on the page.
    const tick = found.tick_seq ?? (!own || own.sequence >= first ? found.read_seq : null);
    return { first, hasTicks: tick !== null };
  }

  /** @param {string} cursor */
  #restartAt(cursor, last = Infinity) {
    this.cursor = cursor;
    this.#restarts += 1;
    this.#needsPins = true;
    this.#requested.clear();
    this.#room.threaded?.takeRestart();
    this.#timeline.restart(last);
    for (const view of this.#views) {
      if (view.excerpt) {
        leaveExcerpt(view);
        this.#session.start(this.whileReading(this.#readAround(view)));
      }
    }
  }

  /**
   * @param {Message[]} page
   * @param {boolean} hasOlder
   * @param {Json} found The whole answer.
   */
  #takeNewest(page, hasOlder, found) {
    this.#timeline.putNewest(page, hasOlder, found.covered?.[1]);
    this.#room.threaded?.takePage(found, true);
    this.pageEnd = found.covered?.[1] ?? page.at(-1)?.sequence ?? 0;
    if (this.pageEnd < this.#awaited) this.markOld();
    this.#awaited = 0;
    this.isLoaded = !this.#needsPage;
    this.#session.changed();
  }

  async #readChanges() {
    this.#needsChanges = false;
    const body = { update_cursor: this.cursor };
    const found = await this.#read("/channel/messageupdates", body).catch(nullIfRefused);
    if (found?.reset_required) {
      this.#restartAt(found.next_update_cursor);
      this.#needsPage = false;
      const newest = await this.#pageUpTo(0);
      this.#takeNewest(newest.page, newest.hasOlder, newest.found);
    } else if (found) {
      this.cursor = found.next_update_cursor;
      this.#note(found.updates);
      this.#needsChanges ||= found.more;
    }
  }

  async #readPins() {
    this.#note((await this.#read("/channel/pins", {})).messages);
    this.#needsPins = false;
  }

  get #lastOwn() {
    const { uid } = this.#session.api;
    return this.#timeline.messages.findLast(
      (one) => one.id && one.sender === uid && !one.isDeleted,
    );
  }

  /** Ask whether somebody has read the user's last message, unless that is known. */
  async readTicks() {
    const own = this.#lastOwn;
    if (!own || own.sequence <= this.readSequence) return;
    const body = { ...this.#channel, message_id: own.id, limit: 1 };
    const found = await this.#session.api.call("/message/receipts", body, 0);
    this.readSequence = Math.max(this.readSequence, found.read_seq);
    this.#session.changed();
  }

  /** @param {Message[]} shown Read the messages that these messages quote. */
  async readQuoted(shown = this.#room.conversation.messages) {
    const quoted = new Set(shown.map((one) => one.replyTo));
    const missing = [...quoted].filter(
      (one) => one && !this.#requested.has(one) && !this.#timeline.find(one),
    );
    for (const sequence of missing) this.#requested.add(sequence);
    await this.#readAt(missing);
  }

  /** Read the open streams again, because their last events may be lost. */
  readStreams = inTurns(() => this.#readStreamsBefore(Infinity));

  /** @param {number} end */
  #readStreamsBefore(end) {
    /** @param {Message} one A writer that has gone silent can come back. */
    const mayGrow = (one) => one.stream?.isOpen || (one.stream?.hasFailed && promisedPauseOf(one));
    const open = this.#timeline.known.filter(
      (one) => mayGrow(one) && (one.sequence < end || one.threadRoot),
    );
    return this.#readAt(open.map((one) => one.sequence));
  }

  /** @param {number[]} sequences */
  async #readAt(sequences) {
    while (sequences.length) {
      const body = { message_seqs: sequences.splice(0, PAGE_SIZE) };
      await this.whileReading(
        this.#read("/messages", body).then((found) => this.#note(found.messages)),
      );
    }
  }

  /**
   * Add one page at an end of the shown messages. Calls during the read share that page.
   * @param {View} view
   * @param {"older" | "newer"} end
   */
  extend(view, end) {
    const { reads } = view;
    const key = end + this.#restarts;
    return (reads[key] ??= this.whileReading(this.#extend(view, end)).finally(
      () => delete reads[key],
    ));
  }

  /**
   * @param {View} view
   * @param {"older" | "newer"} end
   */
  async #extend(view, end) {
    const timeline = this.#timeline;
    const { excerpt } = view;
    const restarts = this.#restarts;
    const last =
      excerpt && end === "newer"
        ? (await this.#room.threaded?.endOfRootsAfter(excerpt.last)) || excerpt.last + PAGE_SIZE
        : (excerpt?.first ?? timeline.firstSequence) - 1;
    const { page, hasOlder } = await this.#pageUpTo(last);
    if (restarts !== this.#restarts) return;
    // Meanwhile a newer page may have joined the excerpt to the newest messages.
    if (excerpt && excerpt === view.excerpt) {
      view.excerpt = timeline.putExcerpt(page, last, hasOlder, excerpt);
    } else if (!view.excerpt && last + 1 === timeline.firstSequence) {
      timeline.putAll(page);
      timeline.hasOlder = hasOlder && page.length > 0 && timeline.firstSequence > 1;
    }
    this.#showPage(page);
  }

  /**
   * @param {View} view
   * @param {number} sequence
   */
  async jumpTo(view, sequence) {
    view.target = sequence;
    this.#views.add(view);
    // Only the newest page tells whether the jump needs an excerpt.
    const isOffline = this.#session.connection.state !== "online";
    if (!this.isLoaded && !(isOffline && this.#showsTarget(view))) await this.catchUp();
    await this.whileReading(this.#readAround(view, sequence));
  }

  /** @param {View} view End its jump, also one that is still on its way. */
  showNewest(view) {
    view.target = 0;
    this.#views.delete(view);
    if (view.excerpt) leaveExcerpt(view);
  }

  /** @param {View} view */
  #showsTarget(view) {
    return this.#timeline.shown(view.excerpt).some((one) => one.sequence === view.target);
  }

  /** @param {View} view */
  async #readAround(view, sequence = view.target) {
    while (sequence === view.target && !this.#showsTarget(view)) {
      const restarts = this.#restarts;
      const last = sequence + PAGE_SIZE / 2;
      const { page, hasOlder } = await this.#pageUpTo(last);
      if (sequence !== view.target || restarts !== this.#restarts) continue;
      leaveExcerpt(view);
      view.excerpt = this.#timeline.putExcerpt(page, last, hasOlder);
      return this.#showPage(page);
    }
  }

  /** @param {Message[]} page */
  #showPage(page) {
    this.#session.changed();
    this.#session.start(this.readQuoted(page));
  }

  /**
   * @param {number} last 0 stands for the newest message.
   * @returns {Promise<{page: Message[], hasOlder: boolean, found: Json}>}
   */
  async #pageUpTo(last) {
    const body = { start_message_seq: last, pull_mode: 0 };
    const found = await this.#readPage("/channel/messagesync", body);
    this.#room.threaded?.takePage(found);
    return { page: found.messages.map(storedMessage), hasOlder: found.more === 1, found };
  }

  /**
   * @param {string} path
   * @param {object} body
   */
  #readPage(path, body) {
    return this.#read(path, { ...body, limit: PAGE_SIZE, ...this.#room.threaded?.filter });
  }

  /**
   * @param {string} path
   * @param {object} body
   */
  #read(path, body) {
    return this.#session.api.insist(path, { ...this.#channel, ...body });
  }

  /** @param {object[]} rows */
  #note(rows) {
    for (const row of rows) this.#timeline.note(storedMessage(row));
    this.#session.changed();
  }
}

/** @param {View} view */
function leaveExcerpt(view) {
  view.excerpt = undefined;
  view.reads = {};
}

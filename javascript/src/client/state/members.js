// The members of one group, as many pages as the app has asked for.

import { nullIfRefused } from "../errors.js";
import { fieldsOf, PERSON } from "../message.js";
import { inTurns } from "../tasks.js";
import { STRANGER_MS } from "./people.js";

/** @typedef {import("../message.js").Json} Json */
/**
 * The role of a member in a group.
 * @typedef {"owner" | "admin" | "member"} Role
 */
/**
 * A member of a channel.
 * @typedef {{uid: string, name: string, avatar: string, role: Role}} Member
 */

export class Members {
  /** @type {Member[]} */
  list = [];
  hasMore = false;
  isOld = true;
  pageCount = 1;
  #session;
  #channel;
  #reads = 0;
  #freshUntil = Infinity;

  /**
   * @param {import("../session.js").Session} session
   * @param {import("../message.js").Channel} channel
   */
  constructor(session, channel) {
    this.#session = session;
    this.#channel = channel;
  }

  get #isDue() {
    const { features } = this.#session.api;
    return this.isOld && this.#channel.type !== PERSON && features.includes("members");
  }

  catchUp = inTurns(async () => {
    if (!this.#isDue) return;
    this.isOld = false;
    this.#reads += 1;
    const { api } = this.#session;
    const pages = [];
    for await (const page of api.pages("/channel/members", fieldsOf(this.#channel), Infinity)) {
      if (pages.push(page) >= this.pageCount) break;
    }
    this.#take(pages);
  });

  /** Read an old list again. No event tells of a stranger's name, or of each join in a crowd. */
  renew() {
    if (Date.now() < this.#freshUntil) return;
    this.#freshUntil = Infinity;
    this.isOld = true;
    this.#session.start(this.catchUp().catch(nullIfRefused));
  }

  /**
   * Let another call bring the members, if one page is due. Return the function that takes its page.
   * @returns {((page?: Json) => void) | null}
   */
  delegate() {
    if (!this.#isDue || this.pageCount > 1) return null;
    this.isOld = false;
    const read = ++this.#reads;
    return (page) => {
      if (page && read === this.#reads) this.#take([page]);
      else this.isOld = true;
    };
  }

  /** @param {import("./people.js").Profile} profile */
  rename({ uid, name, avatar }) {
    this.list = this.list.map((one) => (one.uid === uid ? { ...one, name, avatar } : one));
  }

  /** @param {Json[]} pages */
  #take(pages) {
    this.list = pages.flatMap((page) => page.members);
    this.#freshUntil = Date.now() + STRANGER_MS;
    this.hasMore = Boolean(pages.at(-1)?.next_cursor);
    if (this.hasMore)
      this.#session.rooms.at(this.#channel).row.member_count &&= pages[0].member_count;
    for (const { uid, name, avatar } of this.list) this.#session.people.put({ uid, name, avatar });
    this.#session.changed();
  }
}

// Profiles and blocked users. The client reads them only when the app looks at them.

import { nullIfRefused } from "../errors.js";
import { SYSTEM_UID } from "../message.js";
import { shortId } from "../names.js";
import { UIDS_PER_CALL } from "../network/api.js";
import { inTurns } from "../tasks.js";

/**
 * The profile of a user. `extra` has your app's own data. `isDeleted` is true while the account is
 * deleted and the uid has no new owner.
 * @typedef {{uid: string, name: string, avatar: string, extra: Record<string, unknown>,
 *   isDeleted?: boolean}} Profile
 */

const PROFILES_MAX = 20_000;
/** The server tells only of the profiles of contacts. A look at another one reads it so often. */
export const STRANGER_MS = 60_000;
/** One impossible uid would make the server refuse a whole call. */
export const UID = /^[^@#&\p{C}]{1,128}$/u;

export class People {
  #session;
  /** @type {Map<string, Profile>} */
  #profiles = new Map();
  /** @type {Map<string, number>} The times of the reads since `markOld`, by uid. */
  #fresh = new Map();
  /** @type {string[]} */
  #wanted = [];
  /** @type {string[]} */
  #blocked = [];
  #isBlockedFresh = false;
  /** @type {Set<string> | null} The senders to hide in groups. Null if the server hides nobody. */
  hidden = null;

  /** @param {import("../session.js").Session} session */
  constructor(session) {
    this.#session = session;
  }

  markOld() {
    if (this.#profiles.size > PROFILES_MAX) this.#profiles.clear();
    this.#fresh.clear();
    this.#isBlockedFresh = false;
  }

  /** @param {string} uid */
  profile(uid) {
    const { api, rooms } = this.#session;
    const readAt = this.#fresh.get(uid);
    const room = rooms.withPerson(uid);
    if (room) this.#setDeleted(uid, room.row.peer_deleted);
    // No event tells that a deleted uid has a new owner.
    const isTold = uid === api.uid || (room && !room.row.peer_deleted);
    const isFresh = readAt && (isTold || Date.now() < readAt + STRANGER_MS);
    if (!isFresh && UID.test(uid) && api.features.includes("profiles")) {
      this.#session.start(this.read(uid));
    }
    return this.known(uid);
  }

  /**
   * @param {string} uid
   * @returns {string}
   */
  nameOf(uid) {
    return (
      this.profile(uid).name ||
      (uid === SYSTEM_UID ? this.#session.systemName : shortId(uid, this.#session.api))
    );
  }

  /** @param {string} uid A user whose profile has changed. */
  takeChange(uid) {
    const { rooms } = this.#session;
    const room = rooms.withPerson(uid);
    if (room) rooms.readSoon(room); // A row under way can still have the old name.
    if (this.#fresh.delete(uid) || this.#profiles.has(uid)) this.profile(uid);
  }

  /** @param {Partial<Profile> & {uid: string}} given A profile with `extra` is whole. */
  put(given) {
    this.#profiles.set(given.uid, { ...this.known(given.uid), ...given });
    if (given.extra) this.#fresh.set(given.uid, Date.now());
  }

  /**
   * @param {string} uid
   * @param {boolean} isDeleted
   */
  #setDeleted(uid, isDeleted = false) {
    if (isDeleted !== Boolean(this.known(uid).isDeleted)) this.put({ uid, isDeleted });
  }

  /**
   * Return a profile without reading it.
   * @param {string} uid
   * @returns {Profile}
   */
  known(uid) {
    return this.#profiles.get(uid) ?? { uid, name: "", avatar: "", extra: {} };
  }

  /** @param {string} uid */
  read(uid) {
    this.#fresh.set(uid, Date.now());
    if (!this.#wanted.includes(uid)) this.#wanted.push(uid);
    return this.#readWanted();
  }

  #readWanted = inTurns(async () => {
    // The first catch-up would outdate an earlier answer, and the list names further people.
    await this.#session.drawn;
    while (this.#wanted.length) {
      const uids = this.#wanted.splice(0, UIDS_PER_CALL);
      const rows = await this.#session.api.insist("/user/profiles", { uids }).catch(nullIfRefused);
      const open = this.#session.rooms.all.filter((room) => room.isOpen);
      for (const { is_deleted: isDeleted, ...row } of rows ?? []) {
        this.put(row);
        this.#setDeleted(row.uid, isDeleted);
        const room = this.#session.rooms.withPerson(row.uid);
        if (room && !room.row.peer_deleted !== !isDeleted) this.#session.rooms.readSoon(room);
        for (const { members } of open) members.rename(row);
      }
      this.#session.changed();
    }
  });

  get blocked() {
    if (!this.#isBlockedFresh && this.#session.api.features.includes("blocks")) {
      this.#isBlockedFresh = true;
      this.#session.start(this.readBlocked());
    }
    return this.#blocked;
  }

  readBlocked = inTurns(async () => {
    this.#blocked = (await this.#session.api.insist("/user/blocked", {})).uids;
    this.#session.changed();
  });
}

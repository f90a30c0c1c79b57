// Profiles and blocked users. The client reads them only when the app looks at them.

import { nullIfRefused } from "../errors.js";
import { SYSTEM_UID } from "../message.js";
import { plainLine } from "../names.js";
import { UIDS_PER_CALL } from "../network/api.js";
import { inTurns } from "../tasks.js";

/** @typedef {{uid: string, name: string, avatar: string, extra: Record<string, unknown>}} Profile */

const PROFILES_MAX = 20_000;
/** One impossible uid would make the server refuse a whole call. */
export const UID = /^[^@#&\p{C}]{1,128}$/u;

export class People {
  #session;
  /** @type {Map<string, Profile>} */
  #profiles = new Map();
  /** @type {Set<string>} The uids that were read or requested since `markOld`. */
  #fresh = new Set();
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
    if (!this.#fresh.has(uid) && UID.test(uid) && this.#session.api.features.includes("profiles")) {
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
      this.profile(uid).name || (uid === SYSTEM_UID ? this.#session.systemName : plainLine(uid))
    );
  }

  /** @param {Partial<Profile> & {uid: string}} given A profile with `extra` is whole. */
  put(given) {
    this.#profiles.set(given.uid, { ...this.known(given.uid), ...given });
    if (given.extra) this.#fresh.add(given.uid);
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
    this.#fresh.add(uid);
    if (!this.#wanted.includes(uid)) this.#wanted.push(uid);
    return this.#readWanted();
  }

  #readWanted = inTurns(async () => {
    while (this.#wanted.length) {
      const uids = this.#wanted.splice(0, UIDS_PER_CALL);
      const rows = await this.#session.api.call("/user/profiles", { uids }).catch(nullIfRefused);
      for (const row of rows ?? []) this.put(row);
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

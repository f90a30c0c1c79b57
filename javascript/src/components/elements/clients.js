// Gives each element its client. Elements with the same login share one, and the last one closes it.

import { userIn } from "../../client/network/api.js";
import { pageLifecycle } from "../../client/phone.js";
import { Holder, retain } from "../../client/react/holder.js";
import { threads } from "../../client/threads.js";
import { tabStorage } from "../storage.js";
import { forgetDraftsAtLogout } from "../writing/drafts.js";
import { readToken, tokenSourceOf, watches } from "./tokens.js";

/** @import { Chat } from "../../client/chat.js" */
/** @import { ClientElement } from "./client_element.js" */
/** @import { TokenSource } from "./tokens.js" */

/**
 * @typedef {object} Use
 * @property {Holder} holder
 * @property {() => boolean} renew Passes on a new token function. False if the user has changed.
 * @property {() => void} end
 */

/** A framework can pass a new function at each rendering, and each check calls the app's backend. */
const CHECK_PAUSE_MS = 2_000;
/** Stands for a guest without a token. No uid has this sign. */
const GUEST = "@";

/** @type {WeakMap<Chat, Holder>} For an app that passes the client of one element on to another. */
const holders = new WeakMap();
/** @type {Set<{host: ClientElement, login: unknown, own: OwnClient, update: () => void}>} */
const uses = new Set();

/**
 * Return what tells one login of an element from another, or null if the element has none yet.
 * @param {ClientElement} host
 * @param {Chat} [given]
 */
export function loginOf(host, given) {
  const { address, uid, deviceFlag } = host;
  const login = [address, uid, deviceFlag, watches(host), !(host.token ?? host.tokenUrl)];
  return given ?? (tokenSourceOf(host) ? JSON.stringify(login) : null);
}

/**
 * Throw for wrong options. `update()` is called when the tokens begin to name another user.
 * @param {ClientElement} host
 * @param {Chat | undefined} given
 * @param {() => void} update
 * @returns {Use}
 */
export function useClient(host, given, update) {
  if (given) {
    const known = holders.get(given);
    const holder = known?.chat ? known : new Holder({ chat: given });
    forgetDraftsAtLogout(holder.start());
    return { holder, renew: () => true, end: retain(holder) };
  }
  const source = checkedSourceOf(host);
  if (!source) throw new TypeError("token must be a function that returns the user's token");
  const login = loginOf(host);
  // An element that has just left the page may belong to the user before.
  const shared = [...uses].find(
    (use) =>
      use.login === login &&
      tokenSourceOf(use.host) === source &&
      use.host.isConnected &&
      !use.own.isOutdated,
  );
  const own = shared?.own ?? new OwnClient(host, source);
  const release = retain(own.holder);
  const use = { host, login, own, update };
  let last = source;
  uses.add(use);
  return {
    holder: own.holder,
    renew() {
      const newest = checkedSourceOf(host);
      if (newest && newest !== last) own.takeSource((last = newest));
      return Boolean(newest) && !own.isOutdated;
    },
    end() {
      uses.delete(use);
      if (![...uses].some((other) => other.own === own)) own.endChecks();
      release();
    },
  };
}

/** @param {ClientElement} host */
const checkedSourceOf = (host) =>
  host.token === undefined || typeof host.token === "function" ? tokenSourceOf(host) : undefined;

/** A client that elements have made. It serves one user only. */
class OwnClient {
  /** True once a token has named another user, or nobody. */
  isOutdated = false;
  /** The attribute `uid` says who the user is. Without it, the tokens do. */
  #hasUid;
  /** The `sub` of the tokens so far. */
  #user = "";
  /** The user of an empty token. */
  #nobody;
  #isCheckDue = false;
  #pause = 0;

  /**
   * @param {ClientElement} host
   * @param {TokenSource} source
   */
  constructor(host, source) {
    const { address = "", uid, deviceFlag, options } = host;
    const watchOnly = watches(host);
    this.#nobody = watchOnly ? GUEST : "";
    this.source = source;
    this.#hasUid = Boolean(uid);
    const storage = options?.offline || watchOnly ? undefined : tabStorage();
    const login = { address, uid, deviceFlag, watchOnly, token: () => this.#token() };
    const lifecycle = pageLifecycle();
    this.holder = new Holder({ threads, lifecycle, storage, ...options, ...login });
    const chat = this.holder.start();
    holders.set(chat, this.holder);
    forgetDraftsAtLogout(chat);
  }

  /** @param {TokenSource} source */
  takeSource(source) {
    if (source === this.source) return;
    this.source = source;
    this.#isCheckDue = !this.#hasUid;
    if (!this.#pause) this.#checkUser();
  }

  endChecks() {
    clearTimeout(this.#pause);
    this.#isCheckDue = false;
    this.#pause = -1;
  }

  async #token() {
    const token = await readToken(this.source, !this.#hasUid || Boolean(this.#user));
    if (!token && !this.#nobody) return "";
    const user = token ? userIn(token) : GUEST;
    this.#user ||= user;
    if (this.#hasUid || user === this.#user) return token ?? "";
    this.#outdate();
    return "";
  }

  /** Ask the newest source whose tokens it gives. */
  async #checkUser() {
    this.#pause = 0;
    if (!this.#isCheckDue) return;
    this.#isCheckDue = false;
    this.#pause = setTimeout(() => this.#checkUser(), CHECK_PAUSE_MS);
    const { source } = this;
    try {
      const user = userIn((await readToken(source, true)) ?? "") || this.#nobody;
      if (this.holder.chat?.state !== "ended") this.#user ||= user;
      if (user !== this.#user) this.#outdate();
    } catch {
      if (this.#pause === -1) return;
      this.#isCheckDue = true;
      this.#pause ||= setTimeout(() => this.#checkUser(), CHECK_PAUSE_MS);
    }
  }

  #outdate() {
    this.isOutdated = true;
    this.holder.chat?.close(); // An element that has got this client as `chat` still holds it.
    for (const use of [...uses]) if (use.own === this) use.update();
  }
}

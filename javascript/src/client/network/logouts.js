// Repeats a logout until the server confirms it, also after a restart of the app.
//
// The first attempt is an ordinary logout. Each later one is a late logout, which the server applies
// as of its true time. A new login of the same user on this device pauses the waiting logout, and
// drops it once the server has accepted that login.

import { asChatError, hasEnded } from "../errors.js";
import { pauseAfter, sleep } from "../tasks.js";
import { Api, PATIENCE_MS } from "./api.js";
import { loginRecords } from "./logins.js";

/** @typedef {import("./logins.js").LoginRecord} LoginRecord */
/** @typedef {import("./outbox.js").ItemStore} ItemStore */

/** An app that logs in again at its start gets this time to do so. */
const START_MS = 1_000;
const RETRY_MS = 10_000;
/** Maximum time for which a logout waits. When reached: the client gives it up. */
const WAIT_MS_MAX = 30 * 86_400_000;

/** @typedef {{request?: Promise<unknown>, unkept?: LoginRecord}} Run `unkept` is in no store. */
/** @type {Map<string, Run>} The logouts that this process repeats. */
const waiting = new Map();

/** @param {LoginRecord | undefined} login */
const ifEnded = (login) => (login?.endedAt ? login : undefined);
/** @param {LoginRecord | undefined} login */
const paused = (login) =>
  login?.endedAt ? { ...login, endedAt: undefined, pausedAt: login.endedAt } : login;
/** @param {LoginRecord} login */
const resumed = (login) => ({ ...login, endedAt: login.endedAt ?? login.pausedAt });

/**
 * Send the logouts that still wait on this device, and repeat them in the background. Each `Chat`
 * and the web components do this by themselves. So call it only if your app can start without a
 * `Chat`, for example on its login screen.
 * @param {ItemStore} [storage] The `storage` of the earlier `Chat`. A browser needs none.
 */
export function finishLogouts(storage) {
  return resume(storage, () => sleep(START_MS));
}

/**
 * @param {ItemStore | undefined} storage
 * @param {() => Promise<unknown>} awaitLogin
 * @param {Api} [own] The logouts at its server use its option `request`.
 */
async function resume(storage, awaitLogin, own) {
  if (!(await loginRecords(storage))?.some(ifEnded)) return;
  await awaitLogin();
  for (const login of (await loginRecords(storage)) ?? []) {
    if (!login.endedAt || waiting.has(login.name)) continue;
    const [base] = JSON.parse(login.name);
    const api =
      own && own.base === base ? own : new Api({ address: base.slice(0, -3), token: String });
    repeat(api, login, storage, true).catch(() => {});
  }
}

/**
 * Resolve when the server confirms the logout. The attempts go on after a rejection.
 * @param {Api} api
 * @param {LoginRecord} login
 * @param {ItemStore | undefined} storage
 * @param {boolean} isKept True if a store has the record.
 * @param {((isWanted: () => boolean) => Promise<unknown>) | null} [first] The ordinary logout.
 * @returns {Promise<void>}
 */
function repeat(api, login, storage, isKept, first) {
  const { name, token, askedAt, endedAt = 0, device } = login;
  const path = `/logout?after_ms=${Math.max(0, endedAt - askedAt)}&device_id=${device}`;
  const end = performance.now() + PATIENCE_MS;
  /** @type {Run} */
  const run = isKept ? {} : { unkept: login };
  waiting.set(name, run);
  const isWanted = () => waiting.get(name) === run;
  const isSame = (/** @type {LoginRecord | undefined} */ one) => one?.endedAt === endedAt;
  return new Promise((resolve, reject) => {
    /** @param {number} failures */
    async function attempt(failures) {
      // Another tab may have sent the logout, or have logged in again.
      const isStored = !isKept || ((await loginRecords(storage))?.some(isSame) ?? true);
      if (!isWanted()) return reject(hasEnded());
      const ordinary = !failures && first;
      const isDue = isStored && Date.now() < endedAt + WAIT_MS_MAX;
      const request = isDue && (ordinary ? ordinary(isWanted) : api.request(path, {}, token));
      const error = request ? await (run.request = request.then(() => null, asChatError)) : null;
      // A gateway of an earlier release does not know the logout token. The next start retries.
      if (!error || (error.status === 401 && !ordinary)) {
        if (isWanted()) waiting.delete(name);
        if (!error) await loginRecords(storage, name, (old) => (isSame(old) ? undefined : old));
        return error || !request ? reject(error ?? hasEnded()) : resolve();
      }
      const isPatient = performance.now() < end && (error.isTemporary || ordinary);
      const timer = setTimeout(
        () => attempt(failures + 1),
        isPatient ? pauseAfter(failures) : RETRY_MS,
      );
      if (isPatient) return;
      reject(error);
      Object(timer).unref?.(); // A script in Node.js must be able to end.
    }
    attempt(0);
  });
}

/** The logouts of one client. */
export class Logouts {
  #api;
  #storage;
  #keepsLogin;
  /** @type {LoginRecord | undefined} This client's login, or a paused logout that no store has. */
  #login;

  /**
   * @param {Api} api
   * @param {ItemStore | undefined} storage
   * @param {boolean} keepsLogin True if the app can start, and so log out, without a network.
   */
  constructor(api, storage, keepsLogin) {
    this.#api = api;
    this.#storage = storage;
    this.#keepsLogin = keepsLogin;
  }

  /** Send the waiting logouts, once the app has said whether it logs in. */
  resume() {
    return resume(this.#storage, () => this.#api.token().catch(() => {}), this.#api);
  }

  /** Pause the user's waiting logout, which would end the login that now begins. */
  async beginLogin() {
    const name = this.#api.loginName;
    const { request, unkept } = waiting.get(name) ?? {};
    waiting.delete(name);
    this.#login = paused(unkept) ?? this.#login;
    await this.#change(paused);
    await request;
  }

  /** Go on with the paused logout, because the server has rejected the login. */
  failLogin() {
    const login = this.#login;
    if (login?.pausedAt) repeat(this.#api, resumed(login), this.#storage, false).catch(() => {});
    this.#change((old) => old && resumed(old));
    finishLogouts(this.#storage);
  }

  /**
   * @param {string} token
   * @param {number} askedAt
   */
  takeLogin(token, askedAt) {
    const login = (this.#login = { name: this.#api.loginName, token, askedAt });
    // A paused logout ends here, also if this client keeps no record of its login.
    this.#change((old) =>
      this.#keepsLogin ? (ifEnded(old) ?? login) : old?.pausedAt ? undefined : old,
    );
  }

  /** Remove the record of a login that the server has ended. */
  forget() {
    this.#login = undefined;
    return this.#change(ifEnded);
  }

  /**
   * Tell the server of the user's logout. The client may end right after this call.
   * @param {Record<string, string>[]} uploads
   * @param {Promise<string>} deviceId
   */
  async logOut(uploads, deviceId) {
    const api = this.#api;
    const endedAt = Date.now();
    const ordinary = api.hasEnded ? null : api.prepareLogout(uploads);
    let login = this.#login;
    this.#login = undefined;
    const device = await deviceId;
    const ended = () => login && { device, ...login, endedAt: login.endedAt ?? endedAt };
    const stored = await this.#change((old) => ((login ??= old), ended()));
    const record = ended();
    if (record) return repeat(api, record, this.#storage, !!stored, ordinary);
    if (!ordinary) throw hasEnded();
    // A gateway of an earlier release gives no logout token.
    await ordinary(() => true, api.hasLoggedIn ? PATIENCE_MS : 0);
  }

  /** @param {(old: LoginRecord | undefined) => LoginRecord | undefined} change */
  #change(change) {
    return loginRecords(this.#storage, this.#api.loginName, change);
  }
}

// The HTTP calls under /me/. This module logs in, renews both tokens, and repeats failed calls.

import { asChatError, ChatError, hasEnded } from "../errors.js";
import { decoded } from "../payloads.js";
import { checkGlobals, isReactNative } from "./platform.js";
import { pauseAfter, sleep, within } from "../tasks.js";

/** @typedef {import("./transfer.js").Transfer} Transfer */
/**
 * The server and the user of a client.
 * @typedef {object} Login
 * @property {string} address The listener that serves `/me/`. "/" is the page's own origin.
 * @property {() => string | Promise<string>} token Returns a JWT or a registered token. The client
 *   calls it again when the server rejects the token. Throw to make the client retry, for example
 *   without a network. Return "" to end the client.
 * @property {boolean} [watchOnly] The client only watches live rooms, and reads no conversations.
 *   An empty token, or a JWT with the claim `guest`, then makes it a guest.
 * @property {string} [uid] The user. The default is the JWT's `sub`.
 * @property {number} [deviceFlag] 0 app, 1 web (default), 2 PC.
 * @property {(path: string, body: object | null, accessToken: string, takeHeaders: (headers:
 *   Headers) => void) => Promise<any>} [request] Sends one HTTP request in place of `fetch`. It
 *   returns the JSON, or throws a `ChatError`. Pass the response's headers to `takeHeaders`, so
 *   that the client notices a restore of the cluster.
 * @property {(path: string, transfer: Transfer, accessToken: string) => Promise<any>} [upload] Does
 *   the same for an upload, with its own timeout.
 */

const ANSWER_MS_MAX = 20_000;
export const PATIENCE_MS = 30_000;
/** The server looks for the access token in a body of up to 16 KB. A character has up to 3 bytes. */
const SMALL_BODY_LENGTH_MAX = 5_000;
export const UIDS_PER_CALL = 200;
// React Native's URL finds no host after ws://, and cannot change one.
const LOOPBACK = /\/\/(127\.0\.0\.1|0\.0\.0\.0|\[::1?\]|localhost)(?=[:/]|$)/;
const HOST = /\/\/(\[.*?\]|[^:/]*)/;

/** The token of a guest who has none. */
const NO_TOKEN = "guest";

/**
 * Return the `sub` of a JWT, or "" for any other token.
 * @param {string} token
 */
export const userIn = (token) => String(claimsIn(token).sub ?? "");

/** @param {string} token */
function claimsIn(token) {
  const claims = (token.split(".")[1] ?? "").replaceAll("-", "+").replaceAll("_", "/");
  // The `atob` of some versions of Hermes needs the padding.
  return decoded(claims + "=".repeat(-claims.length & 3));
}

export class Api {
  /** @type {string[]} */
  features = [];
  timeLimits = { edit: Infinity, recall: Infinity };
  exchangeMessagesMax = 0;
  hasPrivateProfiles = false;
  /** With tenants: the start of the ids in the user's tenant, such as "acme:". */
  tenantPrefix = "";
  /** @type {string[]} With tenants: the uids that belong to none. */
  sharedUids = [];
  /** @type {{bytesMax: number, isPrivate: boolean} | null} */
  files = null;
  /** A guest only watches live rooms, and only has the addresses of their files signed. */
  isGuest = false;
  /** While this is true, each call fails. */
  hasEnded = false;
  hasLoggedIn = false;
  /** True for a page whose server has the shortcuts for a first visit. */
  savesTrips = false;
  /** @type {Map<Promise<unknown>, number>} The start of each change that has no answer yet. */
  openChanges = new Map();
  /** @type {import("./logouts.js").Logouts | undefined} It hears of each login. */
  logouts;
  /** @type {number | undefined} The content epoch. A restore of the cluster raises it. */
  epoch;
  /** The time of the last waking, or Infinity during a sleep. A sleep uses up no patience. */
  wokeAt = 0;
  /** The highest epoch in an answer. That of the copy is higher if the cluster was set up anew. */
  #servedEpoch = 0;
  /** With the token in a header, a page of another origin needs two round trips for a new path. */
  #avoidsPreflights = false;
  #login;
  #onRestore;
  /** @type {Map<unknown, Promise<unknown>>} The last change of each channel, and of the user. */
  #changes = new Map();
  /** @type {{ws_addr?: string, wss_addr?: string}} The addresses that the last login has named. */
  #route = {};
  /** @type {Promise<string> | null} */
  #token = null;
  /** @type {Promise<string> | null} All calls share one login. */
  #access = null;

  /**
   * @param {Omit<Login, "token"> & Partial<Login>} login
   * @param {() => void} onRestore Runs before anybody gets the first answer of a new epoch.
   */
  constructor(login, onRestore = () => {}) {
    checkGlobals();
    if (typeof login.token !== "function" && (login.token || !login.watchOnly)) {
      throw new TypeError("token must be a function");
    }
    const { address } = login;
    const page = /^\//.test(address) && globalThis.location?.href;
    this.base = String(page ? new URL(address, page) : address).replace(/\/?$/, "/me");
    if (!/^https?:\/\//.test(this.base)) {
      throw new TypeError("address must begin with http://, https:// or in a page /");
    }
    this.#login = login;
    this.#onRestore = onRestore;
    this.watchOnly = login.watchOnly;
    this.uid = login.uid ?? "";
    this.deviceFlag = login.deviceFlag ?? 1;
  }

  /** The name that all logins share which one logout ends. */
  get loginName() {
    return JSON.stringify([this.base, this.uid, this.deviceFlag]);
  }

  /** Return the app's token. The app is asked again only after `forgetToken`. */
  token() {
    return (this.#token ??= this.#askForToken().catch((error) => {
      this.forgetToken();
      throw error;
    }));
  }

  forgetToken() {
    this.#token = null;
  }

  async #askForToken() {
    const asked = Promise.resolve(this.#login.token?.()).then((token) => ({ token }));
    const answer = await within(ANSWER_MS_MAX, asked);
    if (!answer) throw new Error("the token function does not answer");
    const { token } = answer;
    if (this.watchOnly) {
      this.isGuest = token ? claimsIn(String(token)).guest === true : !this.uid;
      if (this.isGuest && !token) return NO_TOKEN;
    }
    if (!token || typeof token !== "string") {
      throw new ChatError("no_token", "the token function returned no token");
    }
    this.uid ||= userIn(token);
    if (!this.uid) throw new ChatError("no_uid", "the token is no JWT with sub, so give a uid");
    if (!this.hasEnded && !this.isGuest) await this.logouts?.beginLogin();
    return token;
  }

  /** @returns {Promise<string>} */
  async #logIn() {
    const isFresh = !this.#token;
    const token = await this.token();
    try {
      const body = {
        uid: this.uid,
        token,
        device_flag: this.deviceFlag,
        as_guest: this.isGuest || undefined,
      };
      const askedAt = Date.now();
      const found = await this.request("/login", body, "");
      this.hasLoggedIn = true;
      this.savesTrips = Boolean(globalThis.document && found.saves_round_trips);
      this.#avoidsPreflights = this.savesTrips && !this.base.startsWith(`${globalThis.origin}/`);
      if (found.logout_token && !this.hasEnded)
        this.logouts?.takeLogin(found.logout_token, askedAt);
      this.features = found.features ?? [];
      this.timeLimits = { edit: found.edit_seconds, recall: found.recall_seconds };
      this.exchangeMessagesMax = found.exchange_messages_max ?? 0;
      this.hasPrivateProfiles = found.private_profiles ?? false;
      this.tenantPrefix = found.tenant_prefix ?? "";
      this.sharedUids = found.shared_uids ?? [];
      const { files } = found;
      this.files = files ? { bytesMax: files.bytes_max, isPrivate: files.private } : null;
      this.#route = found;
      return found.access_token;
    } catch (error) {
      const { status } = asChatError(error);
      if (status === 401 || status === 403) this.logouts?.failLogin();
      if (status !== 401) throw error;
      this.forgetToken();
      if (isFresh) throw error;
      return this.#logIn();
    }
  }

  /**
   * Make a call, and repeat it while the cluster cannot answer. A null body makes a GET.
   * @param {string} path
   * @param {object | null} body
   * @returns {Promise<any>}
   */
  call(path, body, patienceMs = PATIENCE_MS) {
    return this.#repeat((accessToken) => this.request(path, body, accessToken), patienceMs, path);
  }

  /**
   * Make a call after the earlier changes of its channel, so that the later change wins. Many
   * `uids` take several calls.
   * @param {string} path
   * @param {import("../message.js").Json} body
   */
  change(path, body) {
    const { channel_id: channel, uids } = body;
    const end = performance.now() + PATIENCE_MS;
    const left = uids?.slice();
    const next = () => ({ ...body, uids: left?.splice(0, UIDS_PER_CALL) });
    const run = async () => {
      const answer = await this.call(path, next(), end - performance.now());
      while (left?.length) await this.call(path, next());
      return answer;
    };
    const done = this.#changes.get(channel)?.then(run, run) ?? run();
    this.#changes.set(channel, done);
    this.openChanges.set(done, performance.now());
    return done.finally(() => this.openChanges.delete(done));
  }

  /**
   * Make a call whose body is a file.
   * @param {string} path
   * @param {Record<string, any>} query
   * @param {Transfer} transfer
   */
  async upload(path, query, transfer) {
    checkedFile(transfer.file);
    const { post } = await this.storing();
    return this.#repeat(
      (accessToken) => post(this, path, query, transfer, accessToken, this.#login.upload),
      PATIENCE_MS,
    );
  }

  /**
   * Return the code for uploads. A browser never retries a failed load, so it follows the login.
   * @returns {Promise<typeof import("../files/storing.js")>}
   */
  storing() {
    return this.#repeat(() => import("../files/storing.js"), PATIENCE_MS);
  }

  /** @param {Record<string, string>} places Uploads to end. After 10 minutes they just expire. */
  release(places) {
    return this.#repeat(
      async (accessToken) => (await import("./resumable.js")).release(places, accessToken),
      600_000,
    ).catch(() => {});
  }

  /**
   * Hand the login over to a function that ends it, because this client ends at once.
   * @param {Record<string, string>[]} uploads They end first, because that needs the login.
   * @returns {(isWanted: () => boolean, patienceMs?: number) => Promise<unknown>}
   */
  prepareLogout(uploads) {
    const heir = new Api({ ...this.#login, uid: this.uid });
    [heir.#token, heir.#access, this.#access] = [this.#token, this.#access, null];
    return (isWanted, patienceMs = 0) =>
      heir
        .#repeat(async (accessToken) => {
          await within(2_000, Promise.all(uploads.map((places) => heir.release(places))));
          if (!isWanted()) throw hasEnded();
          return heir.request("/logout", {}, accessToken);
        }, patienceMs)
        .finally(() => (heir.hasEnded = true));
  }

  /**
   * Make a call whose answer is a file, without a retry.
   * @param {string} path
   * @returns {Promise<Response>}
   */
  download(path) {
    return this.#repeat(
      async (accessToken) =>
        (await import("../files/downloads.js")).postForFile(this.base + path, accessToken),
      0,
    );
  }

  /**
   * @param {(accessToken: string) => Promise<any>} attempt
   * @param {number} patienceMs
   */
  async #repeat(attempt, patienceMs, path = "") {
    if (this.isGuest && path !== "/file/sign")
      throw new ChatError("guest", "a guest can only watch", { status: 403 });
    const start = performance.now();
    let wasRenewed = false;
    for (let failures = 1; !this.hasEnded; failures++) {
      const access = (this.#access ??= this.#logIn());
      let accessToken = null;
      try {
        accessToken = await access;
        return await attempt(accessToken);
      } catch (thrown) {
        const error = asChatError(thrown);
        const hasExpired = error.code === "no_access_token";
        if (this.#access === access && (hasExpired || accessToken === null)) this.#access = null;
        const end = patienceMs && Math.max(start, this.wokeAt) + patienceMs;
        const mayRepeat = hasExpired ? !wasRenewed : error.isTemporary && performance.now() < end;
        if (!mayRepeat) throw error;
        wasRenewed = hasExpired;
        if (!hasExpired) await sleep(Math.max(pauseAfter(failures), 1_000 * error.retryAfter));
      }
    }
    throw hasEnded();
  }

  /**
   * Repeat a call until the cluster answers or the chat ends.
   * @param {string} path
   * @param {object} body
   */
  insist(path, body) {
    return this.call(path, body, Infinity);
  }

  /**
   * Yield each page of a call that has a cursor.
   * @param {string} path
   * @param {object} body
   */
  async *pages(path, body, patienceMs = PATIENCE_MS) {
    let cursor = "";
    do {
      const page = await this.call(path, { ...body, cursor }, patienceMs);
      cursor = page.next_cursor;
      yield page;
    } while (cursor);
  }

  /** Return the address of the user's WebSocket. */
  async socketAddress() {
    this.#route = {};
    if (this.watchOnly) await this.token();
    const known = await (this.isGuest
      ? this.request("/client/socket.json", null, "")
      : this.#repeat(async () => this.#route, 0));
    const route = "ws_addr" in known ? known : await this.call("/route", null, 0);
    const { ws_addr: plain, wss_addr: secure } = route;
    if (!plain && !secure) {
      throw new ChatError("no_listener", "the gateway has no ws:// listener", { status: 0 });
    }
    const named = this.base.startsWith("https:") ? secure : plain || secure;
    if (!named) {
      throw new ChatError("no_secure_listener", "https:// needs a wss:// listener", { status: 0 });
    }
    if (!/^wss?:\/\//.test(named)) throw noSocket(named);
    // A gateway without `advertise` names its own loopback address.
    return named.replace(LOOPBACK, `//${HOST.exec(this.base)?.[1]}`);
  }

  /**
   * Send one request, without a login or a retry.
   * @param {string} path
   * @param {object | null} body
   * @param {string} accessToken
   * @returns {Promise<any>}
   */
  async request(path, body, accessToken) {
    if (this.#login.request) return this.#login.request(path, body, accessToken, this.#takeHeaders);
    const url = this.base + path;
    const withToken = JSON.stringify({ ...body, access_token: accessToken });
    const isSmall = body?.constructor === Object && withToken.length < SMALL_BODY_LENGTH_MAX;
    const isInBody = this.#avoidsPreflights && accessToken && isSmall;
    const ending = new AbortController();
    const timer = setTimeout(() => ending.abort(), ANSWER_MS_MAX);
    try {
      const answer = await fetch(url, {
        method: body ? "POST" : "GET",
        headers: accessToken && !isInBody ? { authorization: `Bearer ${accessToken}` } : {},
        body: isInBody ? withToken : body && JSON.stringify(body),
        signal: ending.signal,
      }).catch(() => {
        const hint = "Check the address, and the listener's cors_origins.";
        throw new ChatError("unreachable", `${url} does not answer`, { status: 0, hint });
      });
      if (isInBody && answer.status === 401) {
        // During an upgrade, a gateway of the earlier release reads only the header.
        this.#avoidsPreflights = false;
        return await this.request(path, body, accessToken);
      }
      this.#takeHeaders(answer.headers);
      return await jsonOf(answer, url);
    } finally {
      clearTimeout(timer);
    }
  }

  /** @param {Headers} headers */
  #takeHeaders = (headers) => {
    const epoch = headers.get("x-wk-content-epoch");
    if (!epoch) return;
    const known = this.epoch;
    this.epoch = this.#servedEpoch = Math.max(this.#servedEpoch, Number(epoch));
    if (this.epoch !== (known ?? this.epoch)) this.#onRestore();
  };
}

/**
 * Return the JSON of an answer, or throw its refusal.
 * @param {Response} answer
 * @param {string} url
 */
export async function jsonOf(answer, url) {
  const { status } = answer;
  if (!answer.headers.get("content-type")?.includes("json")) {
    if (status === 413)
      throw new ChatError("proxy_limit", "a proxy refuses a body of this size", { status });
    throw new ChatError("not_zmqim", `another server than zmqim answered ${url}`, { status });
  }
  const found = await answer.json();
  if (!answer.ok) throw new ChatError(found.code, found.msg ?? found.message, { ...found, status });
  return found;
}

/** @param {import("./transfer.js").Source} file */
export function checkedFile(file) {
  const { slice, size, uri } = Object(file);
  if (slice ? size >= 0 : uri && isReactNative()) return file;
  throw new TypeError("a file must be a File or a Blob, or in React Native {uri}");
}

/** @param {string} address The address becomes the error's hint. */
export const noSocket = (address) =>
  new ChatError("no_socket", `cannot reach ${address}`, { status: 0, hint: address });

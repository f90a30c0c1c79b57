// Notifications in a browser: the subscription to Web Push, the badge, and the clicks.
// worker.js shows the notifications, also while no tab is open.

import { ChatError } from "./errors.js";
import { fieldsOf, PERSON } from "./message.js";
import { bytesOf } from "./payloads.js";
import { inTurns, sleep, within } from "./tasks.js";

/** @typedef {import("./conversation.js").Conversation} Conversation */
/**
 * The options of `Notifications`.
 * @typedef {object} Options
 * @property {(conversation: Conversation, sequence: number) => void} [open] Runs when the user
 *   clicks the notification of a message.
 * @property {string | URL} [worker] The address of the service worker, in the page's origin. The
 *   default is `worker.js` beside the module.
 * @property {string} [page] The address that a click opens if the user has no tab. The default is
 *   this page.
 * @property {string} [icon] The address of the notifications' picture.
 */

const LINK = "zmqim-open";
const MESSAGE_LINK = "zmqim-message";
const SUBSCRIBE_MS_MAX = 30_000;
/** In this time the client learns the names, and hears of a read on another device. */
const HIDDEN_PAUSE_MS = 1_000;
/** Safari ignores `close()` for 30 s after it has shown a notification. */
const CLOSABLE_AFTER_MS = 30_500;
const BODY_LENGTH_MAX = 200;
const WORDS = {
  picture: ["[Picture]", "[图片]"],
  audio: ["[Voice message]", "[语音]"],
  video: ["[Video]", "[视频]"],
  file: ["[File]", "[文件]"],
  other: ["New message", "新消息"],
};

const language = () => document.documentElement.lang || navigator.language;
const isSupported = () =>
  Boolean(globalThis.PushManager && globalThis.Notification && navigator.locks);

/**
 * Web Push notifications in a browser. The topology needs `[notifications.webpush]`, and the page
 * needs HTTPS or localhost.
 *
 * ```js
 * const notifications = new Notifications(chat, { open: (conversation) => show(conversation) });
 * button.onclick = () => notifications.subscribe();
 * ```
 *
 * Create this object at each start of the page. It renews the subscription and keeps the badge up
 * to date, and asks the user nothing.
 *
 * - The service worker must have the page's origin. `vite build` copies it. Otherwise copy
 *   `zmqim/worker.js` or `/me/client/worker.js` to your site, and give the option `worker`. Your
 *   own service worker stays in place.
 * - A hidden tab still acknowledges messages, so the server sends it no push. The tab then shows
 *   the notification itself, unless another tab of the user is visible.
 * - An open tab closes the notification of a conversation that the user has read. Without a tab,
 *   the badge changes only with the next notification.
 */
export class Notifications {
  #chat;
  #options;
  #server = { vapid_public_key: "", content: true };
  /** @type {ServiceWorkerRegistration | undefined} Set while the browser has a subscription. */
  #registration;
  /** @type {AbortController | null} Null while the chat has ended. */
  #watching = null;
  /** @type {BroadcastChannel | null} Tells the user's other tabs of a changed subscription. */
  #tabs = null;
  /** True if the last renewal has not succeeded. The next connection retries. */
  #owesRenewal = false;

  /**
   * @param {import("./chat.js").Chat} chat
   * @param {Options} [options]
   */
  constructor(chat, options = {}) {
    this.#chat = chat;
    this.#options = options;
    /** Resolves when `state` is known. */
    this.ready = isSupported() ? this.#start() : Promise.resolve();
    this.ready.catch(() => {}); // `subscribe` tries again.
  }

  /**
   * The state of the subscription. "unsupported" means that the browser has no Web Push, and
   * "unavailable" that the server has none.
   * @returns {"unsupported" | "unavailable" | "denied" | "off" | "on"}
   */
  get state() {
    if (!isSupported()) return "unsupported";
    if (!this.#server.vapid_public_key) return "unavailable";
    if (Notification.permission === "denied") return "denied";
    return this.#registration ? "on" : "off";
  }

  /** Ask for the permission, and register this browser. Call this during a click. */
  async subscribe() {
    if (!isSupported())
      throw new ChatError("unsupported", "this browser or page has no Web Push", {
        hint: "The page needs HTTPS.",
      });
    // Safari asks the user only if no call comes between the click and the question.
    if (this.state === "unavailable") await this.#readServer();
    if (this.state === "unavailable") {
      throw new ChatError("notifications_off", "the server sends no Web Push", {
        hint: "Add [notifications.webpush] to the topology.",
      });
    }
    if ((await Notification.requestPermission()) !== "granted") {
      throw new ChatError("denied", "the user has not allowed notifications");
    }
    await this.#change(async () => {
      try {
        await this.#register();
      } catch (error) {
        if (!this.#registration) await this.#forget();
        throw error;
      }
    });
  }

  /** Stop the user's notifications in this browser. `Chat.logOut` does this too. */
  async unsubscribe() {
    if (!isSupported()) return;
    await this.#change(async () => {
      const token = await this.#forget();
      if (token) await this.#chat.call("/notifications/unregister", { service: "webpush", token });
    });
  }

  async #start() {
    const chat = this.#chat;
    chat.on("change", () => this.#tidy().catch(() => {}));
    chat.on("message", (placed) => this.#showIfHidden(placed));
    chat.on("logout", () => this.#silence().catch(() => {}));
    chat.on("state", (state) => {
      if (state === "ended") {
        this.#watching?.abort();
        this.#watching = null;
      } else if (state === "online") this.#renew().catch(() => {});
    });
    await this.#renew();
  }

  /** A logout ends the registration, and a browser can change its endpoint. So each login renews. */
  #renew = inTurns(async () => {
    await this.#chat.ready;
    if ((this.#watching && !this.#owesRenewal) || this.#chat.state === "ended") return;
    if (!this.#watching) this.#watch();
    this.#owesRenewal = true;
    await this.#readServer();
    await this.#change(async () => {
      const mayRenew = this.#server.vapid_public_key && Notification.permission === "granted";
      if (mayRenew && (await this.#installed())) await this.#register();
    });
    this.#owesRenewal = false;
  });

  async #readServer() {
    Object.assign(this.#server, await this.#chat.call("/notifications/services"));
  }

  // ---- the subscription ----

  /** @param {() => Promise<void>} work The user's tabs change the subscription one at a time. */
  async #change(work) {
    try {
      await navigator.locks.request(`zmqim subscription ${this.#chat.uid}`, work);
    } finally {
      await this.#readSubscription();
      this.#tabs?.postMessage("changed");
    }
  }

  async #readSubscription() {
    const registration = await this.#installed();
    this.#registration = (await registration?.pushManager.getSubscription())
      ? registration
      : undefined;
  }

  get #script() {
    // Without the query, Vite would turn the small file into a data: address.
    const {
      worker = new URL("./worker.js?no-inline", import.meta.url),
      page = location.pathname,
      icon = "",
    } = this.#options;
    const script = new URL(worker, location.href);
    const { uid, meAddress } = this.#chat;
    const renew = `${meAddress}/notifications/renew`;
    script.search = String(new URLSearchParams({ uid, page, icon, renew }));
    return script;
  }

  /** Each user has a scope without pages, so the app's own service worker stays in its place. */
  get #scope() {
    const name = encodeURIComponent(this.#chat.uid).replaceAll("%", "=");
    return new URL(`zmqim-${name}/`, this.#script).href;
  }

  async #installed() {
    const all = await navigator.serviceWorker.getRegistrations();
    return all.find(({ scope }) => scope === this.#scope);
  }

  async #register() {
    const registration = await navigator.serviceWorker
      .register(this.#script, { scope: this.#scope })
      .catch((error) => {
        const hint = "Serve worker.js from the page's origin, and name it in the option `worker`.";
        throw new ChatError("no_worker", error.message, { hint });
      });
    const found = await within(SUBSCRIBE_MS_MAX, this.#subscriptionOf(registration)).catch(String);
    if (!found || typeof found === "string") {
      throw new ChatError(
        "no_push_service",
        `the browser cannot subscribe at its push service: ${found ?? "no answer"}`,
      );
    }
    const { endpoint: token, keys } = found.toJSON();
    const device = {
      service: "webpush",
      token,
      ...keys,
      device_id: await this.#chat.deviceId(),
      language: language(),
      threads: Boolean(this.#chat.person(this.#chat.uid).threads),
    };
    await this.#chat.call("/notifications/register", device);
  }

  /** @param {ServiceWorkerRegistration} registration */
  async #subscriptionOf(registration) {
    while (!registration.active && (registration.installing || registration.waiting))
      await sleep(20);
    const key = bytesOf(this.#server.vapid_public_key.replaceAll("-", "+").replaceAll("_", "/"));
    const old = await registration.pushManager.getSubscription();
    const oldKey = old?.options.applicationServerKey;
    if (oldKey && String(new Uint8Array(oldKey)) === String(key)) return old;
    await old?.unsubscribe(); // The server has a new key.
    return registration.pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
  }

  /** The server may hear of a logout late. The worker stays, so the next login subscribes again. */
  #silence() {
    return this.#change(async () => void (await this.#forget({ keepsWorker: true })));
  }

  /** Remove all that the browser keeps. Return the former endpoint. */
  async #forget({ keepsWorker = false } = {}) {
    const registration = await this.#installed();
    if (!registration) return;
    const subscription = await registration.pushManager.getSubscription();
    for (const shown of await registration.getNotifications()) {
      shown.close();
      setTimeout(() => shown.close(), CLOSABLE_AFTER_MS);
    }
    await subscription?.unsubscribe();
    if (!keepsWorker) await registration.unregister();
    await navigator.clearAppBadge?.().catch(() => {});
    return subscription?.endpoint;
  }

  // ---- an open tab ----

  #watch() {
    const { uid } = this.#chat;
    const { signal } = (this.#watching = new AbortController());
    this.#tabs ??= new BroadcastChannel(`zmqim subscription ${uid}`);
    this.#tabs.onmessage = ({ data }) => {
      if (data !== "renew") return this.#readSubscription();
      this.#owesRenewal = true; // The worker has a new subscription.
      return this.#renew().catch(() => {});
    };
    const takeFromWorker = (/** @type {MessageEvent} */ { data, ports: [answer] }) => {
      if (!data?.zmqim) return;
      if (answer) answer.postMessage(data.zmqim === uid);
      else if (data.zmqim === uid) this.#open(data);
    };
    navigator.serviceWorker.addEventListener("message", takeFromWorker, { signal });
    const address = new URL(location.href);
    const [, type, id] = /^(\d{1,3}):(.+)$/s.exec(address.searchParams.get(LINK) ?? "") ?? [];
    if (!id) return;
    const sequence = Number(address.searchParams.get(MESSAGE_LINK));
    address.searchParams.delete(LINK);
    address.searchParams.delete(MESSAGE_LINK);
    history.replaceState(history.state, "", address);
    this.#open({ type: Number(type), id, sequence });
  }

  /** @param {import("./message.js").Channel & {sequence?: number}} clicked */
  #open({ sequence, ...channel }) {
    queueMicrotask(() => this.#options.open?.(this.#chat.conversation(channel), sequence || 0));
  }

  /**
   * A hidden tab acknowledges a message, so the server sends no notification for it.
   * @param {import("./chat.js").PlacedMessage} placed
   */
  async #showIfHidden({ conversation, message }) {
    const chat = this.#chat;
    if (!this.#registration || !document.hidden || message.sender === chat.uid) return;
    chat.profile(message.sender);
    await sleep(HIDDEN_PAUSE_MS);
    const { notify, type, title } = conversation;
    const thread = message.threadRoot ? conversation.threads?.of(message) : null;
    const isMention = message.mentions(chat.uid) && (thread?.isMentioned ?? true);
    const isWanted = notify === "all" || (notify === "mentions" && isMention);
    if (!isWanted || !conversation.isUnread(message)) return;
    const { text, file } = this.#server.content ? message : { text: "", file: null };
    const word = WORDS[file?.kind ?? "other"][Number(language().startsWith("zh"))];
    const whole = text || `${word} ${file?.caption ?? ""}`.trim();
    const body = [...whole].slice(0, BODY_LENGTH_MAX).join("");
    this.#registration?.active?.postMessage({
      ...fieldsOf(conversation),
      message_seq: message.sequence,
      title:
        type === PERSON || !message.sender ? title : `${chat.nameOf(message.sender)} · ${title}`,
      body,
      badge: chat.unread,
    });
  }

  /** Keep the badge true, and close the notifications of messages that were read or recalled. */
  #tidy = inTurns(async () => {
    const chat = this.#chat;
    const registration = this.#registration;
    if (!registration || chat.state !== "online") return;
    navigator.setAppBadge?.(chat.unread).catch(() => {});
    for (const shown of await registration.getNotifications()) {
      if (!shown.data.id) continue;
      const { last, unread, threads } = chat.conversation(shown.data);
      const isRead = !unread && !threads?.unread.length;
      const isKnown = last && last.sequence >= shown.data.sequence;
      if (isKnown && (isRead || (last.isDeleted && last.sequence === shown.data.sequence))) {
        shown.close();
        if (Date.now() - shown.data.time < CLOSABLE_AFTER_MS)
          setTimeout(() => this.#tidy().catch(() => {}), CLOSABLE_AFTER_MS);
      }
    }
    await sleep(HIDDEN_PAUSE_MS); // A stream or an upload makes many changes a second.
  });
}

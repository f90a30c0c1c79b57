// The service worker that shows notifications. notifications.js registers one for each user, with
// `uid` and `page` in its address. It imports nothing and controls no page, so an app can copy it.

/**
 * @typedef {object} Notice A notification as the server sends it.
 * @property {string} title
 * @property {string} body
 * @property {number} badge
 * @property {string} channel_id Empty for a test.
 * @property {number} channel_type
 * @property {number} message_seq
 * @property {boolean} [recalled] True if this replaces the text of a recalled message.
 * @property {{channel_id: string, channel_type: number, message_seq: number}[]} [done]
 *   The notifications that should go.
 */
/** @typedef {{type: number, id: string, sequence: number, time?: number}} ShownMessage */
/** @typedef {{oldSubscription?: PushSubscription | null, newSubscription?: PushSubscription | null}} Change */

/** A browser lets a worker open a window only shortly after the click. */
const ANSWER_MS_MAX = 500;
const RENEW_MS_MAX = 20_000;
/** Safari ignores `close()` for 30 s after it has shown a notification. It gives a push 30 s too. */
const CLOSABLE_AFTER_MS = 30_500;
const PUSH_MS_MAX = 29_500;

const worker = /** @type {ServiceWorkerGlobalScope} */ (/** @type {unknown} */ (self));
const given = new URLSearchParams(location.search);
const uid = given.get("uid");
const page = new URL(given.get("page") ?? "/", location.origin);
const renewal = given.get("renew") || "/me/notifications/renew";
/** Each notice must see the notifications of the one before it. */
let showing = Promise.resolve(/** @type {Notification[]} */ ([]));

worker.addEventListener("install", () => worker.skipWaiting());
worker.addEventListener("push", (event) => event.waitUntil(showInTurn(noticeIn(event.data))));
worker.addEventListener("message", (event) => event.waitUntil(showIfHidden(event.data)));
worker.addEventListener("notificationclick", (event) => {
  event.notification.close();
  event.waitUntil(openConversation(event.notification.data ?? {}));
});
worker.addEventListener("pushsubscriptionchange", (event) => {
  const change = /** @type {ExtendableEvent & Change} */ (event);
  change.waitUntil(renew(change));
});

/**
 * A browser ends a subscription whose events show nothing. So each event gives a notice.
 * @param {PushMessageData | null} data
 */
function noticeIn(data) {
  try {
    return { ...data?.json() };
  } catch {
    return { body: data?.text() };
  }
}

/** @param {Notice} notice */
async function showInTurn(notice) {
  const began = Date.now();
  const work = () => show(notice);
  const closed = await (showing = showing.then(work, work));
  // This wait is outside the turn, because the next push must show at once.
  if (isSafari())
    await Promise.race([Promise.all(closed.map(closeAgain)), until(began + PUSH_MS_MAX)]);
}

/** @param {Notification} shown */
async function closeAgain(shown) {
  await until(timeOf(shown) + CLOSABLE_AFTER_MS);
  shown.close();
}

/** @param {number} time */
const until = (time) =>
  new Promise((resolve) => setTimeout(resolve, Math.max(0, time - Date.now())));

/** @type {(shown: Notification) => number} */
const timeOf = (shown) => shown.data?.time ?? 0;

/** @param {Notice} notice Return the notifications that the notice has closed. */
async function show(notice) {
  const { channel_id: id, channel_type: type, message_seq: sequence } = notice;
  const tag = `zmqim ${uid} ${type} ${id}`;
  const done = Array.isArray(notice.done) ? notice.done : [];
  /** @type {Notification | undefined} */
  let before;
  const closed = [];
  const all = await worker.registration.getNotifications().catch(() => []);
  all.sort((one, other) => timeOf(one) - timeOf(other));
  const newest = new Map(all.map((shown) => [shown.tag, shown]));
  for (const shown of all) {
    /** @type {ShownMessage} */
    const data = shown.data ?? {};
    const isSame = data.type === type && data.id === id;
    const isDone = done.some(
      (one) =>
        one.channel_type === data.type &&
        one.channel_id === data.id &&
        one.message_seq >= data.sequence,
    );
    if (isSame) before = shown;
    // Safari replaces nothing by its tag. Other browsers do, and a close could hit the new one.
    if (isSame ? isSafari() : isDone || newest.get(shown.tag) !== shown) closed.push(shown);
  }
  for (const shown of closed) shown.close();
  const isQuiet = Boolean(notice.recalled || (id && before?.data.sequence === sequence));
  // A hidden tab may have shown a later message, of which the server knows nothing.
  const later = notice.recalled && before?.data.sequence > sequence ? before : undefined;
  const { title, body } = later ?? notice;
  const options = {
    body,
    tag,
    renotify: !isQuiet,
    silent: isQuiet || undefined,
    icon: given.get("icon") || undefined,
    data: { type, id, sequence, ...later?.data, time: Date.now() },
  };
  await worker.registration.showNotification(title || location.host, options);
  // There was no text to replace. But without a visible tab, a push must leave a notification.
  if (notice.recalled && !before && !(await isHidden())) {
    for (const shown of await worker.registration.getNotifications({ tag })) shown.close();
  }
  if (id) await navigator.setAppBadge?.(notice.badge).catch(() => {});
  return closed;
}

/** All browsers of an iPhone are Safari inside, and none of them says "Chrome/". */
function isSafari() {
  return /AppleWebKit/.test(navigator.userAgent) && !/Chrome\//.test(navigator.userAgent);
}

/** @param {Notice} notice A hidden tab has received the message, so the server sends nothing. */
async function showIfHidden(notice) {
  if (await isHidden()) await showInTurn(notice);
}

async function isHidden() {
  return (await tabs()).every((tab) => tab.visibilityState === "hidden");
}

/**
 * Give the server the new subscription. The secret of the old one stands in for a login.
 * @param {Change} change
 */
async function renew({ oldSubscription: old, newSubscription }) {
  try {
    if (!old) return;
    const { userVisibleOnly, applicationServerKey } = old.options;
    const subscription =
      newSubscription ??
      (await worker.registration.pushManager.subscribe({ userVisibleOnly, applicationServerKey }));
    const { endpoint: token, keys } = subscription.toJSON();
    const before = { old_token: old.endpoint, old_auth: old.toJSON().keys?.auth };
    await fetch(renewal, {
      method: "POST",
      body: JSON.stringify({ uid, ...before, token, ...keys }),
      signal: AbortSignal.timeout(RENEW_MS_MAX),
    });
  } finally {
    // An open tab has a login, so it can register also without the old subscription.
    const channel = new BroadcastChannel(`zmqim subscription ${uid}`);
    channel.postMessage("renew");
    channel.close();
  }
}

/** @param {Partial<ShownMessage>} shown */
async function openConversation({ type, id, sequence }) {
  const [tab] = await tabs();
  if (tab) {
    if (id) tab.postMessage({ zmqim: uid, type, id, sequence });
    if (await tab.focus().catch(() => null)) return; // The tab may have closed meanwhile.
  }
  const address = new URL(page);
  if (id) address.searchParams.set("zmqim-open", `${type}:${id}`);
  if (id && sequence) address.searchParams.set("zmqim-message", String(sequence));
  await worker.clients.openWindow(address);
}

/** Return the user's tabs, the last used first. */
async function tabs() {
  const all = await worker.clients.matchAll({ type: "window", includeUncontrolled: true });
  const answers = await Promise.all(all.map(hasUser));
  return all.filter((_, index) => answers[index]);
}

/** @param {WindowClient} tab A frozen tab cannot answer, so its address decides. */
function hasUser(tab) {
  return new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = ({ data }) => resolve(data);
    tab.postMessage({ zmqim: uid }, [port2]);
    setTimeout(resolve, ANSWER_MS_MAX, new URL(tab.url).pathname === page.pathname);
  });
}

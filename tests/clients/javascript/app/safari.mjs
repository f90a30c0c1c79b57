// The service worker under Safari's rules: no tag replaces a notification, `close()` works only
// after 30 s, and a worker runs only while a push lasts, for at most 30 s.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { runInNewContext } from "node:vm";

const source = readFileSync("node_modules/zmqim/dist/worker.js", "utf8");

/** Deliver each notice at its second. Return the texts that are left after two minutes. */
async function screenAfter(notices) {
  const [screen, listeners, pushes] = [new Set(), {}, new Set()];
  let [now, timers] = [0, []];
  const registration = {
    getNotifications: async () => [...screen].reverse(),
    async showNotification(title, options) {
      const since = now;
      const shown = { title, ...options, close: () => now - since >= 30_000 && screen.delete(shown) };
      screen.add(shown);
    },
  };
  runInNewContext(source, {
    self: { registration, clients: { matchAll: async () => [] }, addEventListener: (name, take) => (listeners[name] = take) },
    setTimeout: (work, ms) => timers.push({ work, at: now + ms }),
    Date: { now: () => now },
    location: new URL("https://chat.test/worker.js?uid=bob"),
    navigator: { userAgent: "AppleWebKit/605.1.15 Safari/604.1" },
    URL,
    URLSearchParams,
  });
  for (; now < 120_000; now += 100) {
    const [since, notice] = [now, notices[now / 1000]];
    const waitUntil = (work) => pushes.add(since) && work.then(() => pushes.delete(since));
    if (notice) listeners.push({ data: { json: () => notice }, waitUntil });
    for (const { work, at } of timers) if (at <= now) work();
    timers = timers.filter(({ at }) => at > now && pushes.size);
    await new Promise(setImmediate);
    if (notice) assert.equal([...screen].at(-1).body, notice.body, "each push shows at once");
    assert.ok(now - Math.min(...pushes) < 30_000);
  }
  return [...screen].map(({ body }) => body);
}

const text = (id, sequence) => ({ channel_id: id, channel_type: 1, message_seq: sequence, body: `${id} ${sequence}` });
const recall = (id, sequence) => ({ ...text(id, sequence), body: "recalled", recalled: true });

assert.deepEqual(await screenAfter({ 1: text("ann", 1), 9: recall("ann", 1) }), ["recalled"]);
assert.deepEqual(await screenAfter({ 1: text("ann", 1), 3: text("ann", 2), 5: text("ann", 3) }), ["ann 3"]);
assert.deepEqual(await screenAfter({ 1: text("ann", 1), 5: { ...text("cy", 1), done: [text("ann", 1)] } }), ["cy 1"]);
// The push of this recall ends too early, so the next push closes the text.
assert.deepEqual(await screenAfter({ 1: text("ann", 1), 1.1: recall("ann", 1), 60: text("cy", 1) }), ["recalled", "cy 1"]);

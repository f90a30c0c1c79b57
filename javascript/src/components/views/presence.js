// Asks every few seconds who is online, while the tab is visible and connected. A tab that
// nobody uses asks less often. This makes calls only if the server pushes no presence.

/** @import { Context } from "../context.js" */

const POLL_MS = 5_000;
/** After this time without a key or a pointer, it is also the time between two questions. */
const IDLE_MS = 60_000;

/**
 * Keep `isOnline` of the conversations up to date.
 * @param {Context} ui
 */
export function watchPresence(ui) {
  let isAsking = false;
  let askedAt = 0;
  let usedAt = performance.now();
  async function ask() {
    if (isAsking || document.hidden || !ui.isReady) return;
    isAsking = true;
    askedAt = performance.now();
    await ui.chat.readPresence({ all: false }).catch(ui.tell);
    isAsking = false;
  }
  function poll() {
    const now = performance.now();
    if (now - usedAt < IDLE_MS || now - askedAt >= IDLE_MS) ask();
    ui.later(poll, POLL_MS);
  }
  ui.later(poll, POLL_MS);
  const noteUse = () => (usedAt = performance.now());
  for (const type of ["keydown", "pointerdown", "pointermove", "visibilitychange"]) {
    ui.listen(type === "keydown" ? ui.root : document, type, noteUse);
  }
  ui.on("message", noteUse); // The sender may have come online.
  ui.listen(document, "visibilitychange", ask);
  ui.on("state", ask);
  ui.chat.ready.then(ask, () => {});
}

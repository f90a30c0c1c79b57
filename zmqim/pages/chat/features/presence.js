// Asks every few seconds who is online, while the tab is visible and connected. A tab that
// nobody uses asks less often. This makes calls only if the server pushes no presence.

import { chat } from "../user_calls.js";

const POLL_MS = 5_000;
/** After this time without a key or a pointer, it is also the time between two questions. */
const IDLE_MS = 60_000;

/** Keep `isOnline` of the conversations up to date. */
export function watchPresence() {
  let isAsking = false;
  let askedAt = 0;
  let usedAt = performance.now();
  async function ask() {
    if (isAsking || document.hidden) return;
    isAsking = true;
    askedAt = performance.now();
    await chat.readPresence({ all: false }).finally(() => (isAsking = false));
  }
  setInterval(() => {
    const now = performance.now();
    if (now - usedAt < IDLE_MS || now - askedAt >= IDLE_MS) ask();
  }, POLL_MS);
  const noteUse = () => (usedAt = performance.now());
  for (const type of ["keydown", "pointerdown", "pointermove", "visibilitychange"]) {
    document.addEventListener(type, noteUse);
  }
  chat.on("message", noteUse); // The sender may have come online.
  document.addEventListener("visibilitychange", ask);
  chat.on("state", ask);
  ask();
}

// Gives each story a clock of its own, so that minutes can pass at once for its clients.
import { AsyncLocalStorage } from "node:async_hooks";

const clocks = new AsyncLocalStorage();
const [realNow, realSet, realClear] = [Date.now, setTimeout, clearTimeout];
/** Shorter timers are timeouts of calls, and keep their real time. */
const LONG_MS = 60_000;

Date.now = () => realNow() + (clocks.getStore()?.ahead ?? 0);
globalThis.setTimeout = (work, ms, ...rest) => {
  const timer = realSet(work, ms, ...rest);
  if (ms > LONG_MS && new Error().stack.split("\n")[2].includes("node_modules/zmqim")) {
    clocks.getStore().timers.set(timer, { work, due: Date.now() + ms });
  }
  return timer;
};
globalThis.clearTimeout = (timer) => (clocks.getStore()?.timers.delete(timer), realClear(timer));

export const withClock = (work) => clocks.run({ ahead: 0, timers: new Map() }, work);

export function pass(minutes) {
  const clock = clocks.getStore();
  clock.ahead += 60_000 * minutes;
  for (const [timer, { work, due }] of [...clock.timers]) {
    if (due > Date.now()) continue;
    clearTimeout(timer);
    work();
  }
}

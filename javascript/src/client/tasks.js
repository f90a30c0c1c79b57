// Helpers for work that takes time.

/** @param {number} ms */
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Return a pause that grows with the failures. It varies, so that clients do not return together.
 * @param {number} failures
 */
export const pauseAfter = (failures) =>
  Math.min(250 * 2 ** failures, 4_000) * (0.75 + Math.random() / 2);

/**
 * Return the result of `work`, or null if the result takes longer than `ms`.
 * @template T
 * @param {number} ms
 * @param {Promise<T> | T} work
 * @returns {Promise<T | null>}
 */
export function within(ms, work) {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => resolve(null), ms);
    Promise.resolve(work)
      .then(resolve, reject)
      .finally(() => clearTimeout(timer));
  });
}

/**
 * Return the result of `work`, or reject at the abort, also if `work` never ends.
 * @template T
 * @param {AbortSignal} signal
 * @param {Promise<T>} work
 * @returns {Promise<T>}
 */
export const untilAborted = (signal, work) =>
  new Promise((resolve, reject) => {
    signal.addEventListener("abort", reject);
    work.then(resolve, reject);
  });

/**
 * Return a function that runs `work`, one run at a time. All calls during a run share the next run.
 * So a caller's run always begins after the call, and an old answer never follows a newer one.
 * @param {() => Promise<unknown>} work
 * @returns {() => Promise<void>}
 */
export function inTurns(work) {
  let last = Promise.resolve();
  let isWaiting = false;
  async function run() {
    isWaiting = false;
    await work();
  }
  return () => {
    if (!isWaiting) last = last.then(run, run);
    isWaiting = true;
    return last;
  };
}

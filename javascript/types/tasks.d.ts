/**
 * Return the result of `work`, or null if the result takes longer than `ms`.
 * @template T
 * @param {number} ms
 * @param {Promise<T> | T} work
 * @returns {Promise<T | null>}
 */
export function within<T>(ms: number, work: Promise<T> | T): Promise<T | null>;
/**
 * Return a function that runs `work`, one run at a time. All calls during a run share the next run.
 * So a caller's run always begins after the call, and an old answer never follows a newer one.
 * @param {() => Promise<unknown>} work
 * @returns {() => Promise<void>}
 */
export function inTurns(work: () => Promise<unknown>): () => Promise<void>;
export function sleep(ms: number): Promise<any>;
export function pauseAfter(failures: number): number;
export function untilAborted<T>(signal: AbortSignal, work: Promise<T>): Promise<T>;

/**
 * Return the function that releases the lock, or null if another client has the lock.
 * @param {string} name
 * @returns {Promise<(() => void) | null>}
 */
export function tryLock(name: string): Promise<(() => void) | null>;
export function areLocksShared(): boolean;

// Locks that end with their tab, also if the tab crashes.

/** @type {Set<string>} Without Web Locks, a lock holds among the clients of this program. */
const held = new Set();

/** A page without HTTPS has no Web Locks, so its locks do not reach its other tabs. */
export const areLocksShared = () => !globalThis.document || Boolean(navigator.locks);

/**
 * Return the function that releases the lock, or null if another client has the lock.
 * @param {string} name
 * @returns {Promise<(() => void) | null>}
 */
export function tryLock(name) {
  return new Promise((resolve) => {
    function lockHere() {
      resolve(held.has(name) ? null : () => held.delete(name));
      held.add(name);
    }
    const locks = globalThis.navigator?.locks;
    if (!locks) return lockHere();
    const hold = (/** @type {Lock | null} */ lock) =>
      lock ? new Promise((release) => resolve(() => release(null))) : resolve(null);
    locks.request(`zmqim ${name}`, { ifAvailable: true }, hold).catch(lockHere);
  });
}

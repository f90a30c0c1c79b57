/**
 * The database opens at the first use. Several tabs can share it.
 * @param {string} name The name of the database.
 * @returns {import("./user_store.js").Store}
 */
export function indexedDbStore(name?: string): import("./user_store.js").Store;

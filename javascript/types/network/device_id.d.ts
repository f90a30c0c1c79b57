/**
 * Return the store that outlives the app: `localStorage` in a browser that allows it.
 * @param {import("./outbox.js").ItemStore} [storage]
 */
export function lastingStore(storage?: import("./outbox.js").ItemStore): import("./outbox.js").ItemStore | undefined;
/**
 * Return "" if nothing can keep the id.
 * @param {import("./outbox.js").ItemStore} [storage] Outside a browser, it keeps the id.
 */
export function readDeviceId(storage?: import("./outbox.js").ItemStore): Promise<string>;

/**
 * Return "" if nothing can keep the id.
 * @param {import("./outbox.js").Store} [storage] Outside a browser, it keeps the id.
 */
export function readDeviceId(storage?: import("./outbox.js").Store): Promise<string>;

// The entry point zmqim/offline: a copy with which the client starts without a network.

export { offlineCopy } from "./offline/copy.js";
export { indexedDbStore } from "./offline/indexed_db.js";
export { clearCopy } from "./offline/user_store.js";

/** @typedef {import("./offline/records.js").Bounds} Bounds */
/** @typedef {import("./offline/user_store.js").Store} Store */

export { offlineCopy } from "./offline/copy.js";
export { indexedDbStore } from "./offline/indexed_db.js";
export { clearCopy } from "./offline/user_store.js";
export type Bounds = import("./offline/records.js").Bounds;
export type Store = import("./offline/user_store.js").Store;

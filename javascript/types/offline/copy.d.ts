/**
 * Return the value for the option `offline`.
 * @param {Store} store
 * @param {Partial<Bounds & Keeping>} [options]
 * @returns {import("../session.js").Offline}
 */
export function offlineCopy(store: Store, { conversationsMax, messagesMax, membersMax, bytesMax, fileBytesMax, keepUnsent, }?: Partial<Bounds & Keeping>): import("../session.js").Offline;
export type Json = import("../message.js").Json;
export type Session = import("../session.js").Session;
export type Room = import("../state/room.js").Room;
export type Bounds = import("./records.js").Bounds;
export type Store = import("./user_store.js").Store;
export type Keeping = {
    /**
     * The size of all files that wait. Further ones wait in memory.
     */
    fileBytesMax: number;
    /**
     * Unsent messages outlive a refused or empty token.
     */
    keepUnsent: boolean;
};

export class Failures {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("./user_store.js").UserStore} store
     * @param {(work: Promise<unknown>) => Promise<unknown>} report Tells the app of a store's error.
     */
    constructor(session: import("../session.js").Session, store: import("./user_store.js").UserStore, report: (work: Promise<unknown>) => Promise<unknown>);
    /**
     * Store a message that has left the outbox, if it has failed out of sight.
     * @param {Entry} entry
     * @param {Json} row
     */
    keep(entry: Entry, row: Json): void;
    #private;
}
export type Json = import("../message.js").Json;
export type Entry = import("../network/outbox.js").Entry;

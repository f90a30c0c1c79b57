export class Unsent {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("./user_store.js").UserStore} store
     * @param {number} fileBytesMax
     * @param {(work: Promise<unknown>) => Promise<unknown>} report Tells the app of a failure.
     */
    constructor(session: import("../session.js").Session, store: import("./user_store.js").UserStore, fileBytesMax: number, report: (work: Promise<unknown>) => Promise<unknown>);
    /** Follow a change of the connection. */
    takeState(): void;
    /** Wait until the store has this client's messages, and the outbox has those of other tabs. */
    look(): Promise<unknown>;
    /** Store the changes of this client's outbox. */
    keep(): void;
    /** @param {Entry["message"]} message Put an offered file into the outbox again, to cancel it. */
    takeBack({ number }: Entry["message"]): void;
    #private;
}
export type Json = import("../message.js").Json;
export type Entry = import("../network/outbox.js").Entry;

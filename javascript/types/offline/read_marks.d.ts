export function isMarkKey(key: string): boolean;
export class ReadMarks {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("./user_store.js").UserStore} store
     */
    constructor(session: import("../session.js").Session, store: import("./user_store.js").UserStore);
    /** @param {string[]} keys All keys of the store. */
    restore(keys: string[]): void;
    /** Store the marks that wait. */
    keep: () => Promise<void>;
    #private;
}

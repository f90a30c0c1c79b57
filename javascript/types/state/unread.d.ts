export class Unread {
    get count(): number;
    /** True if a mark lies among messages of which only some count. `count` may then be too high. */
    get isUnsure(): boolean;
    get isMentioned(): boolean;
    /** No message before this sequence is unread. 0 if all are read. */
    get first(): number;
    /** @param {import("../message.js").Json} row A row of the overview. */
    takeRow(row: import("../message.js").Json): void;
    /**
     * @param {number} sequence
     * @param {boolean} isMention
     */
    add(sequence: number, isMention: boolean): void;
    /**
     * Note a recall. Return false if only the server can tell the new count.
     * @param {number} sequence
     */
    remove(sequence: number): boolean;
    /** @param {number} sequence */
    has(sequence: number): boolean;
    /** @param {number} sequence */
    readUpTo(sequence: number): void;
    #private;
}

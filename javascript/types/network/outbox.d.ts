/** @typedef {import("../message.js").Message} Message */
/** @typedef {import("../state/room.js").Room} Room */
/**
 * A store of texts, such as `sessionStorage` or AsyncStorage. Each method may return a promise.
 * @typedef {object} ItemStore
 * @property {(key: string) => string | null | undefined | Promise<string | null | undefined>} getItem
 * @property {(key: string, value: string) => unknown} setItem
 */
/**
 * @typedef {object} Entry
 * @property {Room} room
 * @property {Message} message
 * @property {string} [quoted] The number of an unsent message that this message answers.
 * @property {number} [life] The `life` of the conversation for which the user has written the message.
 * @property {import("../files/uploads.js").Job | null} [job] The message waits for its file.
 */
/** The client goes on without a store that takes longer. */
export const STORE_MS_MAX: 5000;
export class Outbox {
    /**
     * @param {import("../session.js").Session} session
     * @param {ItemStore} [storage]
     */
    constructor(session: import("../session.js").Session, storage?: ItemStore);
    /** @type {Entry[]} */
    waiting: Entry[];
    /** Take the messages from before a reload, and those of other tabs. The uid must be known. */
    restore(): Promise<unknown>;
    /** Follow a change of the connection. */
    takeState(): void;
    /** Drop the entries that wait, or some of them. */
    cancel(entries?: Entry[]): void;
    /** @param {Message} message A failed message. Its unfinished upload leaves the quota. */
    release(message: Message): void;
    /** @param {Entry} entry Its message goes out now, or as soon as there is a connection. */
    add(entry: Entry): void;
    /**
     * @param {Room} room
     * @param {Message} message A failed message.
     */
    retry(room: Room, message: Message): void;
    /**
     * @param {Entry} entry
     * @param {ChatError} problem
     */
    fail(entry: Entry, problem: ChatError): void;
    /** @param {boolean} hasJob Return the first entry that waits for its file, or that does not. */
    next(hasJob: boolean): Promise<Entry | undefined>;
    /** Store `waiting` after a change, and go on with it. */
    changed(): void;
    #private;
}
export type Message = import("../message.js").Message;
export type Room = import("../state/room.js").Room;
/**
 * A store of texts, such as `sessionStorage` or AsyncStorage. Each method may return a promise.
 */
export type ItemStore = {
    getItem: (key: string) => string | null | undefined | Promise<string | null | undefined>;
    setItem: (key: string, value: string) => unknown;
};
export type Entry = {
    room: Room;
    message: Message;
    /**
     * The number of an unsent message that this message answers.
     */
    quoted?: string | undefined;
    /**
     * The `life` of the conversation for which the user has written the message.
     */
    life?: number | undefined;
    /**
     * The message waits for its file.
     */
    job?: import("../files/uploads.js").Job | null | undefined;
};
import { ChatError } from "../errors.js";

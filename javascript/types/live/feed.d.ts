export class Feed {
    /** @type {Message[]} In the order of their sequences. A deleted one keeps its place. */
    newest: Message[];
    /** @type {Message[] | null} The messages at the start of the pause. */
    held: Message[] | null;
    /** @type {Message[]} */
    pins: Message[];
    /** The number of messages since the start of the pause. */
    missed: number;
    get shown(): import("../message.js").Message[];
    /** True if the history has nothing before `shown`. */
    get hasAll(): boolean;
    /**
     * @param {Message[]} page The messages before `shown`.
     * @param {boolean} hasMore
     */
    putOlder(page: Message[], hasMore: boolean): void;
    /** Drop the messages from the history, so that the reader can page through a gap again. */
    dropOlder(onlyWithGap?: boolean): void;
    /** @param {number} end The last sequence to hold. If none is left up to it, hold the newest. */
    hold(end: number): void;
    resume(): void;
    /**
     * A message that stays keeps its object, and a pause keeps its end. Older messages go, because
     * nothing tells whether they were deleted meanwhile.
     * @param {Message[]} messages
     * @param {number[]} leftOut The sequences of the messages that did not fit into the entry.
     */
    replace(messages: Message[], leftOut: number[]): void;
    /** @param {number} count So many messages are missing before the next pushed one. */
    skip(count: number): void;
    /** @param {Message} message A pushed message. */
    push(message: Message): void;
    /** @param {Message} message Return the message, or the earlier object of its sequence. */
    put(message: Message): import("../message.js").Message;
    /** @param {Message} edited */
    edit(edited: Message): void;
    /** @param {number[]} sequences */
    delete(sequences: number[]): void;
    /**
     * Return the number of skipped messages before each shown message that has some.
     * @param {(message: Message) => boolean} shows
     */
    skipsBefore(shows: (message: Message) => boolean): Map<import("../message.js").Message, number>;
    /**
     * Return the next time at which a message expires, or Infinity.
     * @param {number} now
     */
    expiryAfter(now: number): number;
    #private;
}
export type Message = import("../message.js").Message;

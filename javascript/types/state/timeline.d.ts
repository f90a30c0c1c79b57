/** @typedef {import("../message.js").Message} Message */
/** @typedef {{first: number, last: number, hasOlder: boolean}} Excerpt An old part of the history. */
export class Timeline {
    /**
     * @param {(message: Message) => void} watch Gets each message that is added or updated.
     * @param {() => number | undefined} newest Returns the last sequence before any page is loaded.
     */
    constructor(watch: (message: Message) => void, newest: () => number | undefined);
    /** @type {Message[]} The newest messages. */
    messages: Message[];
    hasOlder: boolean;
    /** `messages` lacks only replies in threads up to this sequence. 0 for a flat history. */
    coveredTo: number;
    get firstSequence(): number;
    get lastSequence(): number;
    /** All messages, in no order. */
    get known(): import("../message.js").Message[];
    /** @param {Excerpt} [excerpt] Return its messages, or else the newest ones. */
    shown(excerpt?: Excerpt): import("../message.js").Message[];
    /** @param {(message: Message) => boolean} test */
    notedWith(test: (message: Message) => boolean): import("../message.js").Message[];
    /** @param {number} sequence */
    find(sequence: number, among?: import("../message.js").Message[]): import("../message.js").Message | undefined;
    /** @param {Partial<Message>} wanted Return the message with this number and sender. */
    withNumber({ number, sender }: Partial<Message>): import("../message.js").Message | undefined;
    /**
     * Take the state of a message without adding it to `messages`, where it could leave a gap.
     * @param {Message} given
     */
    note(given: Message): void;
    /**
     * Add a message, or update the message if it is here already. Return the kept object.
     * @param {Message} given
     */
    put(given: Message): import("../message.js").Message;
    /**
     * Put different messages, and return the kept objects. This passes over `messages` only a few
     * times, however long the page is.
     * @param {Message[]} page
     */
    putAll(page: Message[]): import("../message.js").Message[];
    /**
     * @param {Message} message
     * @param {import("../errors.js").ChatError} problem
     */
    fail(message: Message, problem: import("../errors.js").ChatError): void;
    /** @param {(message: Message) => boolean} test */
    remove(test: (message: Message) => boolean): void;
    /** @param {(message: Message) => boolean} test Also remove such pinned and quoted messages. */
    forget(test: (message: Message) => boolean): void;
    /** Distrust the stored messages up to a sequence. The next `putNewest` replaces them. */
    restart(last?: number): void;
    /**
     * Take the newest page of the history. Forget older messages if a gap lies before the page.
     * @param {Message[]} page
     * @param {boolean} hasOlder
     */
    putNewest(page: Message[], hasOlder: boolean, coveredTo?: number): void;
    /**
     * Add a page that ends at `last` to an excerpt, or to a new one. Return the excerpt, or nothing
     * if it has reached `messages` and so has ended.
     * @param {Message[]} page
     * @param {number} last
     * @param {boolean} hasOlder
     * @param {Excerpt} [excerpt]
     */
    putExcerpt(page: Message[], last: number, hasOlder: boolean, excerpt?: Excerpt): Excerpt | undefined;
    /**
     * Forget all but the newest stored messages.
     * @param {number} count
     */
    trim(count: number): void;
    #private;
}
export type Message = import("../message.js").Message;
/**
 * An old part of the history.
 */
export type Excerpt = {
    first: number;
    last: number;
    hasOlder: boolean;
};

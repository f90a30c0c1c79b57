export class Unsent {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("./watch.js").Watch} watch
     */
    constructor(session: import("../session.js").Session, watch: import("./watch.js").Watch);
    /** @type {Message[]} */
    messages: Message[];
    /** @param {Message} message */
    add(message: Message): void;
    /** @param {Message} message */
    remove(message: Message): void;
    /** @param {Message} stored Return the message, or the unsent object that has become it. */
    settle(stored: Message): import("../message.js").Message;
    /** @param {ChatError} problem */
    failAll(problem: ChatError): void;
    flush: () => Promise<void>;
    #private;
}
export type Message = import("../message.js").Message;
import { ChatError } from "../errors.js";

/**
 * Count one more user of `thing`, and return the function that ends this use. The thing closes
 * after its last use, unless a new use begins within the same task.
 * @param {{close(): void}} thing
 */
export function retain(thing: {
    close(): void;
}): () => void;
/** The chat of one provider, as a store for `useSyncExternalStore`. */
export class Holder {
    /** @param {Source} source */
    constructor(source: Source);
    /** @type {Chat | null} */
    chat: Chat | null;
    /** True once `chat.ready` has resolved. */
    isReady: boolean;
    /** Rises with each change. A snapshot is valid for one version. */
    version: number;
    source: Source;
    /** @param {() => void} listener */
    subscribe: (listener: () => void) => () => undefined;
    /** Return the chat. */
    start(): Chat;
    close(): void;
    #private;
}
export type Source = import("../chat.js").Options | {
    chat: Chat;
};
import { Chat } from "../chat.js";

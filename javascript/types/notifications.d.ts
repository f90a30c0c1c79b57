export class Notifications {
    /**
     * Create this at each start of the page. It renews a subscription, and asks the user nothing.
     * @param {import("./chat.js").Chat} chat
     * @param {Options} [options]
     */
    constructor(chat: import("./chat.js").Chat, options?: Options);
    /** Resolves when `state` is known. */
    ready: Promise<void>;
    /** @returns {"unsupported" | "unavailable" | "denied" | "off" | "on"} */
    get state(): "unsupported" | "unavailable" | "denied" | "off" | "on";
    /** Ask for the permission, and register this browser. Call this during a click. */
    subscribe(): Promise<void>;
    /** End the user's notifications in this browser. */
    unsubscribe(): Promise<void>;
    #private;
}
export type Conversation = import("./conversation.js").Conversation;
export type Options = {
    /**
     * The user has clicked
     * the notification of a message.
     */
    open?: ((conversation: Conversation, sequence: number) => void) | undefined;
    /**
     * The address of worker.js in the page's own origin.
     */
    worker?: string | URL | undefined;
    /**
     * A click opens this address if no tab is open. By default this page.
     */
    page?: string | undefined;
    /**
     * The address of the notifications' picture.
     */
    icon?: string | undefined;
};

/**
 * Log in, and set the SDK's uid, token, address and providers. Then call the SDK's `connect`.
 * @param {Sdk} wk
 * @param {import("./network/api.js").Login} login
 * @returns {Promise<Me>}
 */
export function installProviders(wk: Sdk, login: import("./network/api.js").Login): Promise<Me>;
export type Json = import("./message.js").Json;
/**
 * The SDK's exports.
 */
export type Sdk = Record<"WKSDK" | "Channel" | "ChannelInfo" | "Conversation" | "Message" | "Setting" | "Subscriber" | "MessageTask" | "MessageStatus" | "TaskStatus", any>;
export type Me = {
    /**
     * Makes other calls.
     */
    call: (path: string, body: object | null) => Promise<any>;
    /**
     * Returns a safe address for a payload's url, or null.
     */
    fileAddress: Addresses["read"];
};
import { Addresses } from "./files/addresses.js";

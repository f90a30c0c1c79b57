export function lost(): ChatError;
export class Connection {
    /**
     * @param {import("./api.js").Api} api
     * @param {new (address: string) => any} Socket
     * @param {Owner} owner
     */
    constructor(api: import("./api.js").Api, Socket: new (address: string) => any, owner: Owner);
    /** @type {State} */
    state: State;
    /** @type {ChatError | null} */
    problem: ChatError | null;
    /** @type {{cursor?: string, heard?: number}} With this, the next socket resumes the last one. */
    place: {
        cursor?: string;
        heard?: number;
    };
    /** @type {import("../live/watches.js").Watches | undefined} Set by the first `chat.watch`. */
    watches: import("../live/watches.js").Watches | undefined;
    /** Each client is a device of its own. A second session of one device would end the first. */
    device: string;
    /** The server's time. */
    get now(): number;
    /** True while the socket has not reached the server. */
    get isOpening(): boolean;
    connect(): Promise<void>;
    /** Skip the pause before the next attempt. */
    hurry(): void;
    /** Close the socket, and open none until `connect`. */
    sleep(): void;
    /**
     * Send a request. After a temporary error, the server may have carried it out.
     * @param {string} method
     * @param {object} [params]
     * @returns {Promise<Json>}
     */
    request(method: string, params?: object): Promise<Json>;
    /**
     * Ask for events. Return the wishes that this gateway grants: it leaves out those it does not know.
     * @param {object} wishes
     * @returns {Promise<Record<string, boolean | undefined>>}
     */
    enable(wishes: object): Promise<Record<string, boolean | undefined>>;
    /**
     * Send an event. If the server answers, it does so with an event.
     * @param {string} type
     * @param {object} data
     */
    signal(type: string, data: object): void;
    /** Give up this socket, and connect again after a pause. */
    lose(problem?: ChatError, isGatewayAway?: boolean): void;
    /** @param {ChatError | null} problem */
    end(problem: ChatError | null): void;
    #private;
}
export type Json = import("../message.js").Json;
/**
 * The state of a connection. After "lost", the client reconnects by itself. After "ended", it does
 * not. It is "asleep" while `lifecycle` says that the app is in the background.
 */
export type State = "connecting" | "online" | "lost" | "asleep" | "ended";
/**
 * The JSON of a request and its response, or of a notification, whose `sent` is null.
 */
export type Frame = {
    method: string;
    sent: string | null;
    received: string;
};
export type Owner = {
    /**
     * Returns the lasting start of the device id.
     */
    deviceId: () => Promise<string>;
    /**
     * Returns the events that a first socket asks for.
     */
    wishes: () => object;
    /**
     * The state or the problem has changed.
     */
    changed: () => void;
    notified: (method: string, params: Json) => void;
    traced: (frame: Frame) => void;
};
import { ChatError } from "../errors.js";

export class Watch {
    /**
     * @param {import("../session.js").Session} session
     * @param {string} id
     * @param {() => void} forget Called when no more frames of this room come.
     */
    constructor(session: import("../session.js").Session, id: string, forget: () => void);
    /** @type {WatchState} */
    state: WatchState;
    feed: Feed;
    viewers: number;
    /** @type {string[]} */
    hosts: string[];
    settings: {
        name: string;
        slow_mode_seconds: number;
        send_ban: number;
    };
    /** @type {{host?: boolean, can_write?: boolean, muted_until?: number}} */
    you: {
        host?: boolean;
        can_write?: boolean;
        muted_until?: number;
    };
    /** @type {Map<string, {name: string, avatar: string}>} */
    people: Map<string, {
        name: string;
        avatar: string;
    }>;
    /** The time of the user's last stored message, by this device's clock. */
    wroteAt: number;
    /** @type {Set<(counts: Record<string, number>) => void>} */
    reactionListeners: Set<(counts: Record<string, number>) => void>;
    channel: {
        type: number;
        id: string;
    };
    /** @type {Unsent} */
    unsent: Unsent;
    /** @type {History} */
    history: History;
    /** @type {LiveRoom} */
    room: LiveRoom;
    use(): void;
    release(): Promise<void>;
    /** Follow a change of the connection. The messages stay while the socket is away. */
    takeState(): void;
    /** @param {Json} params Return true if the push is a message of this watch. */
    takePush(params: Json): boolean;
    /** @param {Message} message The server has stored this message of the user. */
    takeOwn(message: Message): void;
    /**
     * @param {string} type
     * @param {Json} data
     */
    takeEvent(type: string, data: Json): void;
    #private;
}
export type Json = import("../message.js").Json;
export type Message = import("../message.js").Message;
/**
 * The state of a `LiveRoom`. After "closed" and "banned", the client retries by itself. It finds a
 * reopened room within 30 s. A host can still read a closed room.
 */
export type WatchState = "entering" | "watching" | "closed" | "banned" | "ended";
import { Feed } from "./feed.js";
import { Unsent } from "./unsent.js";
import { History } from "./history.js";
import { LiveRoom } from "./live_room.js";

export class Session {
    /** @param {import("./chat.js").Options} options */
    constructor(options: import("./chat.js").Options);
    revision: number;
    hasThreads: boolean;
    /** @type {Record<string, boolean | undefined>} The WISHES that the last gateway has granted. */
    granted: Record<string, boolean | undefined>;
    /** @type {Set<{name: keyof Events, listener: (value: any) => void}>} */
    listeners: Set<{
        name: keyof Events;
        listener: (value: any) => void;
    }>;
    /** @type {People} */
    people: People;
    /** @type {Expiry} */
    expiry: Expiry;
    /** @type {Presence} */
    presence: Presence;
    /** @type {Uploads} */
    uploads: Uploads;
    /** @type {Rooms} */
    rooms: Rooms;
    systemName: string;
    wishes: {
        details: boolean;
        enabled: boolean;
        receipts: boolean;
        presence: boolean;
        marks: boolean;
        track: boolean;
    };
    api: Api;
    logouts: Logouts;
    /** @type {Copy | undefined} */
    copy: Copy | undefined;
    deviceId: Promise<string>;
    addresses: Addresses;
    /** @type {Outbox} */
    outbox: Outbox;
    /** @type {Connection} */
    connection: Connection;
    /** Connect, and wait for the conversations: those of the copy, or else those of the server. */
    connect(): Promise<void>;
    drawn: Promise<any> | undefined;
    /**
     * Call each listener apart from the client's work, so that its error breaks nothing here.
     * @template {keyof Events} Name
     * @param {Name} name
     * @param {Events[Name]} value
     */
    emit<Name extends keyof Events>(name: Name, value: Events[Name]): void;
    /** Tell the app soon that something has changed. */
    changed(): void;
    /** @param {Promise<unknown>} work Work for which nobody waits. */
    start(work: Promise<unknown>): void;
    /** Send the read marks that still wait. The socket is about to close. */
    flushMarks(): void;
    /** Give up the cursor, because a read of rows has failed for good. */
    distrust(): void;
    #private;
}
export type Events = import("./chat.js").Events;
export type Json = import("./message.js").Json;
/**
 * A function that tells the client when the app is in the background. It calls `sleep` when the app
 * leaves the screen. It calls `wake` when the app is back, and when it gets a network in the
 * foreground. It returns a function that stops these calls.
 *
 * An open socket acknowledges messages, so the server would send no push notification. So on
 * `sleep`, the client closes its socket at once, and `markRead` does nothing. Uploads and unsent
 * messages stay. On `wake`, the client connects and catches up. Within five minutes, it first tries
 * its last gateway for 1.5 s.
 */
export type Lifecycle = (client: {
    sleep: () => void;
    wake: () => void;
}) => () => void;
export type Copy = {
    /**
     * Resolves within a few seconds, also if the store fails.
     */
    loaded: Promise<void>;
    /**
     * True while the list is that of the store.
     */
    isShown: boolean;
    /**
     * False while the store keeps nothing new.
     */
    isWorking: boolean;
    /**
     * The store of the outbox.
     */
    unsent: import("./offline/unsent.js").Unsent;
    clear: () => Promise<void>;
};
/**
 * The result of `offlineCopy`. Only the client calls it.
 */
export type Offline = (session: Session) => Copy;
export type Room = import("./state/room.js").Room;
/**
 * The type of `threads`. Only the client calls it.
 */
export type NewRoom = (session: Session, channel: import("./message.js").Channel) => Room;
import { People } from "./state/people.js";
import { Expiry } from "./state/expiry.js";
import { Presence } from "./presence.js";
import { Uploads } from "./files/uploads.js";
import { Rooms } from "./state/rooms.js";
import { Api } from "./network/api.js";
import { Logouts } from "./network/logouts.js";
import { Addresses } from "./files/addresses.js";
import { Outbox } from "./network/outbox.js";
import { Connection } from "./network/connection.js";

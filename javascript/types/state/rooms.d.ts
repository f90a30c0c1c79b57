export class Rooms {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("../session.js").NewRoom} [newRoom]
     */
    constructor(session: import("../session.js").Session, newRoom?: import("../session.js").NewRoom);
    /** How often the server has sent the whole list, or all changes of it. */
    listCount: number;
    get all(): Room[];
    /** Pinned conversations stand first, then the newest. */
    get listed(): Room[];
    /** @param {import("../message.js").Channel} channel */
    at({ type, id }: import("../message.js").Channel): Room;
    /** @param {string} uid Return the listed chat with this user. */
    withPerson(uid: string): Room | null;
    /** @param {import("../message.js").Json} stale The conversations that the server says to read. */
    takeStale({ channels, rows }: import("../message.js").Json): Promise<void>;
    readAll(): Promise<void>;
    /** @param {Room} room */
    read(room: Room): Promise<void>;
    /**
     * Read a row after a short pause, in which further wishes join the call.
     * @param {Room} room
     */
    readSoon(room: Room): void;
    #private;
}
import { Room } from "./room.js";

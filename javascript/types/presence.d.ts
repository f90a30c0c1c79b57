export class Presence {
    /** @param {import("./session.js").Session} session */
    constructor(session: import("./session.js").Session);
    /**
     * Return what is known of a conversation now. A change follows when more is known.
     * @param {Room} room
     */
    of(room: Room): {
        uids: string[];
        lastSeen: number;
    };
    /** @param {boolean} wantsAll True adds the people whom the app has not looked at. */
    read(wantsAll: boolean): Promise<void>;
    #private;
}
export type Channel = import("./message.js").Channel;
export type Json = import("./message.js").Json;
export type Room = import("./state/room.js").Room;

/**
 * Return the room with this id, and count one more use of it.
 * @param {Session} session
 * @param {string} id
 */
export function watch(session: Session, id: string): import("./live_room.js").LiveRoom;
export class Watches {
    /** @param {Session} session */
    constructor(session: Session);
    /** @param {string} id */
    use(id: string): import("./live_room.js").LiveRoom;
    /** True while a message waits for the server. */
    get isSending(): boolean;
    /** Return a random pause before the next connection. The whole crowd may have lost its gateway. */
    returnMs(): number;
    /**
     * Return true if a frame belongs to a live room.
     * @param {string | undefined} method
     * @param {Json} params
     */
    take(method: string | undefined, params: Json): boolean;
    #private;
}
export type Json = import("../message.js").Json;
export type Session = import("../session.js").Session;

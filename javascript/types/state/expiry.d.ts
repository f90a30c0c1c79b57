export class Expiry {
    /** @param {import("../session.js").Session} session */
    constructor(session: import("../session.js").Session);
    /** @param {Message | null} message A message that the client shows. */
    watch(message: Message | null): void;
    /**
     * Read a row again when a counted message expires. Only the server knows if it still counts.
     * @param {import("./room.js").Room} room
     * @param {number} [time]
     */
    recount(room: import("./room.js").Room, time?: number): void;
    /** Remove the expired messages, and wait for the next one. */
    sweep(): void;
    #private;
}
export type Message = import("../message.js").Message;

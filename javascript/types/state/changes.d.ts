export class Changes {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("./room.js").Room} room
     */
    constructor(session: import("../session.js").Session, room: import("./room.js").Room);
    /** True until the next row of the overview. After a restore, the numbers can be lower. */
    isUnsure: boolean;
    /** All changes up to this number are applied, or requested from the feed. */
    last: number;
    /** @param {Json} event */
    takeEvent(event: Json): void;
    /** @param {number} number The counter in a row of the overview. */
    takeCounter(number: number): void;
    /**
     * Return true as soon as the events have brought a change, or null if they are late.
     * @param {number} number
     * @returns {Promise<true | null>}
     */
    reach(number: number): Promise<true | null>;
    #private;
}
export type Json = import("../message.js").Json;

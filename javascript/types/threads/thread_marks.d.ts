export class ThreadMarks {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("./threaded_room.js").ThreadedRoom} room
     */
    constructor(session: import("../session.js").Session, room: import("./threaded_room.js").ThreadedRoom);
    /** @type {Map<number, Mark>} The marks that the badges do not have yet, by their roots. */
    due: Map<number, Mark>;
    /** @param {number} root */
    seenTo(root: number): number;
    /** @param {Mark} mark */
    add(mark: Mark): void;
    /** Send the marks that wait. */
    repeat(): void;
    forget(): void;
    #private;
}
export type Mark = {
    /**
     * The root, or 0 for all threads.
     */
    thread: number;
    /**
     * The server gets this mark.
     */
    sequence: number;
    /**
     * The client knows of no further reply up to this sequence.
     */
    seenTo: number;
};

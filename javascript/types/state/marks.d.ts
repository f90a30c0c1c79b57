export class Marks {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("./room.js").Room} room
     */
    constructor(session: import("../session.js").Session, room: import("./room.js").Room);
    /** The last sequence that the app has marked. */
    sequence: number;
    /** True until the server has answered the last mark. */
    isDue: boolean;
    /** Store `sequence`. */
    tell(): Promise<void>;
    /** Store a mark from before the end of the chat. The list must first rule out a restore. */
    repeat(): void;
    /** Send a mark that the server may lack, because the client cannot wait for an answer. */
    flush(): void;
    /** @param {import("../message.js").Json} answer */
    takeAnswer(answer: import("../message.js").Json): void;
    /** Note that the socket is gone, and its answer with it. */
    takeLoss(): void;
    #private;
}

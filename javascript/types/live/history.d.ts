export class History {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("./watch.js").Watch} watch
     */
    constructor(session: import("../session.js").Session, watch: import("./watch.js").Watch);
    /** @type {boolean | undefined} Undefined until the server has said whether the user is a host. */
    isHost: boolean | undefined;
    get hasOlder(): boolean;
    /** Calls during the read share its page. */
    loadOlder(): Promise<void>;
    /** Read a closed room, or its changes. Only a host can. */
    readClosed: () => Promise<void>;
    #private;
}
export type Json = import("../message.js").Json;

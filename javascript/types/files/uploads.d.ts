export function fileFieldsIn(payload: Payload): string[];
export class Uploads {
    /** @param {import("../session.js").Session} session */
    constructor(session: import("../session.js").Session);
    /** Follow a change of the connection or of the outbox. */
    check(): void;
    #private;
}
export type Payload = import("../message.js").Payload;
export type Entry = import("../network/outbox.js").Entry;
export type Source = import("../network/transfer.js").Source;
/**
 * What must happen before a message can go out.
 */
export type Job = {
    /**
     * The file to upload. Without it, the server copies the payload's files.
     */
    file?: import("../network/transfer.js").Source | undefined;
    /**
     * The fields of the payload that the app has set itself.
     */
    given?: string[] | undefined;
    /**
     * See `Transfer`. The offline copy keeps them.
     */
    places?: Record<string, string> | undefined;
    /**
     * True if the job outlives a restart.
     */
    isKept?: boolean | undefined;
};

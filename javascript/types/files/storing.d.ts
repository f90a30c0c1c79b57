/**
 * Upload or copy the files of a message. Return the fields of its payload.
 * @param {Session} session
 * @param {Entry} entry
 * @param {AbortSignal} signal
 */
export function store(session: Session, entry: Entry, signal: AbortSignal): Promise<import("../message.js").Payload>;
/**
 * Make one attempt to upload a file.
 * @param {import("../network/api.js").Api} api
 * @param {string} path
 * @param {Record<string, any>} query
 * @param {Transfer} transfer
 * @param {string} accessToken
 * @param {import("../network/api.js").Login["upload"]} ownUpload The app's option `upload`.
 */
export function post({ files, base }: import("../network/api.js").Api, path: string, query: Record<string, any>, transfer: Transfer, accessToken: string, ownUpload: import("../network/api.js").Login["upload"]): Promise<any>;
/**
 * Throw if the server has removed a file whose message has waited long.
 * @param {import("../network/api.js").Api} api
 * @param {string} id
 */
export function checkFile(api: import("../network/api.js").Api, id: string): Promise<void>;
export type Payload = import("../message.js").Payload;
export type Entry = import("../network/outbox.js").Entry;
export type Source = import("../network/transfer.js").Source;
export type Transfer = import("../network/transfer.js").Transfer;
export type Session = import("../session.js").Session;

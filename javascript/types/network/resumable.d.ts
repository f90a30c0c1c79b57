/**
 * Return the stored file, or null if the server or the phone cannot resume this upload.
 * @param {string} target The address of /file/upload with its query.
 * @param {Record<string, string>} login The header that has the token.
 * @param {Transfer} transfer
 */
export function resume(target: string, login: Record<string, string>, transfer: Transfer): Promise<import("../message.js").Json | null>;
/**
 * End the uploads of a discarded message.
 * @param {Record<string, string>} places
 * @param {string} accessToken
 */
export function release(places: Record<string, string>, accessToken: string): Promise<void>;
export type Transfer = import("./transfer.js").Transfer;
export type Json = import("../message.js").Json;
export type Bytes = Pick<Blob, "size" | "type" | "slice">;

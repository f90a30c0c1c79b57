/**
 * Return the JSON in a base64 payload, or an object without a type if there is no JSON in it.
 * @param {string} payload
 */
export function decoded(payload: string): any;
export function encoded(payload: object): string;
export function bytesOf(payload: string): Uint8Array<ArrayBuffer>;

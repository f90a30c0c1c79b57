/** @typedef {import("./addresses.js").Addresses} Addresses */
/** @typedef {import("./addresses.js").Variant} Variant */
/**
 * Wait for the address of a file.
 * @param {Addresses} addresses
 * @param {string} url
 * @param {Variant} [variant]
 */
export function readAddress(addresses: Addresses, url: string, variant?: Variant): Promise<string | null>;
/**
 * @param {Addresses} addresses
 * @param {string} url
 * @param {{thumbnail?: boolean, signal?: AbortSignal}} options
 */
export function download(addresses: Addresses, url: string, { thumbnail, signal }: {
    thumbnail?: boolean;
    signal?: AbortSignal;
}): Promise<Response>;
/**
 * Make a call whose answer is a file.
 * @param {string} url
 * @param {string} accessToken
 */
export function postForFile(url: string, accessToken: string): Promise<any>;
export type Addresses = import("./addresses.js").Addresses;
export type Variant = import("./addresses.js").Variant;

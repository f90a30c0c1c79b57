/**
 * Store the file of a message. Return false if the file does not fit.
 * @param {UserStore} store
 * @param {string} key The key of the message.
 * @param {Blob} file
 * @param {number} bytesMax The bound for all files together.
 */
export function writeFile(store: UserStore, key: string, file: Blob, bytesMax: number): Promise<boolean>;
/**
 * Return the file of a message, or null if the store does not have it whole.
 * @param {UserStore} store
 * @param {string} key
 * @param {{size?: number, type?: string}} facts
 */
export function readFile(store: UserStore, key: string, { size, type }: {
    size?: number;
    type?: string;
}): Promise<Blob | null>;
/**
 * @param {UserStore} store
 * @param {string} key
 */
export function removeFile(store: UserStore, key: string): Promise<void>;
export function messageKeyOf(key: string): string;
export type UserStore = import("./user_store.js").UserStore;

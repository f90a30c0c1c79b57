/**
 * Return all records, or null if no store works. First replace the record `name` by the result of
 * `change`.
 * @param {ItemStore | undefined} storage
 * @param {string} [name]
 * @param {(old: LoginRecord | undefined) => LoginRecord | undefined} change
 * @returns {Promise<LoginRecord[] | null>}
 */
export function loginRecords(storage: ItemStore | undefined, name?: string, change?: (old: LoginRecord | undefined) => LoginRecord | undefined): Promise<LoginRecord[] | null>;
/** @typedef {import("./outbox.js").ItemStore} ItemStore */
/**
 * @typedef {object} LoginRecord
 * @property {string} name The `loginName` of its `Api`.
 * @property {string} token The logout token.
 * @property {number} askedAt The time of the login's request.
 * @property {number} [endedAt] The time of the logout that waits for the server.
 * @property {number} [pausedAt] The `endedAt` of a logout that a new login has paused.
 * @property {string} [device] The start of the device ids of the client that has logged out.
 */
export const LOGINS_KEY: "zmqim logins";
export type ItemStore = import("./outbox.js").ItemStore;
export type LoginRecord = {
    /**
     * The `loginName` of its `Api`.
     */
    name: string;
    /**
     * The logout token.
     */
    token: string;
    /**
     * The time of the login's request.
     */
    askedAt: number;
    /**
     * The time of the logout that waits for the server.
     */
    endedAt?: number | undefined;
    /**
     * The `endedAt` of a logout that a new login has paused.
     */
    pausedAt?: number | undefined;
    /**
     * The start of the device ids of the client that has logged out.
     */
    device?: string | undefined;
};

/**
 * Send the logouts that still wait on this device, and repeat them in the background. Each `Chat`
 * and the web components do this by themselves. So call it only if your app can start without a
 * `Chat`, for example on its login screen.
 * @param {ItemStore} [storage] The `storage` of the earlier `Chat`. A browser needs none.
 */
export function finishLogouts(storage?: ItemStore): Promise<void>;
/** The logouts of one client. */
export class Logouts {
    /**
     * @param {Api} api
     * @param {ItemStore | undefined} storage
     * @param {boolean} keepsLogin True if the app can start, and so log out, without a network.
     */
    constructor(api: Api, storage: ItemStore | undefined, keepsLogin: boolean);
    /** Send the waiting logouts, once the app has said whether it logs in. */
    resume(): Promise<void>;
    /** Pause the user's waiting logout, which would end the login that now begins. */
    beginLogin(): Promise<void>;
    /** Go on with the paused logout, because the server has rejected the login. */
    failLogin(): void;
    /**
     * @param {string} token
     * @param {number} askedAt
     */
    takeLogin(token: string, askedAt: number): void;
    /** Remove the record of a login that the server has ended. */
    forget(): Promise<import("./logins.js").LoginRecord[] | null>;
    /**
     * Tell the server of the user's logout. The client may end right after this call.
     * @param {Record<string, string>[]} uploads
     * @param {Promise<string>} deviceId
     */
    logOut(uploads: Record<string, string>[], deviceId: Promise<string>): Promise<void>;
    #private;
}
export type LoginRecord = import("./logins.js").LoginRecord;
export type ItemStore = import("./outbox.js").ItemStore;
/**
 * `unkept` is in no store.
 */
export type Run = {
    request?: Promise<unknown>;
    unkept?: LoginRecord;
};
import { Api } from "./api.js";

/**
 * Return the JSON of an answer, or throw its refusal.
 * @param {Response} answer
 * @param {string} url
 */
export function jsonOf(answer: Response, url: string): Promise<any>;
/** @param {import("./transfer.js").Source} file */
export function checkedFile(file: import("./transfer.js").Source): import("./transfer.js").Source;
export const PATIENCE_MS: 30000;
export const UIDS_PER_CALL: 200;
export function userIn(token: string): string;
export class Api {
    /**
     * @param {Omit<Login, "token"> & Partial<Login>} login
     * @param {() => void} onRestore Runs before anybody gets the first answer of a new epoch.
     */
    constructor(login: Omit<Login, "token"> & Partial<Login>, onRestore?: () => void);
    /** @type {string[]} */
    features: string[];
    timeLimits: {
        edit: number;
        recall: number;
    };
    exchangeMessagesMax: number;
    hasPrivateProfiles: boolean;
    /** With tenants: the start of the ids in the user's tenant, such as "acme:". */
    tenantPrefix: string;
    /** @type {string[]} With tenants: the uids that belong to none. */
    sharedUids: string[];
    /** @type {{bytesMax: number, isPrivate: boolean} | null} */
    files: {
        bytesMax: number;
        isPrivate: boolean;
    } | null;
    /** A guest only watches live rooms, and only has the addresses of their files signed. */
    isGuest: boolean;
    /** While this is true, each call fails. */
    hasEnded: boolean;
    hasLoggedIn: boolean;
    /** True for a page whose server has the shortcuts for a first visit. */
    savesTrips: boolean;
    /** @type {Map<Promise<unknown>, number>} The start of each change that has no answer yet. */
    openChanges: Map<Promise<unknown>, number>;
    /** @type {import("./logouts.js").Logouts | undefined} It hears of each login. */
    logouts: import("./logouts.js").Logouts | undefined;
    /** @type {number | undefined} The content epoch. A restore of the cluster raises it. */
    epoch: number | undefined;
    /** The time of the last waking, or Infinity during a sleep. A sleep uses up no patience. */
    wokeAt: number;
    base: string;
    watchOnly: boolean | undefined;
    uid: string;
    deviceFlag: number;
    /** The name that all logins share which one logout ends. */
    get loginName(): string;
    /** Return the app's token. The app is asked again only after `forgetToken`. */
    token(): Promise<string>;
    forgetToken(): void;
    /**
     * Make a call, and repeat it while the cluster cannot answer. A null body makes a GET.
     * @param {string} path
     * @param {object | null} body
     * @returns {Promise<any>}
     */
    call(path: string, body: object | null, patienceMs?: number): Promise<any>;
    /**
     * Make a call after the earlier changes of its channel, so that the later change wins. Many
     * `uids` take several calls.
     * @param {string} path
     * @param {import("../message.js").Json} body
     */
    change(path: string, body: import("../message.js").Json): Promise<any>;
    /**
     * Make a call whose body is a file.
     * @param {string} path
     * @param {Record<string, any>} query
     * @param {Transfer} transfer
     */
    upload(path: string, query: Record<string, any>, transfer: Transfer): Promise<any>;
    /**
     * Return the code for uploads. A browser never retries a failed load, so it follows the login.
     * @returns {Promise<typeof import("../files/storing.js")>}
     */
    storing(): Promise<typeof import("../files/storing.js")>;
    /** @param {Record<string, string>} places Uploads to end. After 10 minutes they just expire. */
    release(places: Record<string, string>): Promise<any>;
    /**
     * Hand the login over to a function that ends it, because this client ends at once.
     * @param {Record<string, string>[]} uploads They end first, because that needs the login.
     * @returns {(isWanted: () => boolean, patienceMs?: number) => Promise<unknown>}
     */
    prepareLogout(uploads: Record<string, string>[]): (isWanted: () => boolean, patienceMs?: number) => Promise<unknown>;
    /**
     * Make a call whose answer is a file, without a retry.
     * @param {string} path
     * @returns {Promise<Response>}
     */
    download(path: string): Promise<Response>;
    /**
     * Repeat a call until the cluster answers or the chat ends.
     * @param {string} path
     * @param {object} body
     */
    insist(path: string, body: object): Promise<any>;
    /**
     * Yield each page of a call that has a cursor.
     * @param {string} path
     * @param {object} body
     */
    pages(path: string, body: object, patienceMs?: number): AsyncGenerator<any, void, unknown>;
    /** Return the address of the user's WebSocket. */
    socketAddress(): Promise<any>;
    /**
     * Send one request, without a login or a retry.
     * @param {string} path
     * @param {object | null} body
     * @param {string} accessToken
     * @returns {Promise<any>}
     */
    request(path: string, body: object | null, accessToken: string): Promise<any>;
    #private;
}
export function noSocket(address: string): ChatError;
export type Transfer = import("./transfer.js").Transfer;
/**
 * The server and the user of a client.
 */
export type Login = {
    /**
     * The listener that serves `/me/`. "/" is the page's own origin.
     */
    address: string;
    /**
     * Returns a JWT or a registered token. The client
     * calls it again when the server rejects the token. Throw to make the client retry, for example
     * without a network. Return "" to end the client.
     */
    token: () => string | Promise<string>;
    /**
     * The client only watches live rooms, and reads no conversations.
     * An empty token, or a JWT with the claim `guest`, then makes it a guest.
     */
    watchOnly?: boolean | undefined;
    /**
     * The user. The default is the JWT's `sub`.
     */
    uid?: string | undefined;
    /**
     * 0 app, 1 web (default), 2 PC.
     */
    deviceFlag?: number | undefined;
    /**
     * Sends one HTTP request in place of `fetch`. It
     * returns the JSON, or throws a `ChatError`. Pass the response's headers to `takeHeaders`, so
     * that the client notices a restore of the cluster.
     */
    request?: ((path: string, body: object | null, accessToken: string, takeHeaders: (headers: Headers) => void) => Promise<any>) | undefined;
    /**
     * Does
     * the same for an upload, with its own timeout.
     */
    upload?: ((path: string, transfer: Transfer, accessToken: string) => Promise<any>) | undefined;
};
import { ChatError } from "../errors.js";

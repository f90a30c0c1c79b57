/** The server tells only of the profiles of contacts. A look at another one reads it so often. */
export const STRANGER_MS: 60000;
/** One impossible uid would make the server refuse a whole call. */
export const UID: RegExp;
export class People {
    /** @param {import("../session.js").Session} session */
    constructor(session: import("../session.js").Session);
    /** @type {Set<string> | null} The senders to hide in groups. Null if the server hides nobody. */
    hidden: Set<string> | null;
    markOld(): void;
    /** @param {string} uid */
    profile(uid: string): Profile;
    /**
     * @param {string} uid
     * @returns {string}
     */
    nameOf(uid: string): string;
    /** @param {string} uid A user whose profile has changed. */
    takeChange(uid: string): void;
    /** @param {Partial<Profile> & {uid: string}} given A profile with `extra` is whole. */
    put(given: Partial<Profile> & {
        uid: string;
    }): void;
    /**
     * Return a profile without reading it.
     * @param {string} uid
     * @returns {Profile}
     */
    known(uid: string): Profile;
    /** @param {string} uid */
    read(uid: string): Promise<void>;
    get blocked(): string[];
    readBlocked: () => Promise<void>;
    #private;
}
/**
 * The profile of a user. `extra` has your app's own data. `isDeleted` is true while the account is
 * deleted and the uid has no new owner.
 */
export type Profile = {
    uid: string;
    name: string;
    avatar: string;
    extra: Record<string, unknown>;
    isDeleted?: boolean;
};

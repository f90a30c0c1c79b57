/** @typedef {import("../message.js").Json} Json */
/**
 * The role of a member in a group.
 * @typedef {"owner" | "admin" | "member"} Role
 */
/**
 * A member of a channel.
 * @typedef {{uid: string, name: string, avatar: string, role: Role}} Member
 */
export class Members {
    /**
     * @param {import("../session.js").Session} session
     * @param {import("../message.js").Channel} channel
     */
    constructor(session: import("../session.js").Session, channel: import("../message.js").Channel);
    /** @type {Member[]} */
    list: Member[];
    hasMore: boolean;
    isOld: boolean;
    pageCount: number;
    catchUp: () => Promise<void>;
    /** Read an old list again. No event tells of a stranger's name, or of each join in a crowd. */
    renew(): void;
    /**
     * Let another call bring the members, if one page is due. Return the function that takes its page.
     * @returns {((page?: Json) => void) | null}
     */
    delegate(): ((page?: Json) => void) | null;
    /** @param {import("./people.js").Profile} profile */
    rename({ uid, name, avatar }: import("./people.js").Profile): void;
    #private;
}
export type Json = import("../message.js").Json;
/**
 * The role of a member in a group.
 */
export type Role = "owner" | "admin" | "member";
/**
 * A member of a channel.
 */
export type Member = {
    uid: string;
    name: string;
    avatar: string;
    role: Role;
};

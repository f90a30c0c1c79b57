/**
 * Return the items of the first pages, until they are at least `limit`.
 * @param {AsyncIterable<Json>} pages
 * @param {string} field
 * @param {number} limit
 * @returns {Promise<Json[]>}
 */
export function itemsIn(pages: AsyncIterable<Json>, field: string, limit: number): Promise<Json[]>;
/**
 * @param {import("../network/api.js").Api} api
 * @param {number} limit
 */
export function ownReports(api: import("../network/api.js").Api, limit: number): Promise<Report[]>;
/** @typedef {import("../message.js").Json} Json */
/**
 * The reason of an abuse report.
 * @typedef {"spam" | "harassment" | "inappropriate" | "illegal" | "other"} Reason
 */
/**
 * A moderator's decision about a report.
 * @typedef {"action_taken" | "dismissed"} Outcome
 */
/**
 * The lowest role that has each permission.
 * @typedef {Record<"send" | "add" | "pin" | "mentionAll", "member" | "admin">} Rights
 */
/**
 * An invite link.
 * @typedef {object} Link
 * @property {string} id
 * @property {string} code The secret with which a user joins.
 * @property {number} uses The number of users who have joined or asked to join.
 * @property {number} usesMax The maximum number of such users, or 0 for no limit.
 * @property {number} expiresAt Milliseconds since 1970, or 0 if the link does not expire.
 * @property {boolean} needsApproval True if an admin must accept each user.
 */
/**
 * The group of an invite link.
 * @typedef {object} Preview
 * @property {string} id
 * @property {string} name
 * @property {string} avatar
 * @property {number} memberCount
 * @property {boolean} needsApproval
 * @property {"none" | "asked" | "member"} state "asked" means an open request of the user to join.
 */
/**
 * An abuse report.
 * @typedef {object} Report
 * @property {string} id
 * @property {"message" | "user" | "group"} kind
 * @property {Reason | "words"} reason "words" comes from the word filter.
 * @property {string} comment The reporter's own words.
 * @property {string} uid The reported user, or the sender of the reported message.
 * @property {number} time Milliseconds since 1970.
 * @property {import("../message.js").Message | null} message The reported version. The reporter
 *   does not get it.
 * @property {Outcome | "user_erased" | ""} outcome Empty while the report is open.
 * @property {string} note The moderator's words for the reporter.
 * @property {Outcome | ""} groupOutcome The decision of a group's admin, while the report is still
 *   open for the operator.
 */
/**
 * The permissions, the slow mode and the mutes of a group.
 * @typedef {object} Rules
 * @property {Rights} rights
 * @property {boolean} hideHistory True if new members see no earlier messages.
 * @property {number} slowSeconds The wait between two messages of a plain member, or 0.
 * @property {number} mutedUntil The end of the user's own mute in milliseconds since 1970, or 0.
 * @property {{uid: string, until: number}[]} muted A plain member sees no other users here.
 * @property {number} requestCount The number of open requests to join. It is 0 for a plain member.
 */
/** @type {(row: Json) => Link} */
export const linkIn: (row: Json) => Link;
/** @type {(row: Json) => Preview} */
export const previewIn: (row: Json) => Preview;
/** @type {(row: Json) => Rules} */
export const rulesIn: (row: Json) => Rules;
/** @type {(row: Json) => Report} */
export const reportIn: (row: Json) => Report;
export type Json = import("../message.js").Json;
/**
 * The reason of an abuse report.
 */
export type Reason = "spam" | "harassment" | "inappropriate" | "illegal" | "other";
/**
 * A moderator's decision about a report.
 */
export type Outcome = "action_taken" | "dismissed";
/**
 * The lowest role that has each permission.
 */
export type Rights = Record<"send" | "add" | "pin" | "mentionAll", "member" | "admin">;
/**
 * An invite link.
 */
export type Link = {
    id: string;
    /**
     * The secret with which a user joins.
     */
    code: string;
    /**
     * The number of users who have joined or asked to join.
     */
    uses: number;
    /**
     * The maximum number of such users, or 0 for no limit.
     */
    usesMax: number;
    /**
     * Milliseconds since 1970, or 0 if the link does not expire.
     */
    expiresAt: number;
    /**
     * True if an admin must accept each user.
     */
    needsApproval: boolean;
};
/**
 * The group of an invite link.
 */
export type Preview = {
    id: string;
    name: string;
    avatar: string;
    memberCount: number;
    needsApproval: boolean;
    /**
     * "asked" means an open request of the user to join.
     */
    state: "none" | "asked" | "member";
};
/**
 * An abuse report.
 */
export type Report = {
    id: string;
    kind: "message" | "user" | "group";
    /**
     * "words" comes from the word filter.
     */
    reason: Reason | "words";
    /**
     * The reporter's own words.
     */
    comment: string;
    /**
     * The reported user, or the sender of the reported message.
     */
    uid: string;
    /**
     * Milliseconds since 1970.
     */
    time: number;
    /**
     * The reported version. The reporter
     * does not get it.
     */
    message: import("../message.js").Message | null;
    /**
     * Empty while the report is open.
     */
    outcome: Outcome | "user_erased" | "";
    /**
     * The moderator's words for the reporter.
     */
    note: string;
    /**
     * The decision of a group's admin, while the report is still
     * open for the operator.
     */
    groupOutcome: Outcome | "";
};
/**
 * The permissions, the slow mode and the mutes of a group.
 */
export type Rules = {
    rights: Rights;
    /**
     * True if new members see no earlier messages.
     */
    hideHistory: boolean;
    /**
     * The wait between two messages of a plain member, or 0.
     */
    slowSeconds: number;
    /**
     * The end of the user's own mute in milliseconds since 1970, or 0.
     */
    mutedUntil: number;
    /**
     * A plain member sees no other users here.
     */
    muted: {
        uid: string;
        until: number;
    }[];
    /**
     * The number of open requests to join. It is 0 for a plain member.
     */
    requestCount: number;
};

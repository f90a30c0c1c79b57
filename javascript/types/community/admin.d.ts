/** @typedef {import("./shapes.js").Rights} Rights */
/**
 * The methods for a group's owners and admins. Get them as `Conversation.admin`. Each method sends
 * a request, and a `limit` is 100 by default.
 */
export class Admin {
    /**
     * Apps get this object as `group.admin`.
     * @hideconstructor
     * @param {import("../network/api.js").Api} api
     * @param {import("../message.js").Channel} channel
     */
    constructor(api: import("../network/api.js").Api, channel: import("../message.js").Channel);
    /**
     * Create an invite link. `usesMax` and `seconds` limit its users and its lifetime. The default,
     * 0, means no limit.
     */
    createLink({ usesMax, seconds, needsApproval }?: {
        usesMax?: number | undefined;
        seconds?: number | undefined;
        needsApproval?: boolean | undefined;
    }): Promise<import("./shapes.js").Link>;
    /**
     * Return the invite links that still work.
     * @returns {Promise<import("./shapes.js").Link[]>}
     */
    links(): Promise<import("./shapes.js").Link[]>;
    /**
     * Revoke an invite link and its open requests.
     * @param {string} id
     */
    revokeLink(id: string): Promise<void>;
    /** Return the open requests to join. */
    requests(limit?: number): Promise<{
        uid: string;
        name: string;
        avatar: string;
        time: number;
    }[]>;
    /**
     * Accept or decline requests to join.
     * @param {string[]} uids
     * @param {boolean} accept
     */
    decide(uids: string[], accept: boolean): Promise<void>;
    /**
     * Change the group's permissions, its slow mode, or whether new members see earlier messages.
     * @param {{rights?: Partial<Rights>, hideHistory?: boolean, slowSeconds?: number}} rules
     */
    setRules({ rights, hideHistory, slowSeconds }: {
        rights?: Partial<Rights>;
        hideHistory?: boolean;
        slowSeconds?: number;
    }): Promise<void>;
    /**
     * Mute members with a lower role. To unmute them, give 0 seconds.
     * @param {string[]} uids
     * @param {number} seconds
     */
    mute(uids: string[], seconds: number): Promise<void>;
    /** Return the open reports about the group's messages and members, newest first. */
    reports(limit?: number): Promise<import("./shapes.js").Report[]>;
    /**
     * Close a report. The reporter can read `outcome` and `note`.
     * @param {string} id
     * @param {import("./shapes.js").Outcome} outcome
     * @param {string} note
     */
    resolve(id: string, outcome: import("./shapes.js").Outcome, note?: string): Promise<void>;
    /** Return the group's audit log, newest first. */
    audit(limit?: number): Promise<{
        action: string;
        /** What the request did, such as "unban" or "open_room". `action` names only its kind. */
        effects: string[];
        actor: string;
        uids: string[];
        time: number;
        details: Record<string, unknown>;
    }[]>;
    #private;
}
export type Rights = import("./shapes.js").Rights;

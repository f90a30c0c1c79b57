/** @typedef {import("./shapes.js").Rights} Rights */
export class Admin {
    /**
     * Apps get this object as `group.admin`.
     * @param {import("../network/api.js").Api} api
     * @param {import("../message.js").Channel} channel
     */
    constructor(api: import("../network/api.js").Api, channel: import("../message.js").Channel);
    /** A limit of 0 stands for none. */
    createLink({ usesMax, seconds, needsApproval }?: {
        usesMax?: number | undefined;
        seconds?: number | undefined;
        needsApproval?: boolean | undefined;
    }): Promise<{
        id: string;
        code: string;
        uses: number;
        usesMax: number;
        expiresAt: number;
        needsApproval: boolean;
    }>;
    /** @returns {Promise<import("./shapes.js").Link[]>} The links that still work. */
    links(): Promise<import("./shapes.js").Link[]>;
    /** @param {string} id */
    revokeLink(id: string): Promise<void>;
    /** Return those who wait for an answer. */
    requests(limit?: number): Promise<{
        uid: string;
        name: string;
        avatar: string;
        time: number;
    }[]>;
    /**
     * @param {string[]} uids
     * @param {boolean} accept
     */
    decide(uids: string[], accept: boolean): Promise<void>;
    /** @param {{rights?: Partial<Rights>, hideHistory?: boolean, slowSeconds?: number}} rules */
    setRules({ rights, hideHistory, slowSeconds }: {
        rights?: Partial<Rights>;
        hideHistory?: boolean;
        slowSeconds?: number;
    }): Promise<void>;
    /**
     * @param {string[]} uids
     * @param {number} seconds 0 ends a mute.
     */
    mute(uids: string[], seconds: number): Promise<void>;
    /** Return the open reports about the group's messages and members, newest first. */
    reports(limit?: number): Promise<{
        id: string;
        kind: "message" | "user" | "group";
        reason: import("./shapes.js").Reason | "words";
        comment: string;
        uid: string;
        time: number;
        message: (import("../message.js").Message & Partial<import("../message.js").Message>) | null;
        outcome: import("./shapes.js").Outcome | "user_erased" | "";
        note: string;
        groupOutcome: import("./shapes.js").Outcome | "";
    }[]>;
    /**
     * @param {string} id
     * @param {import("./shapes.js").Outcome} outcome
     * @param {string} note The reporter can read it.
     */
    resolve(id: string, outcome: import("./shapes.js").Outcome, note?: string): Promise<void>;
    /** Return the measures in this group, newest first. */
    audit(limit?: number): Promise<{
        action: string;
        actor: string;
        uids: string[];
        time: number;
        details: Record<string, unknown>;
    }[]>;
    #private;
}
export type Rights = import("./shapes.js").Rights;

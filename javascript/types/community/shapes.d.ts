/**
 * Return the items of the first pages, until they are at least `limit`.
 * @param {AsyncIterable<Json>} pages
 * @param {string} field
 * @param {number} limit
 * @returns {Promise<Json[]>}
 */
export function itemsIn(pages: AsyncIterable<Json>, field: string, limit: number): Promise<Json[]>;
export function linkIn(row: Json): {
    id: string;
    code: string;
    uses: number;
    usesMax: number;
    expiresAt: number;
    needsApproval: boolean;
};
export function previewIn(row: Json): {
    id: string;
    name: string;
    avatar: string;
    memberCount: number;
    needsApproval: boolean;
    state: "none" | "asked" | "member";
};
export function rulesIn({ rights: { mention_all: mentionAll, ...rights }, ...row }: Json): {
    rights: Rights;
    hideHistory: boolean;
    slowSeconds: number;
    mutedUntil: number;
    muted: {
        uid: string;
        until: number;
    }[];
    requestCount: number;
};
export function reportIn(row: Json): {
    id: string;
    kind: "message" | "user" | "group";
    reason: Reason | "words";
    comment: string;
    uid: string;
    time: number;
    message: (import("../message.js").Message & Partial<import("../message.js").Message>) | null;
    outcome: Outcome | "user_erased" | "";
    note: string;
    groupOutcome: Outcome | "";
};
export type Json = import("../message.js").Json;
export type Reason = "spam" | "harassment" | "inappropriate" | "illegal" | "other";
export type Outcome = "action_taken" | "dismissed";
export type Rights = Record<"send" | "add" | "pin" | "mentionAll", "member" | "admin">;
export type Link = ReturnType<typeof linkIn>;
export type Preview = ReturnType<typeof previewIn>;
export type Report = ReturnType<typeof reportIn>;
export type Rules = ReturnType<typeof rulesIn>;

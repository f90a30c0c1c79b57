/**
 * @param {import("./state/rooms.js").Rooms} rooms
 * @param {Json} found
 * @param {number} page
 */
export function hitsIn(rooms: import("./state/rooms.js").Rooms, found: Json, page: number): {
    hits: any;
    total: any;
    hasMore: boolean;
    isIncomplete: boolean;
};
/**
 * @param {import("./session.js").Session} session
 * @param {import("./message.js").Channel} channel
 * @param {string} text
 * @param {number} limit
 * @param {AbortSignal} [signal]
 */
export function findMembers({ api, people }: import("./session.js").Session, channel: import("./message.js").Channel, text: string, limit: number, signal?: AbortSignal): Promise<import("./state/members.js").Member[]>;
export type Json = import("./message.js").Json;

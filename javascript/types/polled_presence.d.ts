/**
 * Return a row for each direct chat whose other person is online.
 * @param {import("./network/api.js").Api} api
 * @param {import("./message.js").Channel[]} people
 * @param {(channel: import("./message.js").Channel) => string} keyOf
 */
export function onlineAmong(api: import("./network/api.js").Api, people: import("./message.js").Channel[], keyOf: (channel: import("./message.js").Channel) => string): Promise<Map<string, {
    uids: string[];
    lastSeen: number;
}>>;

/**
 * Return the direct chats whose other person is online.
 * @param {import("./network/api.js").Api} api
 * @param {import("./message.js").Channel[]} people
 */
export function onlineAmong(api: import("./network/api.js").Api, people: import("./message.js").Channel[]): Promise<import("./message.js").Channel[]>;

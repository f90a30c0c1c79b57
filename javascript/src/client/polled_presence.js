// Asks who is online. Only a server with `check_tokens = false` needs this, so it loads on demand.

import { nullIfRefused } from "./errors.js";
import { fieldsOf } from "./message.js";

/**
 * Return a row for each direct chat whose other person is online.
 * @param {import("./network/api.js").Api} api
 * @param {import("./message.js").Channel[]} people
 * @param {(channel: import("./message.js").Channel) => string} keyOf
 */
export async function onlineAmong(api, people, keyOf) {
  const body = { channels: people.map(fieldsOf) };
  /** @type {import("./message.js").Json[] | null} */
  const rows = await api.call("/online", body, 0).catch(nullIfRefused);
  const online = new Set(rows?.flatMap((row) => row.uids));
  const found = people.filter(({ id }) => online.has(id));
  return new Map(found.map((one) => [keyOf(one), { uids: [one.id], lastSeen: 0 }]));
}

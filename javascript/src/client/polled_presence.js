// Asks who is online. Only a server with `check_tokens = false` needs this, so it loads on demand.

import { nullIfRefused } from "./errors.js";
import { fieldsOf } from "./message.js";

/**
 * Return the direct chats whose other person is online.
 * @param {import("./network/api.js").Api} api
 * @param {import("./message.js").Channel[]} people
 */
export async function onlineAmong(api, people) {
  const body = { channels: people.map(fieldsOf) };
  /** @type {import("./message.js").Json[] | null} */
  const rows = await api.call("/online", body, 0).catch(nullIfRefused);
  const online = new Set(rows?.flatMap((row) => row.uids));
  return people.filter(({ id }) => online.has(id));
}

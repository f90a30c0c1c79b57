// The searches for messages and for members. A first visit needs neither, so they load on demand.

import { channelIn, fieldsOf, storedMessage } from "./message.js";

/** @typedef {import("./message.js").Json} Json */

/** The server lets nobody page beyond so many hits. */
const HITS_MAX = 1_000;

/**
 * @param {import("./state/rooms.js").Rooms} rooms
 * @param {Json} found
 * @param {number} page
 */
export function hitsIn(rooms, found, page) {
  const shown = found.messages.filter(
    (/** @type {Json} */ row) => !rooms.at(channelIn(row)).hides(row.from_uid),
  );
  return {
    hits: shown.map((/** @type {Json} */ row) => ({
      conversation: rooms.at(channelIn(row)).conversation,
      message: Object.assign(storedMessage(row), { stream: null }),
    })),
    total: found.total,
    hasMore: page * found.limit < Math.min(found.total, HITS_MAX),
    isIncomplete: Boolean(found.incomplete),
  };
}

/**
 * @param {import("./session.js").Session} session
 * @param {import("./message.js").Channel} channel
 * @param {string} text
 * @param {number} limit
 * @param {AbortSignal} [signal]
 */
export async function findMembers({ api, people }, channel, text, limit, signal) {
  /** @type {import("./state/members.js").Member[]} */
  const found = [];
  const body = { ...fieldsOf(channel), text, limit };
  for await (const page of api.pages("/channel/member_search", body)) {
    if (signal?.aborted) throw signal.reason;
    if (found.push(...page.members) >= limit) break;
  }
  for (const { uid, name, avatar } of found) people.put({ uid, name, avatar });
  return found.slice(0, limit);
}

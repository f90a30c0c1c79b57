// Links, requests, rules and reports as an app sees them.

import { storedMessage } from "../message.js";

/** @typedef {import("../message.js").Json} Json */
/** @typedef {"spam" | "harassment" | "inappropriate" | "illegal" | "other"} Reason */
/** @typedef {"action_taken" | "dismissed"} Outcome */
/** @typedef {Record<"send" | "add" | "pin" | "mentionAll", "member" | "admin">} Rights */
/** @typedef {ReturnType<typeof linkIn>} Link */
/** @typedef {ReturnType<typeof previewIn>} Preview */
/** @typedef {ReturnType<typeof reportIn>} Report */
/** @typedef {ReturnType<typeof rulesIn>} Rules */

/** @param {Json} row */
export const linkIn = (row) => ({
  id: String(row.link_id),
  code: String(row.code),
  uses: Number(row.uses),
  usesMax: Number(row.uses_max),
  expiresAt: Number(row.expires_at),
  needsApproval: Boolean(row.needs_approval),
});

/** @param {Json} row */
export const previewIn = (row) => ({
  id: String(row.channel_id),
  name: String(row.name),
  avatar: String(row.avatar),
  memberCount: Number(row.member_count),
  needsApproval: Boolean(row.needs_approval),
  state: /** @type {"none" | "asked" | "member"} */ (row.state),
});

/** @param {Json} row */
export const rulesIn = ({ rights: { mention_all: mentionAll, ...rights }, ...row }) => ({
  rights: /** @type {Rights} */ ({ ...rights, mentionAll }),
  hideHistory: Boolean(row.hide_history),
  slowSeconds: Number(row.slow_seconds),
  mutedUntil: Number(row.muted_until),
  muted: /** @type {{uid: string, until: number}[]} */ (row.muted),
  requestCount: Number(row.request_count),
});

/** @param {Json} row */
export const reportIn = (row) => ({
  id: String(row.report_id),
  kind: /** @type {"message" | "user" | "group"} */ (row.kind),
  reason: /** @type {Reason | "words"} */ (row.reason),
  comment: String(row.comment),
  uid: String(row.target_uid),
  time: Number(row.created_at_ms),
  message: row.message ? storedMessage(row.message) : null,
  outcome: /** @type {Outcome | "user_erased" | ""} */ (row.outcome),
  note: String(row.note),
  groupOutcome: /** @type {Outcome | ""} */ (row.group_outcome ?? ""),
});

/**
 * Return the items of the first pages, until they are at least `limit`.
 * @param {AsyncIterable<Json>} pages
 * @param {string} field
 * @param {number} limit
 * @returns {Promise<Json[]>}
 */
export async function itemsIn(pages, field, limit) {
  const items = [];
  for await (const page of pages) {
    if (items.push(...page[field]) >= limit) break;
  }
  return items.slice(0, limit);
}

// Links, requests, rules and reports as an app sees them.

import { storedMessage } from "../message.js";

/** @typedef {import("../message.js").Json} Json */
/**
 * The reason of an abuse report.
 * @typedef {"spam" | "harassment" | "inappropriate" | "illegal" | "other"} Reason
 */
/**
 * A moderator's decision about a report.
 * @typedef {"action_taken" | "dismissed"} Outcome
 */
/**
 * The lowest role that has each permission.
 * @typedef {Record<"send" | "add" | "pin" | "mentionAll", "member" | "admin">} Rights
 */
/**
 * An invite link.
 * @typedef {object} Link
 * @property {string} id
 * @property {string} code The secret with which a user joins.
 * @property {number} uses The number of users who have joined or asked to join.
 * @property {number} usesMax The maximum number of such users, or 0 for no limit.
 * @property {number} expiresAt Milliseconds since 1970, or 0 if the link does not expire.
 * @property {boolean} needsApproval True if an admin must accept each user.
 */
/**
 * The group of an invite link.
 * @typedef {object} Preview
 * @property {string} id
 * @property {string} name
 * @property {string} avatar
 * @property {number} memberCount
 * @property {boolean} needsApproval
 * @property {"none" | "asked" | "member"} state "asked" means an open request of the user to join.
 */
/**
 * An abuse report.
 * @typedef {object} Report
 * @property {string} id
 * @property {"message" | "user" | "group"} kind
 * @property {Reason | "words"} reason "words" comes from the word filter.
 * @property {string} comment The reporter's own words.
 * @property {string} uid The reported user, or the sender of the reported message.
 * @property {number} time Milliseconds since 1970.
 * @property {import("../message.js").Message | null} message The reported version. The reporter
 *   does not get it.
 * @property {Outcome | "user_erased" | ""} outcome Empty while the report is open.
 * @property {string} note The moderator's words for the reporter.
 * @property {Outcome | ""} groupOutcome The decision of a group's admin, while the report is still
 *   open for the operator.
 */
/**
 * The permissions, the slow mode and the mutes of a group.
 * @typedef {object} Rules
 * @property {Rights} rights
 * @property {boolean} hideHistory True if new members see no earlier messages.
 * @property {number} slowSeconds The wait between two messages of a plain member, or 0.
 * @property {number} mutedUntil The end of the user's own mute in milliseconds since 1970, or 0.
 * @property {{uid: string, until: number}[]} muted A plain member sees no other users here.
 * @property {number} requestCount The number of open requests to join. It is 0 for a plain member.
 */

/** @type {(row: Json) => Link} */
export const linkIn = (row) => ({
  id: String(row.link_id),
  code: String(row.code),
  uses: Number(row.uses),
  usesMax: Number(row.uses_max),
  expiresAt: Number(row.expires_at),
  needsApproval: Boolean(row.needs_approval),
});

/** @type {(row: Json) => Preview} */
export const previewIn = (row) => ({
  id: String(row.channel_id),
  name: String(row.name),
  avatar: String(row.avatar),
  memberCount: Number(row.member_count),
  needsApproval: Boolean(row.needs_approval),
  state: row.state,
});

/** @type {(row: Json) => Rules} */
export const rulesIn = ({ rights: { mention_all: mentionAll, ...rights }, ...row }) => ({
  rights: { ...rights, mentionAll },
  hideHistory: Boolean(row.hide_history),
  slowSeconds: Number(row.slow_seconds),
  mutedUntil: Number(row.muted_until),
  muted: row.muted,
  requestCount: Number(row.request_count),
});

/** @type {(row: Json) => Report} */
export const reportIn = (row) => ({
  id: String(row.report_id),
  kind: row.kind,
  reason: row.reason,
  comment: String(row.comment),
  uid: String(row.target_uid),
  time: Number(row.created_at_ms),
  message: row.message ? storedMessage(row.message) : null,
  outcome: row.outcome,
  note: String(row.note),
  groupOutcome: row.group_outcome ?? "",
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

/**
 * @param {import("../network/api.js").Api} api
 * @param {number} limit
 */
export async function ownReports(api, limit) {
  return (await itemsIn(api.pages("/report/list", {}), "reports", limit)).map(reportIn);
}

// The calls of a group's owners and admins. Each method asks the server, and keeps nothing.

import { fieldsOf } from "../message.js";
import { itemsIn, linkIn, reportIn } from "./shapes.js";

/** @typedef {import("./shapes.js").Rights} Rights */

/**
 * The methods for a group's owners and admins. Get them as `Conversation.admin`. Each method sends
 * a request, and a `limit` is 100 by default.
 */
export class Admin {
  #api;
  #channel;

  /**
   * Apps get this object as `group.admin`.
   * @hideconstructor
   * @param {import("../network/api.js").Api} api
   * @param {import("../message.js").Channel} channel
   */
  constructor(api, channel) {
    this.#api = api;
    this.#channel = fieldsOf(channel);
  }

  /**
   * Create an invite link. `usesMax` and `seconds` limit its users and its lifetime. The default,
   * 0, means no limit.
   */
  async createLink({ usesMax = 0, seconds = 0, needsApproval = false } = {}) {
    const body = { uses_max: usesMax, seconds, needs_approval: needsApproval };
    return linkIn(await this.#call("/group/link_create", body));
  }

  /**
   * Return the invite links that still work.
   * @returns {Promise<import("./shapes.js").Link[]>}
   */
  async links() {
    return (await this.#call("/group/links", {})).links.map(linkIn);
  }

  /**
   * Revoke an invite link and its open requests.
   * @param {string} id
   */
  async revokeLink(id) {
    await this.#call("/group/link_revoke", { link_id: id });
  }

  /** Return the open requests to join. */
  async requests(limit = 100) {
    const rows = await this.#list("/group/requests", {}, "requests", limit);
    return rows.map((row) => ({
      uid: String(row.uid),
      name: String(row.name),
      avatar: String(row.avatar),
      time: Number(row.asked_at),
    }));
  }

  /**
   * Accept or decline requests to join.
   * @param {string[]} uids
   * @param {boolean} accept
   */
  async decide(uids, accept) {
    await this.#call("/group/decide", { uids, accept });
  }

  /**
   * Change the group's permissions, its slow mode, or whether new members see earlier messages.
   * @param {{rights?: Partial<Rights>, hideHistory?: boolean, slowSeconds?: number}} rules
   */
  async setRules({ rights, hideHistory, slowSeconds }) {
    const { mentionAll, ...others } = rights ?? {};
    await this.#call("/group/update", {
      rights: rights && { ...others, mention_all: mentionAll },
      hide_history: hideHistory,
      slow_seconds: slowSeconds,
    });
  }

  /**
   * Mute members with a lower role. To unmute them, give 0 seconds.
   * @param {string[]} uids
   * @param {number} seconds
   */
  async mute(uids, seconds) {
    await this.#call("/group/mute", { uids, seconds });
  }

  /** Return the open reports about the group's messages and members, newest first. */
  async reports(limit = 100) {
    return (await this.#list("/report/list", { status: "open" }, "reports", limit)).map(reportIn);
  }

  /**
   * Close a report. The reporter can read `outcome` and `note`.
   * @param {string} id
   * @param {import("./shapes.js").Outcome} outcome
   * @param {string} note
   */
  async resolve(id, outcome, note = "") {
    await this.#call("/report/resolve", { report_id: id, outcome, note });
  }

  /** Return the group's audit log, newest first. */
  async audit(limit = 100) {
    const rows = await this.#list("/audit/list", {}, "entries", limit);
    return rows.map((row) => ({
      action: String(row.action),
      /** What the request did, such as "unban" or "open_room". `action` names only its kind. */
      effects: /** @type {string[]} */ (row.effects ?? [row.action]),
      actor: String(row.login_uid),
      uids: /** @type {string[]} */ (row.uids),
      time: Number(row.time_ms),
      details: /** @type {Record<string, unknown>} */ (row.details),
    }));
  }

  /**
   * @param {string} path
   * @param {object} body
   */
  #call(path, body) {
    return this.#api.change(path, { ...body, ...this.#channel });
  }

  /**
   * @param {string} path
   * @param {object} body
   * @param {string} field
   * @param {number} limit
   */
  #list(path, body, field, limit) {
    return itemsIn(this.#api.pages(path, { ...body, ...this.#channel }), field, limit);
  }
}

// The calls of a group's owners and admins. Each method asks the server, and keeps nothing.

import { fieldsOf } from "../message.js";
import { itemsIn, linkIn, reportIn } from "./shapes.js";

/** @typedef {import("./shapes.js").Rights} Rights */

export class Admin {
  #api;
  #channel;

  /**
   * Apps get this object as `group.admin`.
   * @param {import("../network/api.js").Api} api
   * @param {import("../message.js").Channel} channel
   */
  constructor(api, channel) {
    this.#api = api;
    this.#channel = fieldsOf(channel);
  }

  /** A limit of 0 stands for none. */
  async createLink({ usesMax = 0, seconds = 0, needsApproval = false } = {}) {
    const body = { uses_max: usesMax, seconds, needs_approval: needsApproval };
    return linkIn(await this.#call("/group/link_create", body));
  }

  /** @returns {Promise<import("./shapes.js").Link[]>} The links that still work. */
  async links() {
    return (await this.#call("/group/links", {})).links.map(linkIn);
  }

  /** @param {string} id */
  async revokeLink(id) {
    await this.#call("/group/link_revoke", { link_id: id });
  }

  /** Return those who wait for an answer. */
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
   * @param {string[]} uids
   * @param {boolean} accept
   */
  async decide(uids, accept) {
    await this.#call("/group/decide", { uids, accept });
  }

  /** @param {{rights?: Partial<Rights>, hideHistory?: boolean, slowSeconds?: number}} rules */
  async setRules({ rights, hideHistory, slowSeconds }) {
    const { mentionAll, ...others } = rights ?? {};
    await this.#call("/group/update", {
      rights: rights && { ...others, mention_all: mentionAll },
      hide_history: hideHistory,
      slow_seconds: slowSeconds,
    });
  }

  /**
   * @param {string[]} uids
   * @param {number} seconds 0 ends a mute.
   */
  async mute(uids, seconds) {
    await this.#call("/group/mute", { uids, seconds });
  }

  /** Return the open reports about the group's messages and members, newest first. */
  async reports(limit = 100) {
    return (await this.#list("/report/list", { status: "open" }, "reports", limit)).map(reportIn);
  }

  /**
   * @param {string} id
   * @param {import("./shapes.js").Outcome} outcome
   * @param {string} note The reporter can read it.
   */
  async resolve(id, outcome, note = "") {
    await this.#call("/report/resolve", { report_id: id, outcome, note });
  }

  /** Return the measures in this group, newest first. */
  async audit(limit = 100) {
    const rows = await this.#list("/audit/list", {}, "entries", limit);
    return rows.map((row) => ({
      action: String(row.action),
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

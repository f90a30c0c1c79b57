// Feeds the providers of the unmodified wukongimjssdk from /me/.

import { ChatError } from "./errors.js";
import { Addresses } from "./files/addresses.js";
import { readAddress } from "./files/downloads.js";
import { fileIdIn } from "./files/shapes.js";
import { uploadHook } from "./files/wukong_uploads.js";
import { PERSON, storedMessage } from "./message.js";
import { Api } from "./network/api.js";
import { bytesOf, encoded } from "./payloads.js";
import { pauseAfter, sleep } from "./tasks.js";

/** @typedef {import("./message.js").Json} Json */
/**
 * The exports of wukongimjssdk.
 * @typedef {Record<"WKSDK" | "Channel" | "ChannelInfo" | "Conversation" | "Message" | "Setting"
 *   | "Subscriber" | "MessageTask" | "MessageStatus" | "TaskStatus", any>} Sdk
 */
/**
 * The result of `installProviders`.
 * @typedef {object} Me
 * @property {(path: string, body: object | null) => Promise<any>} call Sends any other request
 *   under `/me/`.
 * @property {(url: string, variant?: import("./files/addresses.js").Variant) => Promise<string | null>} fileAddress
 *   Resolves to a safe address for a payload's `url`, or to
 *   null.
 */

/** The index is the `role` of a Subscriber. */
const ROLES = ["member", "owner", "admin"];
const KICKED = 4;
const WRONG_TOKEN = 2;

/** @param {Json} channel */
const fieldsOf = (channel) => ({
  channel_id: channel.channelID,
  channel_type: channel.channelType,
});

/**
 * Log in, and feed the providers of the unmodified wukongimjssdk from `/me/`. So your backend needs
 * no endpoints for them. The adapter is tested with version 1.3.5.
 *
 * ```js
 * import * as wk from "wukongimjssdk";
 * const me = await installProviders(wk, { address, token });
 * wk.WKSDK.shared().connect();
 * ```
 *
 * | the SDK's method | gets |
 * |---|---|
 * | `connect` | the address, the uid and a valid token, at each reconnect too |
 * | `conversationManager.sync` | all conversations; retry if it fails because one is unreadable |
 * | `chatManager.syncMessages` | the history, with edited payloads and `remoteExtra.revoke` |
 * | `channelManager.fetchChannelInfo` | `title`, `logo`, `mute`, `top`, and `extra` as `orgData` |
 * | `channelManager.syncSubscribes` | all members; `role` is 0 member, 1 owner, 2 admin |
 * | `chatManager.send` with a `file` | an upload task, unless the app has its own hook |
 *
 * `taskManager.addListener` reports each task, with `progress()` from 0 to 1 and `cancel()`. A
 * failed task has `problem`, and `start()` retries it.
 *
 * The SDK does not catch up by itself. Call `sync` and `syncMessages` after each connect.
 * @param {Sdk} wk
 * @param {import("./network/api.js").Login} login
 * @returns {Promise<Me>}
 */
export async function installProviders(wk, login) {
  const { config } = wk.WKSDK.shared();
  const api = new Api({ deviceFlag: config.deviceFlag, ...login });
  async function configure() {
    const addr = await api.socketAddress();
    Object.assign(config, {
      addr,
      token: await api.token(),
      uid: api.uid,
      deviceFlag: api.deviceFlag,
    });
  }
  await configure();
  // With `disconnect_at_expiry`, the server ends the session, and the SDK would stay away.
  const { connectManager } = wk.WKSDK.shared();
  connectManager.addConnectStatusListener(
    (/** @type {number} */ status, /** @type {number} */ reason) => {
      if (status === KICKED && reason === WRONG_TOKEN)
        setTimeout(() => connectManager.connect(), pauseAfter(2));
    },
  );
  config.provider.messageUploadTaskCallback ??= uploadHook(wk, api);
  const addresses = new Addresses(api);
  const providers = new Providers(wk, api, addresses);
  Object.assign(config.provider, {
    syncConversationsCallback: providers.conversations.bind(providers),
    syncMessagesCallback: providers.messages.bind(providers),
    channelInfoCallback: providers.info.bind(providers),
    syncSubscribersCallback: providers.members.bind(providers),
    // The SDK gives up after a refused login. The call for the address renews an expired JWT.
    async connectAddrCallback(/** @type {(address: string) => void} */ connect) {
      for (let failures = 1; connectManager.needReconnect; failures++) {
        const error = await configure().catch((thrown) => thrown);
        if (error?.isTemporary) await sleep(pauseAfter(failures));
        else if (connectManager.needReconnect) return connect(config.addr);
      }
    },
  });
  return { call: api.call.bind(api), fileAddress: readAddress.bind(null, addresses) };
}

class Providers {
  #wk;
  #api;
  #addresses;
  #channels;

  /**
   * @param {Sdk} wk
   * @param {Api} api
   * @param {Addresses} addresses
   */
  constructor(wk, api, addresses) {
    this.#addresses = addresses;
    this.#wk = wk;
    this.#api = api;
    this.#channels = wk.WKSDK.shared().channelManager;
  }

  async conversations() {
    const rows = await this.#rows({});
    rows.sort((one, other) => other.active_at - one.active_at);
    return rows.map((row) => {
      const channel = new this.#wk.Channel(row.channel_id, row.channel_type);
      this.#channels.setChannleInfoForCache(this.#infoOf(channel, row));
      return Object.assign(new this.#wk.Conversation(), {
        channel,
        unread: row.unread,
        timestamp: Math.floor(row.active_at / 1000),
        lastMessage: row.last_message ? this.#messageOf(channel, row.last_message) : undefined,
        isMentionMe: Boolean(row.mentioned),
        extra: { top: row.pinned ? 1 : 0 },
      });
    });
  }

  /**
   * @param {Json} channel
   * @param {Json} options
   */
  async messages(channel, options) {
    const found = await this.#api.call("/channel/messagesync", {
      ...fieldsOf(channel),
      start_message_seq: options.startMessageSeq,
      end_message_seq: options.endMessageSeq,
      limit: options.limit,
      pull_mode: options.pullMode,
    });
    return found.messages.map((/** @type {Json} */ row) => this.#messageOf(channel, row));
  }

  /** @param {Json} channel */
  async info(channel) {
    const [row] = await this.#rows({ channels: [fieldsOf(channel)] });
    if (row || channel.channelType !== PERSON || !this.#api.features.includes("profiles")) {
      return this.#infoOf(channel, row ?? {});
    }
    const [profile] = await this.#api.call("/user/profiles", { uids: [channel.channelID] });
    return this.#infoOf(channel, { ...profile, title: profile.name });
  }

  /**
   * The SDK merges the result into its cache. So a former member comes back as deleted.
   * @param {Json} channel
   * @param {number} version
   */
  async members(channel, version) {
    if (!this.#api.features.includes("members")) return [];
    const members = new Map();
    for (const one of this.#channels.getSubscribes(channel)) {
      members.set(one.uid, { ...one, isDeleted: true });
    }
    const body = { ...fieldsOf(channel), limit: 500 };
    for await (const page of this.#api.pages("/channel/members", body)) {
      for (const { uid, name, avatar, role } of page.members) {
        members.set(uid, {
          uid,
          name: name || uid,
          avatar: this.#logoOf(avatar),
          role: ROLES.indexOf(role),
          isDeleted: false,
        });
      }
    }
    const shared = { channel, version: version + 1, status: 1 };
    return [...members.values()].map((one) =>
      Object.assign(new this.#wk.Subscriber(), one, shared),
    );
  }

  /** @param {string} avatar */
  #logoOf(avatar) {
    return fileIdIn(avatar) ? this.#addresses.plain(avatar) : avatar;
  }

  /** @param {object} body */
  async #rows(body) {
    const rows = [];
    for await (const page of this.#api.pages("/conversation/overview", body)) {
      // The SDK would replace its list by an incomplete one.
      if (page.unresolved.length) {
        throw new ChatError("unavailable", "some conversations cannot be read now", {
          status: 503,
        });
      }
      rows.push(...page.conversations);
    }
    return rows;
  }

  /**
   * @param {Json} channel
   * @param {Json} row
   */
  #infoOf(channel, { title, avatar = "", notify = "all", pinned = false, extra = {} }) {
    return Object.assign(new this.#wk.ChannelInfo(), {
      channel,
      title: title || channel.channelID,
      logo: this.#logoOf(avatar),
      mute: notify !== "all",
      top: pinned,
      orgData: extra,
    });
  }

  /**
   * @param {Json} channel
   * @param {Json} row
   */
  #messageOf(channel, row) {
    const stored = storedMessage(row);
    const withPayload = (/** @type {object} */ payload) =>
      new this.#wk.Message({
        ...channel,
        messageID: stored.id,
        messageSeq: stored.sequence,
        clientMsgNo: stored.number,
        fromUID: stored.sender,
        timestamp: Math.floor(stored.time / 1000),
        reddot: row.header?.red_dot === 1,
        setting: this.#wk.Setting.fromUint8(row.setting ?? 0),
        payload: bytesOf(encoded(payload)),
      });
    let message;
    try {
      message = withPayload(stored.payload);
    } catch {
      message = withPayload({}); // One payload that the SDK cannot read must not hide a page.
    }
    Object.assign(message.remoteExtra, { revoke: Boolean(row.revoke), revoker: stored.revoker });
    return Object.assign(message, {
      isDeleted: stored.isDeleted && !row.revoke,
      streamText: stored.stream?.text,
    });
  }
}

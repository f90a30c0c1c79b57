// Answers of a bot, which end an exchange with other bots.
// The marks and the counts are those of zmqim/client/exchanges.py, so both kinds of bots can meet.

import { fieldsOf, randomDigits, storedMessage, TEXT } from "./message.js";

/** @typedef {import("./chat.js").Chat} Chat */
/** @typedef {import("./conversation.js").Conversation} Conversation */
/** @typedef {import("./message.js").Message} Message */
/**
 * The value of the event `message`.
 * @typedef {{conversation: Conversation, message: Message}} Question
 */

const MARK = /^re-([0-9a-f]{1,16})-([1-9][0-9]{0,2})-(.+)$/s;
const DEPTH_MAX = 999;
const PAGE_MESSAGES = 100;
/** Beyond this number, a bot forgets the oldest exchange, and counts it from the history alone. */
const REMEMBERED_EXCHANGES_MAX = 10_000;

/**
 * Return the message that began the exchange, and the depth below that message.
 * @param {Message} message
 */
function markOf({ id, number, payload }) {
  const inPayload = MARK.exec(String(payload.exchange));
  // A forwarded payload has the number of another message.
  const found = MARK.exec(number) ?? (inPayload?.[3] === number ? inPayload : null);
  if (found) return { origin: BigInt(`0x${found[1]}`), depth: Number(found[2]) };
  return { origin: BigInt(id), depth: 0 };
}

/**
 * Count the messages of an exchange by sender. A bot's answers to the person count as one.
 * @param {bigint} origin
 * @param {Message[]} messages
 */
function countsIn(origin, messages) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  const firsts = new Set();
  for (const message of messages) {
    const { sender } = message;
    const mark = markOf(message);
    if (mark.origin !== origin || !mark.depth || (mark.depth === 1 && firsts.has(sender))) continue;
    if (mark.depth === 1) firsts.add(sender);
    counts.set(sender, (counts.get(sender) ?? 0) + 1);
  }
  return counts;
}

/**
 * Sends the answers of a bot. Two bots that answer with `send` would answer each other forever.
 * `Bot` ends such an exchange after `Chat.exchangeMessagesMax` messages. Bots of the Python SDK
 * count in the same exchange.
 *
 * ```js
 * const bot = new Bot(chat);
 * chat.on("message", (question) => {
 *   const { payload, sender, text } = question.message;
 *   // Skip notices such as "Ada added Bob". Those of the system account have no sender.
 *   if (!sender || Number(payload.type) >= 1000) return;
 *   bot.answer(question, `you said: ${text}`);
 * });
 * ```
 */
export class Bot {
  #chat;
  /** @type {Map<string, {own: number, isFull: boolean, turn: Promise<unknown>}>} */
  #exchanges = new Map();

  /** @param {Chat} chat */
  constructor(chat) {
    this.#chat = chat;
  }

  /**
   * Answer a message in its conversation or thread, with the content and the options of
   * `Conversation.send`. Return the answer. Return null for the bot's own message, and if the
   * exchange has ended.
   * @param {Question} question
   * @param {string | import("./message.js").Payload} content
   * @param {{replyTo?: Message, mention?: string[] | "all"}} [options]
   * @returns {Promise<Message | null>}
   */
  async answer(question, content, options) {
    const { conversation, message } = question;
    if (message.sender === this.#chat.uid) return null;
    const { origin, depth } = markOf(message);
    const exchange = this.#exchangeOf(`${origin} ${conversation.type} ${conversation.id}`);
    const send = () => {
      const payload = typeof content === "string" ? { type: TEXT, content } : content;
      const thread = message.threadRoot ? { thread: message.threadRoot } : {};
      const mark = `re-${origin.toString(16)}-${Math.min(depth + 1, DEPTH_MAX)}`;
      const number = `${mark}-${randomDigits()}`;
      const sent = conversation.send({ ...payload, ...thread }, { ...options, number });
      exchange.own = depth ? exchange.own + 1 : exchange.own || 1;
      return sent;
    };
    if (!depth || !this.#chat.exchangeMessagesMax) return send();
    const answering = exchange.turn.then(async () => {
      exchange.isFull ||= await this.#isFull(question, exchange.own);
      return exchange.isFull || depth >= this.#chat.exchangeMessagesMax ? null : send();
    });
    // The other bots keep one place free for this bot, so only one answer may be under way.
    exchange.turn = answering.then((sent) => this.#untilStored(sent)).catch(() => {});
    return answering;
  }

  /** @param {string} key */
  #exchangeOf(key) {
    const exchange = this.#exchanges.get(key) ?? { own: 0, isFull: false, turn: Promise.resolve() };
    this.#exchanges.set(key, exchange);
    if (this.#exchanges.size > REMEMBERED_EXCHANGES_MAX) {
      const [oldest] = this.#exchanges.keys();
      this.#exchanges.delete(oldest);
    }
    return exchange;
  }

  /**
   * No sender fills more than half of an exchange, and the first message of a bot has a place.
   * @param {Question} question
   * @param {number} own
   */
  async #isFull({ conversation, message }, own) {
    const { uid, exchangeMessagesMax: bound } = this.#chat;
    const body = { ...fieldsOf(conversation), limit: PAGE_MESSAGES };
    // Without the history, the depth and the own count still end the exchange.
    const page = await this.#chat.call("/channel/messagesync", body).catch(() => ({}));
    const counts = countsIn(markOf(message).origin, (page.messages ?? []).map(storedMessage));
    const mine = Math.max(own, counts.get(uid) ?? 0);
    counts.set(message.sender, counts.get(message.sender) ?? 1).set(uid, mine);
    const share = Math.max(1, Math.floor(bound / 2));
    const taken = [...counts.values()].reduce((sum, one) => sum + Math.min(one, share) + 1, 0);
    return mine > 0 && (mine >= share || taken > bound);
  }

  /** @param {Message | null} message */
  async #untilStored(message) {
    while (message?.state === "sending" && this.#chat.state !== "ended") {
      await new Promise((resolve) => {
        const stop = this.#chat.on("change", () => resolve(stop()));
      });
    }
  }
}

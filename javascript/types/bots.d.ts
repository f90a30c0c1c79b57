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
    /** @param {Chat} chat */
    constructor(chat: Chat);
    /**
     * Answer a message in its conversation or thread, with the content and the options of
     * `Conversation.send`. Return the answer. Return null for the bot's own message, and if the
     * exchange has ended.
     * @param {Question} question
     * @param {string | import("./message.js").Payload} content
     * @param {{replyTo?: Message, mention?: string[] | "all"}} [options]
     * @returns {Promise<Message | null>}
     */
    answer(question: Question, content: string | import("./message.js").Payload, options?: {
        replyTo?: Message;
        mention?: string[] | "all";
    }): Promise<Message | null>;
    #private;
}
export type Chat = import("./chat.js").Chat;
export type Conversation = import("./conversation.js").Conversation;
export type Message = import("./message.js").Message;
/**
 * The value of the event `message`.
 */
export type Question = {
    conversation: Conversation;
    message: Message;
};

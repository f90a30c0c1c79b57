export class Bot {
    /** @param {Chat} chat */
    constructor(chat: Chat);
    /**
     * Answer a message in its conversation or thread. Return the answer, or null if the message is the
     * bot's own, or if bots have answered each other too often.
     * @param {Question} question The value of the event `message`.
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
export type Question = {
    conversation: Conversation;
    message: Message;
};

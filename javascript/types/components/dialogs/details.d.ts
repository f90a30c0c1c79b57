/**
 * Show the dialog. It follows the changes of other people and devices. The `inbox` of <zmqim-chat>
 * adds the buttons that delete a chat and manage a group.
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {InboxView | null} inbox
 */
export function showDetails(ui: Context, conversation: Conversation, inbox: InboxView | null): void;
export { showPerson } from "./person_card.js";
export type Member = Conversation["members"][number];
import type { Context } from "../context.js";
import type { Conversation } from "../../conversation.js";
import type { InboxView } from "../views/inbox_view.js";

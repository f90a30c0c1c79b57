// Registers <zmqim-chat>, <zmqim-conversation> and <zmqim-badge>. See docs/build/elements.md.

import { ChatElement } from "./elements/chat_element.js";
import { define } from "./elements/client_element.js";

export { BadgeElement } from "./badge.js";
export { ConversationElement } from "./conversation.js";
export { ChatElement };

define("zmqim-chat", ChatElement);

// Registers <zmqim-chat>, <zmqim-conversation> and <zmqim-badge>. See docs/build/elements.md.

import { BadgeElement } from "./elements/badge_element.js";
import { ChatElement } from "./elements/chat_element.js";
import { define } from "./elements/client_element.js";
import { ConversationElement } from "./elements/conversation_element.js";

export { BadgeElement, ChatElement, ConversationElement };

define("zmqim-badge", BadgeElement);
define("zmqim-conversation", ConversationElement);
define("zmqim-chat", ChatElement);

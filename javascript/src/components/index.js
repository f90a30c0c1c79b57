// Registers <zmqim-chat>, <zmqim-conversation> and <zmqim-badge>. See docs/build/elements.md.

import { BadgeElement } from "./elements/badge_element.js";
import { ChatElement } from "./elements/chat_element.js";
import { define } from "./elements/client_element.js";
import { ConversationElement } from "./elements/conversation_element.js";

/** @typedef {import("./elements/types.js").ElementEvents} ElementEvents */
/** @typedef {import("./elements/types.js").MenuEntry} MenuEntry */
/** @typedef {import("./elements/types.js").MessageMenu} MessageMenu */
/** @typedef {import("./elements/types.js").People} People */
/** @typedef {import("./elements/types.js").Renderer} Renderer */
/** @typedef {import("./elements/types.js").Subject} Subject */
/** @typedef {import("./elements/types.js").Texts} Texts */

export { BadgeElement, ChatElement, ConversationElement };

define("zmqim-badge", BadgeElement);
define("zmqim-conversation", ConversationElement);
define("zmqim-chat", ChatElement);

// Registers only <zmqim-conversation>, for a smaller bundle.

import { define } from "./elements/client_element.js";
import { ConversationElement } from "./elements/conversation_element.js";

export { ConversationElement };

define("zmqim-conversation", ConversationElement);

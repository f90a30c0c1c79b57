export { ConversationElement };
import { ConversationElement } from "./elements/conversation_element.js";

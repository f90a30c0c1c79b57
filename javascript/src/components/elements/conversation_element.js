// @ts-nocheck
// <zmqim-conversation>: one conversation, for the page of an order, a ticket or an assistant.

import { CONTROLS } from "../styles/controls.js";
import { MESSAGE_STYLE } from "../styles/messages.js";
import { TALK_STYLE } from "../styles/talk.js";
import { THEME } from "../styles/theme.js";
import { SingleView } from "../views/single_view.js";
import { TalkElement } from "./talk_element.js";

export class ConversationElement extends TalkElement {
  static observedAttributes = [...TalkElement.observedAttributes, "channel", "type"];
  static styles = [THEME, CONTROLS, TALK_STYLE, MESSAGE_STYLE];

  createView(ui) {
    return new SingleView(ui);
  }
}

TalkElement.addAttributes(ConversationElement, { channel: String, type: Number });

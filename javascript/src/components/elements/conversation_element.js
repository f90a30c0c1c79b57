// <zmqim-conversation>: one conversation, for the page of an order, a ticket or an assistant.

import { liveView } from "../live/on_demand.js";
import { CONTROLS } from "../styles/controls.js";
import { MESSAGE_STYLE } from "../styles/messages.js";
import { TALK_STYLE } from "../styles/talk.js";
import { THEME } from "../styles/theme.js";
import { SingleView } from "../views/single_view.js";
import { TalkElement } from "./talk_element.js";

/** @import { Context } from "../context.js" */

export class ConversationElement extends TalkElement {
  static observedAttributes = [...TalkElement.observedAttributes, "channel", "type", "watch"];
  static styles = [THEME, CONTROLS, TALK_STYLE, MESSAGE_STYLE];

  constructor() {
    super();
    /** @type {string | undefined} The id of a group, or the uid of the other person. */
    this.channel;
    /** @type {number | undefined} 1 for a person, 2 (default) for a group. */
    this.type;
    /** @type {boolean | undefined} Watch `channel` as a live room. */
    this.watch;
  }

  /**
   * @protected
   * @param {Context} ui
   * @returns {import("./client_element.js").View}
   */
  createView(ui) {
    return this.watch ? liveView(ui) : new SingleView(ui);
  }
}

TalkElement.addAttributes(ConversationElement, { channel: String, type: Number, watch: Boolean });

// @ts-nocheck
// <zmqim-chat>: the list of conversations and the open one.

import { CONTROLS } from "../styles/controls.js";
import { INBOX_STYLE } from "../styles/inbox.js";
import { MESSAGE_STYLE } from "../styles/messages.js";
import { TALK_STYLE } from "../styles/talk.js";
import { THEME } from "../styles/theme.js";
import { TEXTS } from "../texts/chat.js";
import { INBOX_TEXTS } from "../texts/inbox.js";
import { InboxView } from "../views/inbox_view.js";
import { TalkElement } from "./talk_element.js";

export class ChatElement extends TalkElement {
  static styles = [THEME, CONTROLS, TALK_STYLE, MESSAGE_STYLE, INBOX_STYLE];
  static builtInTexts = { ...TEXTS, ...INBOX_TEXTS };

  createView(ui, place) {
    return new InboxView(ui, place);
  }

  /** True while the element shows the list or the conversation, but not both. */
  get isNarrow() {
    return this.view?.isNarrow ?? false;
  }

  /** Show a conversation, or with null the list. Options: `thread`, `message` and `focus`. */
  async open(channel, options = {}) {
    await this.#needView().open(channel, options);
  }

  /** Show the group of an invite link, and let the user join it. */
  async join(code) {
    await this.#needView().join(code);
  }

  #needView() {
    if (!this.view)
      throw new TypeError("put <zmqim-chat> on the page and give it a token or a chat first");
    return this.view;
  }
}

TalkElement.addProperties(ChatElement, ["findPeople", "inviteAddress", "logOut"]);

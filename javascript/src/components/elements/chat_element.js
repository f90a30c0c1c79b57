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

/** @import { Channel } from "../../client/message.js" */
/** @import { Context } from "../context.js" */
/** @import { Place } from "../views/inbox_view.js" */

/** @typedef {{uid: string, name?: string}[]} Found */

export class ChatElement extends TalkElement {
  static styles = [THEME, CONTROLS, TALK_STYLE, MESSAGE_STYLE, INBOX_STYLE];
  static builtInTexts = { ...TEXTS, ...INBOX_TEXTS };

  constructor() {
    super();
    /** @type {((words: string) => Promise<Found> | Found) | undefined} */
    this.findPeople;
    /** @type {((code: string) => string) | undefined} The address of the page that calls `join(code)`. */
    this.inviteAddress;
    /** @type {(() => unknown) | undefined} With this function, the profile has the button "Log out". */
    this.logOut;
  }

  /**
   * @protected
   * @param {Context} ui
   * @param {Place | null} [place]
   */
  createView(ui, place) {
    return new InboxView(ui, place);
  }

  /** True while the element shows the list or the conversation, but not both. */
  get isNarrow() {
    return this.view?.isNarrow ?? false;
  }

  /**
   * Show a conversation, or with null the list. `thread` and `message` are sequences.
   * @param {Channel | null} channel
   * @param {{thread?: number, message?: number, focus?: boolean}} [options]
   */
  async open(channel, options = {}) {
    while (this.languageWait) await this.languageWait;
    await this.#needView().open(channel, options);
  }

  /**
   * Show the group of an invite link, and let the user join it.
   * @param {string} code
   */
  async join(code) {
    while (this.languageWait) await this.languageWait;
    await this.#needView().join(code);
  }

  #needView() {
    const { view } = this;
    if (!(view instanceof InboxView))
      throw new TypeError("put <zmqim-chat> on the page and give it a token or a chat first");
    return view;
  }
}

TalkElement.addProperties(ChatElement, ["findPeople", "inviteAddress", "logOut"]);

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

/**
 * The people whom `findPeople` has found.
 * @typedef {{uid: string, name?: string}[]} Found
 */

/**
 * The list of conversations, and the open conversation. Below a width of 720 px, it shows one at a
 * time. Only this element has the search, the profile, and the buttons that create and manage
 * groups. The search in messages needs `[search]` in the topology.
 *
 * A right click or a long press on a conversation offers "Mark as unread", and so do its settings.
 * @slot account - Replaces the user's name above the list.
 * @slot footer - Below the list.
 * @csspart list - The side with the list of conversations.
 * @csspart account - The user's name and avatar above the list.
 * @csspart row - Each conversation in the list.
 */
export class ChatElement extends TalkElement {
  static styles = [THEME, CONTROLS, TALK_STYLE, MESSAGE_STYLE, INBOX_STYLE];
  static builtInTexts = { ...TEXTS, ...INBOX_TEXTS };

  constructor() {
    super();
    /**
     * Your own search for people. Without it, "New chat" offers the people whom the user knows, and
     * accepts any typed uid. With it, the user chooses among the known people and your results.
     * If the chosen person's profile has no name, this tab shows the name from your result.
     * @type {((words: string) => Promise<Found> | Found) | undefined}
     */
    this.findPeople;
    /**
     * Returns the address of an invite link. That page calls `join(code)`. Without this function,
     * admins can answer requests to join, but cannot create links.
     * @type {((code: string) => string) | undefined}
     */
    this.inviteAddress;
    /**
     * Adds "Log out" to the user's profile. On a click, the element removes the offline copy, the
     * drafts and the unsent messages. It then calls this function, and closes its client
     * within 2 s. Let the function call `chat.logOut()`, which ends the login on the server.
     * @type {(() => unknown) | undefined}
     */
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
   * Show a conversation, or with null the list. `thread` and `message` are sequence numbers.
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

// The base of the two elements that show messages.

import { element } from "../../elements.js";
import { ClientElement } from "./client_element.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Lookup } from "../texts/lookup.js" */
/** @import { Problem } from "./problems.js" */
/** @import { MessageMenu, People, Renderer, Subject } from "./types.js" */

/**
 * These elements show messages. They are 600 px high until you give them a `height`, and render at
 * most 140 messages at a time. They offer only what `features` in the topology's `[me]` allows.
 * Files and voice notes need `[files]`. Without it, users can send only pictures, which shrink to
 * fit into their message.
 *
 * # Reading and writing
 *
 * - A chat or thread opens at a divider before its first unread message. A message counts as read
 *   once the user has seen its end or a later message. The button that leads to the newest message
 *   marks all.
 * - Enter sends, and Shift+Enter starts a new line. On a touch screen, Enter starts a new line, and
 *   the button or Ctrl+Enter sends.
 * - Arrow Up in an empty field edits the user's last message. An unfinished edit waits while
 *   another chat is open, and the browser warns before a reload drops it.
 * - Each conversation and thread keeps its draft and the message that the draft answers, even over
 *   a reload of the tab.
 * - Up to 100 picked, pasted or dropped files wait above the field. The text becomes the caption of
 *   the first picture, or else of the first file. The browser warns before a reload drops them.
 * - The emoji picker has groups and skin tones. It shows what the device's font has, and has no
 *   flags. Its search knows the names in English and in each built-in language.
 * - Tab passes a list of messages or chats at one row, and Arrow Up and Arrow Down move between the
 *   rows. Enter opens a message's menu, and so does a long press on a touch screen.
 * - A click on a name or an avatar opens the person's card, to write, block or report.
 * - A text highlights the names that its payload's `mention` lists. A payload with
 *   `forwarded: true` gets a mark. Audio with `recorded: true` shows without its file's name.
 * - A notice says why the user cannot write: the account is deleted, the group is disbanded, only
 *   admins may write, or the user is muted. The last two need the feature `groups`.
 *
 * # Links and Markdown
 *
 * Plain texts get links for `http`, `https`, `www.` and e-mail addresses. A streamed answer shows
 * Markdown, even while it grows: emphasis, headings, code with a copy button, lists, quotes, tables
 * and links.
 *
 * HTML stays text. A picture becomes a link, because its address could leak the conversation. Only
 * an `http` or `https` address can be the target of a label, and each link shows its host.
 *
 * @slot header - The end of the conversation's header.
 * @slot tools - Beside the message field, for example for your own emoji picker.
 * @slot empty - The content of a conversation without messages.
 * @csspart frame - The whole element.
 * @csspart connection - The notice about the connection.
 * @csspart conversation - The open conversation.
 * @csspart header - The header of the conversation.
 * @csspart subject - The subject card.
 * @csspart messages - The list of messages. In a right-to-left page, `direction: ltr` keeps the
 *   user's own bubbles on the right.
 * @csspart divider - The line before the first unread message.
 * @csspart bubble - Each bubble.
 * @csspart own-bubble - Each bubble of the user.
 * @csspart answer - Each button that a message offers.
 * @csspart mention - Each mention in a text.
 * @csspart face - Each avatar.
 * @csspart composer - The message field with its buttons.
 * @csspart emoji-button - The button of the emoji picker. `display: none` hides it.
 */
export class TalkElement extends ClientElement {
  constructor() {
    super();
    /**
     * A function for each of your payload types, by `type`. Its node stays in your page, so your
     * styles apply. Any member can send any payload. So check `message.sender` before you trust a
     * payload, and never use it as HTML. If a function throws, the element fires `zmqim-error` with
     * the code `renderer_failed`.
     * @type {Record<number, Renderer> | undefined}
     */
    this.renderers;
    /**
     * Renders Markdown with your own library. The library must treat each text as untrusted.
     * @type {((text: string, message: Message) => Node) | undefined}
     */
    this.markdown;
    /**
     * Chooses the messages that are Markdown. By default, only streamed answers are.
     * @type {((message: Message) => boolean | undefined) | undefined}
     */
    this.usesMarkdown;
    /**
     * Names and other facts from your own data about users.
     * @type {People | undefined}
     */
    this.people;
    /**
     * Changes the menu of each message.
     * @type {MessageMenu | undefined}
     */
    this.messageMenu;
    /**
     * The card above the messages, or a function that returns the card of a conversation. Without
     * it, a group shows the `subject` in its `extra`.
     * @type {Subject | ((conversation: Conversation) => Subject | undefined) | undefined}
     */
    this.subject;
    /**
     * The folder from which the `subject` in a group's `extra` may load its picture, such as
     * "https://cdn.example.com/listings/". A group's admins can write `extra`, and a picture on
     * their own host would tell them who reads. So by default only files of the chat server load.
     * @type {string | undefined}
     */
    this.subjectPictures;
    /**
     * The browser's Back button closes a picture, and a conversation or thread that covers the
     * list. Give this to one element of a page. The entries in the history keep your address and
     * your `history.state`, and add the key `zmqim`.
     * @attr back-button
     * @type {boolean | undefined}
     */
    this.backButton;
  }

  /**
   * The open conversation, or null.
   * @returns {Conversation | null}
   */
  get conversation() {
    return this.view?.talk?.open ?? null;
  }

  /**
   * Insert a text into the message field, at the caret.
   * @param {string} text
   */
  insertText(text) {
    this.view?.talk?.insertText(text);
  }

  /**
   * @protected
   * @param {Lookup} texts
   * @param {Problem | null} problem
   */
  showWithoutClient({ say }, problem) {
    const text = element(
      "p",
      { class: "idle", role: "status" },
      say(problem ? "unavailable" : "connecting"),
    );
    this.shadowRoot?.replaceChildren(element("div", { class: "frame", part: "frame" }, text));
  }
}

ClientElement.addAttributes(TalkElement, { backButton: Boolean });
ClientElement.addProperties(TalkElement, [
  "renderers",
  "markdown",
  "usesMarkdown",
  "people",
  "messageMenu",
  "subject",
  "subjectPictures",
]);

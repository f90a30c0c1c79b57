// The base of the two elements that show messages.

import { element } from "../../elements.js";
import { ClientElement } from "./client_element.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Lookup } from "../texts/lookup.js" */
/** @import { Problem } from "./problems.js" */
/** @import { MessageMenu, People, Renderer } from "./types.js" */

export class TalkElement extends ClientElement {
  constructor() {
    super();
    /** @type {Record<number, Renderer> | undefined} By the `type` of a payload. */
    this.renderers;
    /** @type {((text: string, message: Message) => Node) | undefined} Draws Markdown. */
    this.markdown;
    /** @type {((message: Message) => boolean | undefined) | undefined} By default only streamed answers. */
    this.usesMarkdown;
    /** @type {People | undefined} */
    this.people;
    /** @type {MessageMenu | undefined} */
    this.messageMenu;
    /** @type {boolean | undefined} The browser's Back button leaves a conversation, a thread or a picture. */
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
   * Write a text into the message field, at the caret.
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
]);

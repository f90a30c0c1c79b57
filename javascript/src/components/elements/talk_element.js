// @ts-nocheck
// The base of the two elements that show messages.

import { element } from "../../elements.js";
import { ClientElement } from "./client_element.js";

export class TalkElement extends ClientElement {
  /** The open conversation, or null. */
  get conversation() {
    return this.view?.talk.open ?? null;
  }

  /** Write a text into the message field, at the caret. */
  insertText(text) {
    this.view?.talk.insertText(text);
  }

  showWithoutClient({ say }, problem) {
    const text = element(
      "p",
      { class: "idle", role: "status" },
      say(problem ? "unavailable" : "connecting"),
    );
    this.shadowRoot.replaceChildren(element("div", { class: "frame", part: "frame" }, text));
  }
}

ClientElement.addProperties(TalkElement, ["renderers", "markdown", "usesMarkdown", "people"]);

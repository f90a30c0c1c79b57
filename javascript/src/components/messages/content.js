// The content of a message: a node of the app, a file, Markdown or plain text. Each node stays as
// long as it can, so that a reaction neither stops a video nor ends a selection.

import { element } from "../../elements.js";
import { arrange } from "../drawing.js";
import { Attachment } from "../files/attachment.js";
import { prepareViewer } from "../files/viewer.js";
import { markdownFor } from "../markdown/on_demand.js";
import { uidsMentionedBy } from "../writing/mentions.js";
import { copyText } from "./clipboard.js";
import { withMentions } from "./mention_marks.js";
import { describe, isNotice, usesMarkdown } from "./summaries.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */
/** @import { Markdown } from "../markdown/index.js" */

const ONLY_EMOJI =
  /^(?:\p{Extended_Pictographic}[\u{FE0F}\u{1F3FB}-\u{1F3FF}]?(?:\u{200D}\p{Extended_Pictographic}\u{FE0F}?)*){1,3}$/u;
let slotCount = 0;

export class Content {
  #ui;
  #message;
  #actions;
  #shows = "";
  /** @type {HTMLElement | null} */
  #node = null;
  /** @type {Attachment | null} */
  #attachment = null;
  /** @type {Markdown | null} */
  #markdown = null;
  /** @type {{holder: HTMLElement, slot: HTMLElement} | null} A node of the app lies outside of the shadow root, where the app's styles apply. */
  #slotted = null;

  /**
   * @param {Context} ui
   * @param {Message} message
   * @param {{discard: (message: Message) => unknown}} actions
   */
  constructor(ui, message, actions) {
    this.#ui = ui;
    this.#message = message;
    this.#actions = actions;
  }

  /**
   * Return the element for the present state of the message.
   * @param {Conversation} conversation
   * @returns {HTMLElement}
   */
  draw(conversation) {
    const { host, chat } = this.#ui;
    const message = this.#message;
    const { payload, stream, version, isDeleted } = message;
    const renderer = Number.isInteger(payload.type) && host.renderers?.[Number(payload.type)];
    const isMarkdown = usesMarkdown(this.#ui, message);
    const text =
      message.text || (stream || message.file ? "" : describe(this.#ui, message, chat.uid));
    // Without a network, the parser may not load. The text then shows with its marks.
    const Parser = isMarkdown ? markdownFor(this.#ui) : undefined;
    const hooks = [Boolean(renderer), isMarkdown, Boolean(host.markdown), Boolean(Parser)];
    const names = uidsMentionedBy(message).map(this.#ui.personName);
    const shows = JSON.stringify([
      text,
      version,
      stream?.isOpen,
      isDeleted,
      message.id,
      hooks,
      names,
    ]);
    if (shows !== this.#shows) {
      this.#shows = shows;
      const own =
        (renderer && this.#ask(() => renderer(message, { chat, conversation }))) ||
        (isMarkdown && host.markdown && this.#ask(() => host.markdown?.(text, message)));
      if (!own) this.end();
      if (message.file?.kind === "picture") prepareViewer();
      this.#node = own
        ? this.#slot(own)
        : message.file
          ? null
          : Parser
            ? this.#rich(text, Parser)
            : this.#plain(text);
    }
    return (
      this.#node ?? (this.#attachment ??= new Attachment(this.#ui, message, this.#actions)).draw()
    );
  }

  /** Take the app's node off the page. */
  end() {
    this.#slotted?.holder.remove();
    this.#slotted = null;
  }

  /**
   * Any user may have written the payload, so one failing renderer must not stop the others.
   * @param {() => Node | null | undefined} render
   */
  #ask(render) {
    try {
      return render();
    } catch (error) {
      console.error(error);
      this.#ui.emit("error", {
        error,
        code: "renderer_failed",
        hint: "Any member can send any payload.",
      });
      return null;
    }
  }

  /** @param {Node} node */
  #slot(node) {
    if (!this.#slotted) {
      const name = `zmqim-content-${++slotCount}`;
      const holder = this.#ui.host.appendChild(element("div", { slot: name }));
      this.#slotted = { holder, slot: element("slot", { name, class: "own-content" }) };
    }
    const { holder, slot } = this.#slotted;
    if (holder.firstChild !== node) holder.replaceChildren(node);
    return slot;
  }

  /**
   * @param {string} text
   * @param {typeof Markdown} Parser
   */
  #rich(text, Parser) {
    const ui = this.#ui;
    const isStreaming = Boolean(this.#message.stream?.isOpen);
    this.#markdown ??= new Parser({
      copyLabel: ui.say("copyText"),
      copy: (code) => copyText(ui, code),
      withLinks: (part) => withMentions(ui, this.#message, part),
    });
    const node = this.#markdown.show(text, { isStreaming });
    const around = node.parentElement ?? element("div", { class: "text rich" });
    arrange(around, [node, this.#caret()]);
    return around;
  }

  /** @param {string} text */
  #plain(text) {
    if (isNotice(this.#message)) return element("span", {}, text);
    const kind = `text ${ONLY_EMOJI.test(text) ? "emoji" : ""}`;
    return element(
      "div",
      { class: kind, dir: "auto" },
      withMentions(this.#ui, this.#message, text),
      this.#caret(),
    );
  }

  #caret() {
    return (
      this.#message.stream?.isOpen &&
      element("span", { class: "caret", role: "img", "aria-label": this.#ui.say("writing") })
    );
  }
}

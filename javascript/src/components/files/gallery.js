// Shows the pictures of a conversation or thread on the whole screen, one at a time. A tap switches
// between the whole picture and a large one that scrolls. Buttons, arrow keys and swipes move on.

import { fileIdIn } from "../../client/files/shapes.js";
import { element, icon } from "../../elements.js";
import { wordsOf } from "../messages/summaries.js";
import { addStyle } from "../styles/sheets.js";

/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

/** @typedef {-1 | 1} Step To the older or the newer pictures. */

/** Maximum number of pages that one move searches for a picture. When reached: the picture stays,
 * and the next move goes on. */
const PAGES_MAX = 10;
const SWIPE_PX = 50;

const STYLE = `
.viewer { width: 100%; max-width: none; height: 100%; max-height: none; padding: 0; border: 0; background: #0a0e0d; color-scheme: dark; color: var(--_text); }
.viewer[open] { display: flex; flex-direction: column; }
.viewer-head { display: flex; align-items: center; gap: 4px; padding-block: 8px 8px; padding-inline: 16px 8px; }
.viewer-head strong { flex: 1; }
.viewer .icon-button { width: 44px; height: 44px; color: inherit; }
.viewer-picture { display: flex; flex: 1; min-height: 0; padding: 0; overflow: auto; border: 0; background: none; outline-offset: -2px; cursor: zoom-in; }
.viewer-picture > * { flex: none; width: 100%; height: 100%; margin: auto; object-fit: scale-down; }
.viewer-picture[aria-pressed="true"] { cursor: zoom-out; }
.viewer-picture[aria-pressed="true"] > * { width: auto; max-width: 200%; height: auto; }
.viewer-picture[aria-pressed="false"] { touch-action: pan-y pinch-zoom; }
.viewer > .icon-button { position: absolute; top: 50%; border-radius: 50%; background: #000a; color: #fff; }
.viewer > [aria-disabled="true"] { opacity: 0.3; cursor: default; }
.viewer-previous { inset-inline-start: 8px; }
.viewer-next { inset-inline-end: 8px; }
.viewer-next svg { rotate: 180deg; }
.viewer-caption { flex: none; max-height: 25%; padding: 12px 16px 20px; overflow-y: auto; text-align: center; white-space: pre-wrap; overflow-wrap: anywhere; }
`;

/**
 * The page loads no picture of another host.
 * @param {Message} message
 */
const isPicture = ({ file, state }) =>
  state === "sent" &&
  file?.kind === "picture" &&
  (Boolean(fileIdIn(file.url)) || /^data:/i.test(file.url));

export class Gallery {
  #ui;
  #place;
  #message;
  #url = "";
  #isMoving = false;
  /** @type {HTMLDialogElement} */
  #dialog;
  #name = element("strong", { class: "truncate", role: "status" });
  #caption = element("p", { class: "viewer-caption", dir: "auto", tabindex: 0 });
  /** @type {HTMLButtonElement} */
  #zoom;
  #download;
  #buttons;
  #original = element("img");

  /**
   * @param {Context} ui
   * @param {Message} message
   * @param {HTMLImageElement} preview The picture in its bubble.
   */
  constructor(ui, message, preview) {
    this.#ui = ui;
    this.#message = message;
    this.#place = ui.place;
    /** @type {(name: string, kind?: string) => Record<string, string>} */
    const labelled = (name, kind = "") => ({
      class: `icon-button ${kind}`,
      "aria-label": ui.say(name),
      title: ui.say(name),
    });
    /** @type {(step: Step, name: string, kind: string) => HTMLElement} */
    const mover = (step, name, kind) =>
      element("button", { ...labelled(name, kind), onclick: () => this.#move(step) }, icon("back"));
    this.#buttons = [
      mover(-1, "previousPicture", "viewer-previous"),
      mover(1, "nextPicture", "viewer-next"),
    ];
    this.#zoom = element("button", {
      class: "viewer-picture",
      "aria-label": ui.say("zoom"),
      onclick: () => this.#setLarge(!this.#isLarge),
    });
    this.#download = element("a", { ...labelled("download"), download: true }, icon("download"));
    const close = {
      ...labelled("close", "viewer-close"),
      autofocus: true,
      onclick: () => this.#dialog.close(),
    };
    this.#dialog = element(
      "dialog",
      { class: "viewer", onkeydown: (event) => this.#takeKey(event) },
      element(
        "div",
        { class: "viewer-head" },
        this.#name,
        this.#download,
        element("button", close, icon("close")),
      ),
      this.#zoom,
      this.#buttons,
      this.#caption,
    );
    this.#watchSwipes();
    const stop = ui.on("change", () => this.#draw());
    this.#dialog.addEventListener("close", () => {
      stop();
      this.#dialog.remove();
    });
    addStyle(ui.root, STYLE);
    ui.showDialog(this.#dialog);
    this.#show(message, preview);
  }

  get #isLarge() {
    return this.#zoom.getAttribute("aria-pressed") === "true";
  }

  /** @param {boolean} isLarge */
  #setLarge(isLarge) {
    this.#zoom.setAttribute("aria-pressed", String(isLarge));
  }

  /**
   * @param {Message} message
   * @param {HTMLImageElement} [preview]
   */
  #show(message, preview) {
    const ui = this.#ui;
    this.#message = message;
    this.#url = message.file?.url ?? "";
    const name = ui.personName(message.sender);
    const alt = ui.say("pictureOf", { name });
    this.#name.textContent = name;
    this.#dialog.setAttribute("aria-label", alt);
    const src =
      preview?.src || ui.chat.fileAddress(this.#url, { thumbnail: Boolean(fileIdIn(this.#url)) });
    const small = preview?.naturalWidth
      ? copyOf(preview, alt)
      : element("img", { alt, src: src || null });
    // The small picture stays if the browser cannot show the original, as most cannot with HEIC.
    /** @type {HTMLImageElement} */
    const original = element("img", { alt, onload: () => small.replaceWith(original) });
    this.#original = original;
    this.#zoom.replaceChildren(small);
    this.#setLarge(false);
    this.#draw();
  }

  #draw() {
    const { chat } = this.#ui;
    const url = this.#url;
    // The message was recalled or replaced.
    if (this.#message.file?.url !== url) return this.#dialog.close();
    this.#caption.textContent = wordsOf(this.#message);
    this.#caption.hidden = !this.#caption.textContent;
    // A disabled button would lose the focus, and with it the arrow keys.
    this.#buttons[0].setAttribute(
      "aria-disabled",
      String(!this.#neighbour(-1) && !this.#hasPage(-1)),
    );
    this.#buttons[1].setAttribute(
      "aria-disabled",
      String(!this.#neighbour(1) && !this.#hasPage(1)),
    );
    const address = chat.fileAddress(url, { download: true });
    this.#download.hidden = !address;
    if (!address) return;
    this.#download.href = address;
    if (!this.#original.src && fileIdIn(url)) this.#original.src = chat.fileAddress(url) ?? "";
  }

  /** @param {Step} step */
  #neighbour(step) {
    const own = this.#message.sequence || Infinity;
    /** @param {Message} one */
    const fits = (one) => Math.sign(one.sequence - own) === step && isPicture(one);
    const messages = this.#place?.messages ?? [];
    return step < 0 ? messages.findLast(fits) : messages.find(fits);
  }

  /** @param {Step} step */
  #hasPage(step) {
    return step < 0 ? this.#place?.hasOlder : this.#place?.hasNewer;
  }

  /** @param {Step} step */
  async #move(step) {
    if (this.#isMoving) return;
    this.#isMoving = true;
    try {
      for (let count = 0; count < PAGES_MAX; count++) {
        if (this.#neighbour(step) || !this.#hasPage(step) || !this.#dialog.open) break;
        await (step < 0 ? this.#place?.loadOlder() : this.#place?.loadNewer());
      }
      const next = this.#neighbour(step);
      if (next) this.#show(next);
    } catch (error) {
      this.#ui.tell(error);
    }
    this.#isMoving = false;
  }

  /** @param {boolean} isToRight */
  #moveSideways(isToRight) {
    this.#move(isToRight === (getComputedStyle(this.#dialog).direction === "ltr") ? 1 : -1);
  }

  /** @param {KeyboardEvent} event The arrows scroll a large picture. */
  #takeKey(event) {
    if (this.#isLarge || event.altKey || !["ArrowLeft", "ArrowRight"].includes(event.key)) return;
    event.preventDefault();
    this.#moveSideways(event.key === "ArrowRight");
  }

  #watchSwipes() {
    /** @type {PointerEvent | null} */
    let start = null;
    this.#zoom.addEventListener("pointerdown", (event) => {
      start = event.isPrimary && event.pointerType !== "mouse" && !this.#isLarge ? event : null;
    });
    this.#zoom.addEventListener("pointerup", ({ clientX, clientY }) => {
      if (!start) return;
      const [across, down] = [clientX - start.clientX, clientY - start.clientY];
      start = null;
      if (Math.abs(across) > Math.max(SWIPE_PX, Math.abs(down))) this.#moveSideways(across < 0);
    });
  }
}

/**
 * A canvas needs no second download, for which the network or the signature may be gone.
 * @param {HTMLImageElement} preview
 * @param {string} label
 */
function copyOf(preview, label) {
  const { naturalWidth: width, naturalHeight: height } = preview;
  const canvas = element("canvas", { width, height, role: "img", "aria-label": label });
  canvas.getContext("2d")?.drawImage(preview, 0, 0);
  return canvas;
}

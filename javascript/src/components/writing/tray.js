// The files that wait above the field, while the person writes their caption.

import { element, icon } from "../../elements.js";
import { arrange } from "../drawing.js";
import { sizeText } from "../texts/formats.js";

/** @import { Context } from "../context.js" */
/** @import { Place } from "./drafts.js" */

/** @typedef {{file: File, item: HTMLElement, address: string}} Entry */

const FILES_MAX = 100;

/**
 * Some systems know no type for a picture of an iPhone.
 * @param {File} file
 */
export const isPicture = ({ type, name }) => type.startsWith("image/") || /\.hei[cf]$/i.test(name);

export class Tray {
  #ui;
  #list;
  #removed;
  /** @type {Map<Place | null, Entry[]>} Each conversation and thread keeps its own files. */
  #waiting = new Map();
  /** @type {Place | null} */
  #place = null;

  /**
   * `removed()` is called when the person has removed a file.
   * @param {Context} ui
   * @param {HTMLElement} list
   * @param {() => void} removed
   */
  constructor(ui, list, removed) {
    this.#ui = ui;
    this.#list = list;
    this.#removed = removed;
    ui.listen(window, "beforeunload", (event) => this.#waiting.size && event.preventDefault());
    ui.atEnd(() =>
      [...this.#waiting.values()].flat().forEach(({ address }) => URL.revokeObjectURL(address)),
    );
  }

  get files() {
    return this.#entries.map(({ file }) => file);
  }

  /** @param {Place} place */
  open(place) {
    this.#place = place;
    this.#keep(this.#entries);
  }

  /** @param {File[]} files */
  add(files) {
    files = files.filter((file) => this.#accepts(file));
    const room = FILES_MAX - this.#entries.length;
    if (files.length > room)
      this.#ui.toast(this.#ui.say("tooManyFiles", { count: FILES_MAX }), "bad");
    this.#keep([...this.#entries, ...files.slice(0, room).map((file) => this.#entryOf(file))]);
  }

  /**
   * Refuse a file that can never be sent, before it takes a caption with it.
   * @param {File} file
   */
  #accepts(file) {
    const { chat, say, toast } = this.#ui;
    if (chat.files ? file.size <= chat.files.bytesMax : isPicture(file)) return true;
    const size = chat.files && sizeText(this.#ui, chat.files.bytesMax);
    const why = size
      ? say("failed", { problem: say("refusedSize", { size }) })
      : say("onlyPictures");
    toast(`${file.name} · ${why}`, "bad");
    return false;
  }

  /** Empty the tray, and return its files. */
  take() {
    const { files } = this;
    this.#keep([]);
    return files;
  }

  get #entries() {
    return this.#waiting.get(this.#place) ?? [];
  }

  /** @param {Entry[]} entries */
  #keep(entries) {
    for (const one of this.#entries) if (!entries.includes(one)) URL.revokeObjectURL(one.address);
    if (entries.length) this.#waiting.set(this.#place, entries);
    else this.#waiting.delete(this.#place);
    arrange(
      this.#list,
      entries.map(({ item }) => item),
    );
    this.#list.hidden = entries.length === 0;
  }

  /**
   * @param {File} file
   * @returns {Entry}
   */
  #entryOf(file) {
    const address = isPicture(file) ? URL.createObjectURL(file) : "";
    const card = element(
      "span",
      { class: "tray-file small", title: file.name },
      icon("file"),
      element("span", { class: "truncate", dir: "auto" }, file.name),
      element("bdi", { class: "muted" }, sizeText(this.#ui, file.size)),
    );
    /** @param {{target: Element}} event */
    const onerror = ({ target }) => target.replaceWith(card);
    const onclick = () => {
      this.#keep(this.#entries.filter((one) => one.item !== item));
      this.#removed();
    };
    const item = element(
      "li",
      {},
      address ? element("img", { alt: file.name, loading: "lazy", onerror, src: address }) : card,
      element(
        "button",
        {
          class: "icon-button",
          "aria-label": this.#ui.say("remove", { name: file.name }),
          onclick,
        },
        icon("close"),
      ),
    );
    return { file, item, address };
  }
}

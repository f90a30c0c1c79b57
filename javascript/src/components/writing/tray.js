// @ts-nocheck
// The files that wait above the field, while the person writes the caption of a picture.

import { element, icon } from "../../elements.js";
import { arrange } from "../drawing.js";

const FILES_MAX = 100;

/** Some systems know no type for a picture of an iPhone. */
export const isPicture = ({ type, name }) => type.startsWith("image/") || /\.hei[cf]$/i.test(name);

export class Tray {
  #ui;
  #list;
  #removed;
  /** Each conversation keeps its own files: { file, item, address }. */
  #waiting = new Map();
  #conversation = null;

  /** `removed()` is called when the person has removed a file. */
  constructor(ui, list, removed) {
    this.#ui = ui;
    this.#list = list;
    this.#removed = removed;
    ui.atEnd(() =>
      [...this.#waiting.values()].flat().forEach(({ address }) => URL.revokeObjectURL(address)),
    );
  }

  get files() {
    return this.#entries.map(({ file }) => file);
  }

  open(conversation) {
    this.#conversation = conversation;
    this.#keep(this.#entries);
  }

  add(files) {
    const room = FILES_MAX - this.#entries.length;
    if (files.length > room)
      this.#ui.toast(this.#ui.say("tooManyFiles", { count: FILES_MAX }), "bad");
    this.#keep([...this.#entries, ...files.slice(0, room).map((file) => this.#entryOf(file))]);
  }

  /** Empty the tray, and return its files. */
  take() {
    const { files } = this;
    this.#keep([]);
    return files;
  }

  get #entries() {
    return this.#waiting.get(this.#conversation) ?? [];
  }

  #keep(entries) {
    for (const one of this.#entries) if (!entries.includes(one)) URL.revokeObjectURL(one.address);
    this.#waiting.set(this.#conversation, entries);
    arrange(
      this.#list,
      entries.map(({ item }) => item),
    );
    this.#list.hidden = entries.length === 0;
  }

  #entryOf(file) {
    const address = isPicture(file) ? URL.createObjectURL(file) : "";
    const card = element(
      "span",
      { class: "tray-file small" },
      icon("file"),
      element("span", { class: "truncate" }, file.name),
    );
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

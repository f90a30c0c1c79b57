// Draws the file of a message: a picture, a player, or a card. The page loads only files of its own
// server. A file of another host is a link, so that no sender learns who reads the message.

import { fileIdIn } from "../../client/files/shapes.js";
import { element, icon } from "../../elements.js";
import { onDemand } from "../loading.js";
import { fileName, lengthText, sizeText } from "../texts/formats.js";
import { pausePlayers } from "./players.js";
import { showViewer } from "./viewer.js";

/** @import { Attachment as Described } from "../../client/files/shapes.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

/** @typedef {Described["kind"] | "upload" | "unsent" | "gone" | "foreign"} Form */
/** @typedef {{content: HTMLElement, renew?: () => void}} Drawing */

const WIDTH_MAX = 420;
const HEIGHT_MAX = 320;
const SIDE_MIN = 48;
/** During an outage, a file that is on the page loads again so often. */
const RETRY_MS = 5_000;
const withAudio = onDemand(() => import("./audio_player.js"));

/** The element of a file stays the same, so a reaction does not stop a video. */
export class Attachment {
  #ui;
  #message;
  #actions;
  #root = element("div", { class: "attachment" });
  #shows = "";
  /** @type {Drawing["renew"]} */
  #renew;
  /** @type {string | null} The url that the browser could not show. */
  #brokenUrl = null;
  /** @type {string | null} The url that the server does not have. */
  #goneUrl = null;
  /** @type {(() => void) | null} */
  #cancelRetry = null;
  #doubts = 0;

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

  /** Return the element, and renew its progress and addresses. */
  draw() {
    const { file } = this.#message;
    if (!file) return this.#root;
    const form = this.#formOf(file);
    // A new caption must not restart a player.
    const shows = `${form} ${form === "audio" || form === "video" ? file.url : this.#message.version}`;
    if (shows !== this.#shows) {
      const { content, renew } = this.#build(form, file);
      this.#shows = shows;
      this.#renew = renew;
      this.#root.replaceChildren(content);
    }
    this.#renew?.();
    return this.#root;
  }

  /**
   * @param {Described} file
   * @returns {Form}
   */
  #formOf({ kind, url }) {
    if (this.#message.progress !== null) return "upload";
    const isEmbedded = /^data:/i.test(url);
    if (!isEmbedded && this.#message.state !== "sent") return "unsent";
    if (url === this.#goneUrl || this.#ui.chat.fileAddress(url) === null) return "gone";
    if (isEmbedded) return kind === "picture" && url !== this.#brokenUrl ? kind : "gone";
    if (!fileIdIn(url)) return isAddress(url) ? "foreign" : "gone";
    return url === this.#brokenUrl ? "file" : kind;
  }

  /**
   * @param {Form} form
   * @param {Described} file
   * @returns {Drawing}
   */
  #build(form, file) {
    const message = this.#message;
    const fail = () => this.#fail(file.url);
    if (form === "upload")
      return upload(this.#ui, message, file, () => this.#actions.discard(message));
    if (form === "picture") return picture(this.#ui, message, file, fail);
    if (form === "audio" || form === "video") return player(this.#ui, message, file, fail);
    if (form === "file") return download(this.#ui, file);
    if (form === "unsent")
      return { content: card(this.#ui, "div", "file", file, sizeText(this.#ui, file.size)) };
    if (form === "gone")
      return { content: card(this.#ui, "div", "warning", file, this.#ui.say("fileGone")) };
    const { href, host } = new URL(file.url);
    return {
      content: Object.assign(card(this.#ui, "a", "link", file, host), {
        href,
        target: "_blank",
        rel: "noopener noreferrer",
      }),
    };
  }

  /** @param {string} url */
  async #fail(url) {
    const address = fileIdIn(url) && this.#ui.chat.fileAddress(url);
    const answer = address ? await fetch(address, { method: "HEAD" }).catch(() => null) : null;
    if (answer?.status === 404) this.#goneUrl = url;
    // The server may have come back between the failure and this question.
    else if (address && (!answer?.ok || (this.#cancelRetry && !this.#doubts++)))
      return this.#loadLater();
    this.#brokenUrl = url;
    this.draw();
  }

  /** The file keeps its form and its place while the server is away. */
  #loadLater() {
    this.#cancelRetry?.();
    this.#cancelRetry = this.#ui.later(() => {
      this.#shows = "";
      if (this.#root.isConnected && this.#message.file && this.#ui.chat.state === "online")
        this.draw();
    }, RETRY_MS);
  }
}

/** @param {string} url */
function isAddress(url) {
  try {
    return Boolean(new URL(url));
  } catch {
    return false;
  }
}

/**
 * @template {"a" | "div"} Tag
 * @param {Context} ui
 * @param {Tag} tag
 * @param {string} drawing
 * @param {Described} file
 * @param {...(Node | string)} about
 */
const card = (ui, tag, drawing, file, ...about) =>
  element(
    tag,
    { class: "file-card" },
    element("span", { class: "file-icon" }, icon(drawing)),
    element(
      "span",
      { class: "file-about" },
      element("strong", {}, fileName(ui, file)),
      element("span", { class: "small" }, about),
    ),
  );

/**
 * The address of a private file is empty until the server has signed it.
 * @param {Element} target
 * @param {string} attribute
 * @param {string | null} address
 */
function point(target, attribute, address) {
  if (address && target.getAttribute(attribute) !== address)
    target.setAttribute(attribute, address);
}

/**
 * @param {Context} ui
 * @param {Message} message
 * @param {Described} file
 * @param {() => unknown} onclick
 */
function upload(ui, message, file, onclick) {
  const bar = element("progress", { "aria-label": ui.say("uploading") });
  const amount = element("span", { "aria-hidden": "true" });
  const content = card(ui, "div", "file", file, bar, amount);
  const label = ui.say("cancelUpload");
  content.append(
    element(
      "button",
      { class: "icon-button", "aria-label": label, title: label, onclick },
      icon("close"),
    ),
  );
  function renew() {
    bar.value = message.progress ?? 1;
    amount.textContent = `${Math.floor(100 * (message.progress ?? 1))}% · ${sizeText(ui, file.size)}`;
  }
  return { content, renew };
}

/**
 * @param {Context} ui
 * @param {Described} file
 */
function download(ui, file) {
  const content = card(
    ui,
    "a",
    "download",
    file,
    file.size ? sizeText(ui, file.size) : ui.say("download"),
  );
  content.download = "";
  return {
    content,
    renew: () => point(content, "href", ui.chat.fileAddress(file.url, { download: true })),
  };
}

/**
 * @param {Context} ui
 * @param {Message} message
 * @param {Described} file
 * @param {() => unknown} fail
 */
function picture(ui, message, file, fail) {
  const alt = ui.say("pictureOf", { name: ui.personName(message.sender) });
  let thumbnail = Boolean(fileIdIn(file.url)) && !/\.gif$/i.test(file.name); // A thumbnail does not move.
  const onclick = () => showViewer(ui, message, image);
  const image = sized(element("img", { alt, loading: "lazy" }), { ...file, ...shownPart(file) });
  const content = element(
    "button",
    { class: "picture", "aria-haspopup": "dialog", onclick },
    image,
  );
  function renew() {
    if (!image.naturalWidth) point(image, "src", ui.chat.fileAddress(file.url, { thumbnail }));
  }
  image.addEventListener("error", () => {
    if (!thumbnail) fail();
    thumbnail = false;
    renew();
  });
  return { content, renew };
}

/**
 * The thumbnail of a very long picture has only a part of it.
 * @param {Described} file
 */
function shownPart({ width, height }) {
  if (height > 4 * width) return { width, height: 2 * width };
  return { width: width > 8 * height ? 2 * height : width, height };
}

/**
 * @param {Context} ui
 * @param {Message} message
 * @param {Described} file
 * @param {() => unknown} fail
 */
function player(ui, message, file, fail) {
  const media = element(file.kind === "video" ? "video" : "audio", {
    controls: file.kind === "video",
    playsinline: true,
    "aria-label": fileName(ui, file),
  });
  media.preload = fileIdIn(file.cover) ? "none" : "metadata";
  if (media instanceof HTMLVideoElement) sized(media, file);
  const link = element(
    "a",
    { class: "media-name small", download: true },
    icon("download"),
    element("span", { class: "truncate" }, fileName(ui, file)),
  );
  // The sender's length shows until the player knows the length itself.
  const length = link.appendChild(
    element(
      "span",
      { class: "media-length", hidden: !file.seconds },
      `· ${lengthText(file.seconds)}`,
    ),
  );
  media.addEventListener(
    "durationchange",
    () => Number.isFinite(media.duration) && length.remove(),
  );
  let isPlaying = false;
  function renew() {
    const address = ui.chat.fileAddress(file.url);
    point(link, "href", ui.chat.fileAddress(file.url, { download: true }));
    if (!media.hasAttribute("poster") && fileIdIn(file.cover))
      point(media, "poster", ui.chat.fileAddress(file.cover));
    if (!address || address === media.src || (media.src && !media.error)) return;
    // A signed address can expire during a film. The player goes on with the new address.
    const { currentTime } = media;
    Object.assign(media, { src: address, currentTime });
    if (isPlaying) media.play().catch(() => {});
  }
  for (const name of ["play", "pause"]) {
    media.addEventListener(name, () => (isPlaying = media.error ? isPlaying : !media.paused));
  }
  media.addEventListener("play", () => media.paused || pausePlayers(ui, media));
  media.addEventListener("error", () =>
    ui.chat.fileAddress(file.url) === media.src ? fail() : renew(),
  );
  const content = element("div", { class: file.kind }, media, link);
  if (!media.controls) {
    withAudio(({ addPlayer }) => addPlayer(ui, message, media, link)).catch(
      () => (media.controls = true),
    );
  }
  return { content, renew };
}

/**
 * Give a picture or video its size before it loads, so that the page does not jump.
 * @template {HTMLImageElement | HTMLVideoElement} Target
 * @param {Target} target
 * @param {Described} file
 */
function sized(target, file) {
  const [width, height] = file.width && file.height ? [file.width, file.height] : [320, 180];
  const scale = Math.min(file.kind === "video" ? 4 : 1, WIDTH_MAX / width, HEIGHT_MAX / height);
  const sides = [width, height].map((side) => Math.max(SIDE_MIN, Math.round(scale * side)));
  target.width = sides[0];
  target.style.setProperty("aspect-ratio", sides.join("/"));
  return target;
}

// Names and faces of people and groups.

import { fileIdIn } from "../client/files/shapes.js";
import { GROUP, PERSON } from "../client/message.js";
import { element } from "../elements.js";

/** @import { Context } from "./context.js" */

/** @typedef {{type: number, id: string, title?: string, avatar?: string, isOnline?: boolean}} Named */

const COLOURS = 6;
const AVATAR_RETRY_MS = 60_000;
/** The time of the last failure, by address. */
const brokenAvatars = new Map();

/**
 * Return the name of a conversation, or of a person with `type` and `id`.
 * @param {Context} ui
 * @param {Named} channel
 */
export const nameOf = (ui, channel) =>
  channel.type === PERSON ? ui.personName(channel.id) : (channel.title ?? channel.id);

/**
 * Letters that Unicode does not take apart. The server's search folds them in the same way.
 * @type {Record<string, string>}
 */
const PLAIN = { ø: "o", ł: "l", đ: "d", ı: "i", æ: "ae", œ: "oe", ħ: "h", ð: "d", ß: "ss", ς: "σ" };

/** @param {string} text */
export const folded = (text) =>
  text
    .normalize("NFKD")
    .replace(/\p{M}/gu, "")
    .toLowerCase()
    .replace(/[^ -~]/g, (letter) => PLAIN[letter] ?? letter);

/**
 * True if a name has the typed words, in any case and with any accents.
 * @param {string} name
 * @param {string} words
 */
export const fits = (name, words) => folded(name).includes(folded(words));

/**
 * Return the address of an avatar, or null. The page loads no picture of another host.
 * @param {Context} ui
 * @param {Named} channel
 */
export function avatarOf(ui, channel) {
  const { avatar = "" } = channel.type === PERSON ? ui.chat.profile(channel.id) : channel;
  return fileIdIn(avatar) ? ui.chat.avatarAddress(avatar) : null;
}

/**
 * Return the avatar or the first letter of a name, with a dot if the person is online.
 * @param {Context} ui
 * @param {Named} channel
 */
export function face(ui, channel, isOnline = channel.isOnline, fullName = nameOf(ui, channel)) {
  const name = ui.handleOf(fullName);
  const sum = [...channel.id].reduce(
    (total, sign) => (31 * total + (sign.codePointAt(0) ?? 0)) % 9973,
    0,
  );
  const kind = `face ${channel.type === GROUP ? "group" : ""} colour-${(sum % COLOURS) + 1}`;
  const dot = isOnline && element("span", { class: "online" });
  const src = avatarOf(ui, channel);
  /** @param {{target: Element}} event */
  function onerror({ target }) {
    brokenAvatars.set(src, performance.now());
    target.remove();
  }
  if (performance.now() - brokenAvatars.get(src) > AVATAR_RETRY_MS) brokenAvatars.delete(src);
  const picture = src && !brokenAvatars.has(src) && element("img", { src, alt: "", onerror });
  return element(
    "span",
    { class: kind, part: "face", "aria-hidden": "true" },
    [...name][0]?.toUpperCase(),
    picture,
    dot,
  );
}

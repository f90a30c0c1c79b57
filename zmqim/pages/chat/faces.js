// Names and faces of people and groups, and how a list changes on the page.

import { fileIdIn } from "../client/files/shapes.js";
import { GROUP, PERSON, SYSTEM_UID } from "../client/index.js";
import { element } from "../elements.js";
import { ASSISTANT, withoutDemo } from "./login/person.js";
import { say } from "./texts.js";
import { chat } from "./user_calls.js";

const COLOURS = 6;
const AVATAR_RETRY_MS = 60_000;
const brokenAvatars = new Set();

export function personName(uid) {
  if (!uid || uid === SYSTEM_UID) return say("system");
  return uid === ASSISTANT ? say("assistant") : chat.nameOf(uid);
}

/** Return the name of a conversation, or of a person with `type` and `id`. */
export const nameOf = (channel) => (channel.type === PERSON ? personName(channel.id) : channel.title);

export const folded = (text) => text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();

/** True if a name has the typed words, in any case and with any accents. */
export const fits = (name, words) => folded(name).includes(folded(words));

/** Return the address of an avatar, or null. The page loads no picture of another host. */
export function avatarOf(channel) {
  const { avatar } = channel.type === PERSON ? chat.profile(channel.id) : channel;
  return fileIdIn(avatar) ? chat.avatarAddress(avatar) : null;
}

/** Return the avatar or the first letter of a name, with a dot if the person is online. */
export function face(channel, isOnline = channel.isOnline, fullName = nameOf(channel)) {
  const name = withoutDemo(fullName);
  const sum = [...channel.id].reduce((total, sign) => (31 * total + sign.codePointAt(0)) % 9973, 0);
  const kind = `face ${channel.type === GROUP ? "group" : ""} colour-${(sum % COLOURS) + 1}`;
  const dot = isOnline && element("span", { class: "online" });
  const src = avatarOf(channel);
  function onerror({ target }) {
    brokenAvatars.add(src);
    setTimeout(() => brokenAvatars.delete(src), AVATAR_RETRY_MS);
    target.remove();
  }
  const picture = src && !brokenAvatars.has(src) && element("img", { src, alt: "", onerror });
  return element("span", { class: kind, "aria-hidden": "true" }, [...name][0].toUpperCase(), picture, dot);
}

/** Give `parent` these children if they differ. A new avatar element would flicker. */
export function showIfChanged(parent, ...children) {
  if (children.some((child, index) => !child.isEqualNode(parent.children[index]))) parent.replaceChildren(...children);
}

/** Return a list of names in the language of the page. */
export function listed(names) {
  const format = new Intl.ListFormat(document.documentElement.lang, { type: "conjunction" });
  return format.format(names);
}

/** Let `parent` have exactly these children. Children that stay keep their focus. */
export function arrange(parent, children) {
  const focused = document.activeElement;
  // Old parts go first. Otherwise the parts behind them would move, and lose a click.
  const kept = new Set(children);
  for (const old of [...parent.children]) if (!kept.has(old)) old.remove();
  children.forEach((child, index) => {
    if (parent.children[index] !== child) parent.insertBefore(child, parent.children[index] ?? null);
  });
  if (focused !== document.activeElement && focused?.isConnected) focused.focus();
}

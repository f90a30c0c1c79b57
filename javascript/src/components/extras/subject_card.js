// The card above the messages that shows what a chat is about, such as a listing.
//
// The page's own subject is trusted. That in a group's `extra` is not: any user can create a group,
// and write it. So its picture loads only from the chat server, or from the folder that the page names.

import { fileIdIn, stringOf } from "../../client/files/shapes.js";
import { plainLine } from "../../client/names.js";
import { element, icon } from "../../elements.js";
import { addStyle } from "../styles/sheets.js";

/** @import { Context } from "../context.js" */

const STYLE = `
.subject-card {
  display: flex; flex: none; align-items: center; gap: 12px; min-width: 0; padding: 10px 20px; border-bottom: 1px solid var(--_line);
  background: var(--_surface); color: inherit; text-decoration: none; outline-offset: -2px;
}
a.subject-card:hover { background: var(--_hover); color: inherit; }
.subject-card img { flex: none; width: 52px; height: 52px; border-radius: var(--_radius-small); background: var(--_sunken); object-fit: cover; }
.subject-card > span { display: grid; flex: 1; grid-template-columns: minmax(0, 1fr); justify-items: start; line-height: 1.4; }
.subject-card > span > * { max-width: 100%; }
.subject-card svg { flex: none; width: 18px; height: 18px; color: var(--_muted); }
.subject-host { font-size: calc(0.8125 * var(--_size)); overflow-wrap: anywhere; }
@container talk (max-width: 559px) { .subject-card { padding: 8px 12px; } }
`;

/**
 * Add the card's place. Return the function that draws a subject, or no card for null.
 * @param {Context} ui
 */
export function subjectCard(ui) {
  /** @type {HTMLElement | null} */
  let card = null;
  let drawn = "";
  addStyle(ui.root, STYLE);
  return (/** @type {unknown} */ subject, /** @type {boolean} */ isOfPage) => {
    const given = Object(subject);
    const [title, text] = [given.title, given.text].map((one) => plainLine(stringOf(one)));
    const picture = pictureOf(ui, stringOf(given.picture), isOfPage);
    const link = addressOf(stringOf(given.link));
    const shows = JSON.stringify([title, text, picture, link]);
    if (shows === drawn) return;
    drawn = shows;
    card?.remove();
    card = title ? cardOf(title, text, picture, link) : null;
    if (card) ui.part("pins").before(card);
  };
}

/**
 * Return the absolute address, or null unless it has http or https and no password.
 * @param {string} text
 */
function addressOf(text) {
  try {
    const url = new URL(text, document.baseURI);
    return text && /^https?:$/.test(url.protocol) && !url.username && !url.password ? url : null;
  } catch {
    return null;
  }
}

/**
 * @param {Context} ui
 * @param {string} given
 * @param {boolean} isOfPage
 */
function pictureOf({ chat, host }, given, isOfPage) {
  const url = addressOf(given);
  if (fileIdIn(given)) return chat.avatarAddress(given);
  if (!url || isOfPage) return url?.href;
  const folder = addressOf(host.subjectPictures ?? "");
  // Some servers decode a slash before they resolve "..".
  const isInside = folder && url.href.startsWith(folder.href) && !/%2f|%5c/i.test(url.pathname);
  return isInside ? url.href : null;
}

/**
 * A link to another site shows its host, because the title can claim anything.
 * @param {string} title
 * @param {string} text
 * @param {string | null | undefined} src
 * @param {URL | null} link
 */
function cardOf(title, text, src, link) {
  /** @param {{target: Element}} event */
  const onerror = ({ target }) => target.remove();
  const properties = { id: "subject-card", class: "subject-card", part: "subject" };
  const parts = [
    src ? element("img", { alt: "", referrerpolicy: "no-referrer", src, onerror }) : null,
    element(
      "span",
      {},
      element("strong", { class: "truncate", dir: "auto" }, title),
      text ? element("span", { class: "truncate muted small", dir: "auto" }, text) : null,
      link &&
        link.origin !== location.origin &&
        element("span", { class: "subject-host muted", dir: "ltr" }, link.host),
    ),
  ];
  if (!link) return element("div", properties, parts);
  const target = { href: link.href, target: "_blank", rel: "noopener noreferrer" };
  return element("a", { ...properties, ...target }, parts, icon("link"));
}

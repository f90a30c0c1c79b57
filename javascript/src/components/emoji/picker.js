// The dialog in which a person picks an emoji. It loads on demand, with its styles.

import { element } from "../../elements.js";
import { iconButton } from "../drawing.js";
import { addStyle } from "../styles/sheets.js";
import { isComposing } from "../writing/keys.js";
import { emojiIn, FONT, GROUPS, TONES } from "./groups.js";
import { emojiNamed, emojiNames } from "./search.js";

/** @import { Context } from "../context.js" */

const COLUMNS = 8;
const MARGIN_PX = 8;
const STYLE = `
.menu.picker[open] { display: flex; flex-direction: column; gap: 4px; height: 360px; max-height: calc(100dvh - 16px); overflow: hidden; }
@media (min-width: 720px) { .menu.picker { width: 352px; } }
.picker-groups, .picker-emoji { display: grid; grid-template-columns: repeat(${COLUMNS}, minmax(0, 1fr)); font: calc(1.5 * var(--_size))/1 ${FONT}; }
.picker-groups { padding-bottom: 4px; border-bottom: 1px solid var(--_line); }
.picker-emoji { flex: 1; align-content: start; min-height: 0; overflow-y: auto; overscroll-behavior: contain; }
.menu.picker button { padding: 0; outline-offset: -2px; }
.picker [aria-selected="true"] { box-shadow: inset 0 -3px var(--_accent); }
.picker-head { display: flex; align-items: center; gap: 4px; padding: 2px; }
.picker-head input[type="search"] { flex: 1; min-width: 0; min-height: 38px; padding: 6px 14px; border-color: var(--_line); border-radius: min(19px, var(--_radius) * 2); background: var(--_page); }
.picker-note:not(:empty) { padding: 24px 8px; text-align: center; }
.picker-note:empty { position: absolute; }
.picker-head select { width: auto; min-height: 36px; padding: 2px 6px; font-family: ${FONT}; }
@media (forced-colors: active) { .picker [aria-selected="true"] { text-decoration: underline; } }
`;

/** The picker opens as the person has left it. */
const last = { group: GROUPS[0], tone: TONES[0] };

/**
 * Show the picker beside `anchor`. `take(emoji)` gets the choice, after the picker has closed.
 * @param {Context} ui
 * @param {Element} anchor
 * @param {(emoji: string) => unknown} take
 */
export function showPicker(ui, anchor, take) {
  if (ui.root.querySelector(".picker[open]")) return; // The person has clicked twice during the load.
  addStyle(ui.root, STYLE);

  const title = element("strong", { id: "emoji-group", class: "visually-hidden" });
  const label = ui.say("searchEmoji");
  const field = element("input", {
    id: "emoji-search",
    type: "search",
    maxlength: 60,
    autocomplete: "off",
    placeholder: label,
    "aria-label": label,
  });
  const note = element("p", { class: "picker-note muted small", role: "status" });
  /** @type {Map<string, string> | undefined} */
  let names;
  /** @type {Map<string, string[]>} All emoji by skin tone. The look at the font is slow. */
  const withTone = new Map();
  const grid = element("div", {
    class: "picker-emoji",
    role: "tabpanel",
    "aria-labelledby": title.id,
  });
  const tabs = GROUPS.map((group) => {
    const label = ui.say(`emoji_${group.name}`);
    function show() {
      field.value = "";
      draw({ group });
    }
    const onfocus = () => group === last.group || show();
    const properties = { role: "tab", "aria-label": label, title: label };
    return element("button", { ...properties, onclick: show, onfocus }, group.sign);
  });
  const tones = element(
    "select",
    { "aria-label": ui.say("skinTone") },
    TONES.map((value) => element("option", { value, selected: value === last.tone }, `✋${value}`)),
  );
  const close = iconButton(ui, "close-picker", "close", "close");
  const bar = element("div", { class: "picker-groups", role: "tablist" }, tabs);
  const dialog = element(
    "dialog",
    { class: "menu picker", "aria-label": ui.say("emoji") },
    element("div", { class: "picker-head" }, title, field, tones, close),
    bar,
    note,
    grid,
  );

  /** @param {Partial<typeof last>} change */
  function draw(change) {
    const { group, tone } = Object.assign(last, change);
    const words = field.value.trim();
    title.textContent = ui.say(words ? "searchEmoji" : `emoji_${group.name}`);
    tones.hidden = !words && group.name !== "people" && group.name !== "leisure";
    tabs.forEach((tab, index) => {
      tab.setAttribute("aria-selected", String(!words && GROUPS[index] === group));
      tab.tabIndex = GROUPS[index] === group ? 0 : -1;
    });
    const shown = words ? search(words, tone) : emojiIn(group.ranges, tone);
    note.textContent = shown.length ? "" : names ? ui.say("noEmoji") : "…";
    const buttons = shown.map((emoji, index) => {
      const onclick = () => {
        dialog.close();
        take(emoji);
      };
      return element("button", { tabindex: index ? -1 : 0, autofocus: !index, onclick }, emoji);
    });
    grid.replaceChildren(...buttons);
    grid.scrollTop = 0;
  }

  /**
   * @param {string} words
   * @param {string} tone
   */
  function search(words, tone) {
    if (!names) return [];
    const all = withTone.get(tone) ?? GROUPS.flatMap(({ ranges }) => emojiIn(ranges, tone));
    withTone.set(tone, all);
    return emojiNamed(all, names, words);
  }

  async function takeWords() {
    draw({});
    if (names) return;
    try {
      names = await emojiNames(ui);
      draw({});
    } catch (error) {
      console.warn(error);
      if (field.value) note.textContent = ui.say("notLoaded");
    }
  }

  field.addEventListener("input", takeWords);
  field.addEventListener("keydown", (event) => {
    const first = grid.querySelector("button");
    if (!first || isComposing(event) || !["Enter", "ArrowDown"].includes(event.key)) return;
    event.preventDefault();
    if (event.key === "ArrowDown") first.focus();
    else if (field.value.trim()) first.click();
  });
  // A letter that the person types on an emoji starts a search.
  grid.addEventListener("keydown", ({ key, ctrlKey, metaKey }) => {
    if (/^\S$/u.test(key) && !ctrlKey && !metaKey) field.focus();
  });
  moveWithArrows(bar);
  moveWithArrows(grid);
  tones.addEventListener("change", () => draw({ tone: tones.value }));
  close.addEventListener("click", () => dialog.close());
  dialog.addEventListener("click", (event) => isOutside(dialog, event) && dialog.close());
  dialog.addEventListener("close", () => dialog.remove());
  draw({});
  ui.showDialog(dialog);
  place(dialog, anchor.getBoundingClientRect());
}

/**
 * True for a click on the backdrop.
 * @param {HTMLDialogElement} dialog
 * @param {MouseEvent} event
 */
function isOutside(dialog, { target, clientX: x, clientY: y }) {
  const { left, right, top, bottom } = dialog.getBoundingClientRect();
  return target === dialog && (x < left || x > right || y < top || y > bottom);
}

/**
 * Let the buttons of a grid be one stop of the Tab key.
 * @param {HTMLElement} grid
 */
function moveWithArrows(grid) {
  grid.addEventListener("keydown", (event) => {
    const buttons = [...grid.querySelectorAll("button")];
    const at = buttons.findIndex((one) => one === event.target);
    const right = getComputedStyle(grid).direction === "rtl" ? -1 : 1;
    const wanted = {
      ArrowRight: at + right,
      ArrowLeft: at - right,
      ArrowDown: at + COLUMNS,
      ArrowUp: at - COLUMNS,
      Home: 0,
      End: buttons.length - 1,
    }[event.key];
    if (wanted === undefined || event.altKey) return;
    event.preventDefault();
    if (!buttons[wanted]) return;
    buttons.forEach((one, index) => (one.tabIndex = index === wanted ? 0 : -1));
    buttons[wanted].focus();
  });
}

/**
 * Put the picker above its button, or below it if the window begins there.
 * @param {HTMLElement} dialog
 * @param {DOMRect} button
 */
function place(dialog, { left, right, top, bottom }) {
  const { offsetWidth: width, offsetHeight: height } = dialog;
  /** @type {(wanted: number, room: number) => string} */
  const within = (wanted, room) => `${Math.max(MARGIN_PX, Math.min(wanted, room - MARGIN_PX))}px`;
  const x = getComputedStyle(dialog).direction === "rtl" ? right - width : left;
  const y = top > height + 2 * MARGIN_PX ? top - height - MARGIN_PX : bottom;
  dialog.style.setProperty("--left", within(x, innerWidth - width));
  dialog.style.setProperty("--top", within(y, innerHeight - height));
}

// The dialog in which a person picks an emoji. It loads on demand, with its styles.

import { element } from "../../elements.js";
import { iconButton } from "../drawing.js";
import { sheetOf } from "../styles/sheets.js";
import { emojiIn, FONT, GROUPS, TONES } from "./groups.js";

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
.picker-head { display: flex; align-items: center; gap: 8px; padding-inline-start: 8px; }
.picker-head strong { flex: 1; }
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
  const sheet = sheetOf(STYLE);
  if (!ui.root.adoptedStyleSheets.includes(sheet))
    ui.root.adoptedStyleSheets = [...ui.root.adoptedStyleSheets, sheet];

  const title = element("strong", { id: "emoji-group", class: "truncate" });
  const grid = element("div", {
    class: "picker-emoji",
    role: "tabpanel",
    "aria-labelledby": title.id,
  });
  const tabs = GROUPS.map((group) => {
    const label = ui.say(`emoji_${group.name}`);
    const show = () => group === last.group || draw({ group });
    const properties = { role: "tab", "aria-label": label, title: label };
    return element("button", { ...properties, onclick: show, onfocus: show }, group.sign);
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
    element("div", { class: "picker-head" }, title, tones, close),
    bar,
    grid,
  );

  /** @param {Partial<typeof last>} change */
  function draw(change) {
    const { group, tone } = Object.assign(last, change);
    title.textContent = ui.say(`emoji_${group.name}`);
    tones.hidden = group.name !== "people" && group.name !== "leisure";
    tabs.forEach((tab, index) => {
      tab.setAttribute("aria-selected", String(GROUPS[index] === group));
      tab.tabIndex = GROUPS[index] === group ? 0 : -1;
    });
    const buttons = emojiIn(group.ranges, tone).map((emoji, index) => {
      const onclick = () => {
        dialog.close();
        take(emoji);
      };
      return element("button", { tabindex: index ? -1 : 0, autofocus: !index, onclick }, emoji);
    });
    grid.replaceChildren(...buttons);
    grid.scrollTop = 0;
  }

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

// A dialog whose content comes from the server, and the controls for such dialogs.

import { element, icon } from "../../elements.js";
import { problemOf } from "../texts/formats.js";

/** @import { Child } from "../../elements.js" */
/** @import { Context } from "../context.js" */

/**
 * Returns a listener that runs `work` with its control, and shows a refusal.
 * @typedef {(work: (control: HTMLInputElement, dialog: HTMLDialogElement) => unknown) =>
 *   (event: {target: HTMLInputElement}) => Promise<void>} Act
 */
/** @typedef {HTMLElement | false | null | undefined} Row */
/** @typedef {(event: {target: HTMLInputElement}) => unknown} Listener */

export const HOUR = 3_600;
export const DAY = 24 * HOUR;
const PRESSED_PAUSE_MS = 50;

/** @type {Intl.DateTimeFormatOptions} */
const DAY_AND_CLOCK = { dateStyle: "medium", timeStyle: "short" };

/**
 * @param {Context} ui
 * @param {number} time
 */
export const timeText = (ui, time) => ui.formatTime(DAY_AND_CLOCK, time);

/**
 * @param {Context} ui
 * @param {number} seconds
 */
export function durationText(ui, seconds) {
  /** @type {[number, string][]} */
  const units = [
    [DAY, "day"],
    [HOUR, "hour"],
    [60, "minute"],
    [1, "second"],
  ];
  const [size, unit] = units.find(([one]) => seconds % one === 0) ?? [1, "second"];
  return new Intl.NumberFormat(ui.locale, { style: "unit", unit, unitDisplay: "long" }).format(
    seconds / size,
  );
}

/**
 * Return the sentence for a dialog whose request has failed.
 * @param {Context} ui
 * @param {any} error
 */
export const refusalOf = (ui, error) =>
  error.isTemporary ? ui.errorText(error) : problemOf(ui, error);

/**
 * Return a function that gives `content` new children, and keeps the focus. The function waits
 * while a control is pressed, because a new control would not get the click.
 * @param {HTMLElement} content
 */
export function fillerOf(content) {
  let timer = 0;
  return function fill(/** @type {Row[]} */ children) {
    clearTimeout(timer);
    if (content.querySelector(":is(button, label):active")) {
      timer = setTimeout(fill, PRESSED_PAUSE_MS, children);
      return;
    }
    const root = /** @type {ShadowRoot} */ (content.getRootNode());
    const focused = root.activeElement?.id;
    content.replaceChildren(...children.filter((one) => one instanceof Node));
    if (focused) root.getElementById(focused)?.focus();
  };
}

/**
 * Show a dialog with the rows that `read(act)` returns. `act(work)` makes a listener that runs
 * `work`, shows a refusal, and reads again. An event about the group `id` reads again too.
 * @param {Context} ui
 * @param {string} title
 * @param {(act: Act) => (Row | Row[])[] | Promise<(Row | Row[])[]>} read
 */
export function showPanel(ui, title, read, id = "") {
  const content = element("div", { class: "stack" });
  const problem = element("p", { class: "hint bad", role: "alert" });
  const close = {
    class: "icon-button close-panel",
    "aria-label": ui.say("close"),
    onclick: () => dialog.close(),
  };
  const heading = element("h2", { class: "truncate grows" }, title);
  const head = element("div", { class: "line" }, heading, element("button", close, icon("close")));
  /** @type {HTMLDialogElement} */
  const dialog = element(
    "dialog",
    { class: "dialog details panel", "aria-label": title },
    head,
    content,
    problem,
  );
  /** @param {unknown} error */
  const tell = (error) => (problem.textContent = refusalOf(ui, error));
  const fill = fillerOf(content);
  let drawings = 0;

  async function draw() {
    const number = ++drawings;
    const rows = await read(act);
    if (number !== drawings) return;
    fill(rows.flat());
  }

  /** @type {Act} */
  const act =
    (work) =>
    async ({ target }) => {
      problem.textContent = "";
      try {
        await work(target, dialog);
      } catch (error) {
        if (dialog.open) tell(error);
        else ui.tell(error);
      }
      if (dialog.open) await draw().catch(tell);
    };

  const stop = ui.on("event", ({ type, data }) => {
    if (type.endsWith(".updated") && data.channel_id === id) draw().catch(tell);
  });
  dialog.addEventListener("close", () => {
    stop();
    dialog.remove();
  });
  ui.showDialog(dialog);
  draw().catch(tell);
}

/**
 * @param {Context} ui
 * @param {string} name
 * @param {Listener} onclick
 */
export const button = (ui, name, onclick, kind = "") =>
  element(
    "button",
    { type: "button", class: `button small ${kind}`, "data-action": name, onclick },
    ui.say(name),
  );

/** @param {...Child} children */
export const buttons = (...children) => element("div", { class: "row end" }, children);

/**
 * @param {Context} ui
 * @param {string} text
 * @param {HTMLElement} control
 */
export const setting = (ui, text, control) =>
  element("label", { class: "line" }, element("span", { class: "grows" }, ui.say(text)), control);

/**
 * Return a list of choices. `textOf` gives the text of each value.
 * @template {string | number} Value
 * @param {string} id
 * @param {Value[]} values
 * @param {Value} chosen
 * @param {(value: Value) => string} textOf
 * @param {Listener} [onchange]
 */
export const choice = (id, values, chosen, textOf, onchange) =>
  element(
    "select",
    { id, onchange },
    values.map((value) => element("option", { value, selected: value === chosen }, textOf(value))),
  );

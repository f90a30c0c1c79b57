// @ts-nocheck
// A dialog whose content comes from the server, and the controls for such dialogs.

import { element, icon } from "../../elements.js";
import { problemOf } from "../texts/formats.js";

export const HOUR = 3_600;
export const DAY = 24 * HOUR;
const PRESSED_PAUSE_MS = 50;

const DAY_AND_CLOCK = { dateStyle: "medium", timeStyle: "short" };
export const timeText = (ui, time) => ui.formatTime(DAY_AND_CLOCK, time);

export function durationText(ui, seconds) {
  const units = [
    [DAY, "day"],
    [HOUR, "hour"],
    [60, "minute"],
    [1, "second"],
  ];
  const [size, unit] = units.find(([one]) => seconds % one === 0);
  return new Intl.NumberFormat(ui.locale, { style: "unit", unit, unitDisplay: "long" }).format(
    seconds / size,
  );
}

/** Return a function that gives `content` new children, and keeps the focus. The function waits
 * while a control is pressed, because a new control would not get the click. */
export function fillerOf(content) {
  let timer;
  return function fill(children) {
    clearTimeout(timer);
    if (content.querySelector(":is(button, label):active")) {
      timer = setTimeout(fill, PRESSED_PAUSE_MS, children);
      return;
    }
    const root = content.getRootNode();
    const focused = root.activeElement?.id;
    content.replaceChildren(...children);
    if (focused) root.getElementById(focused)?.focus();
  };
}

/** Show a dialog with the rows that `read(act)` returns. `act(work)` makes a listener that runs
 * `work`, shows a refusal, and reads again. An event about the group `id` reads again too. */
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
  const dialog = element(
    "dialog",
    { class: "dialog details panel", "aria-label": title },
    head,
    content,
    problem,
  );
  const tell = (error) => (problem.textContent = problemOf(ui, error));
  const fill = fillerOf(content);
  let drawings = 0;

  async function draw() {
    const number = ++drawings;
    const rows = await read(act);
    if (number !== drawings) return;
    fill(rows.flat().filter(Boolean));
  }

  const act =
    (work) =>
    async ({ target }) => {
      problem.textContent = "";
      try {
        await work(target, dialog);
      } catch (error) {
        tell(error);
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

export const button = (ui, name, onclick, kind = "") =>
  element(
    "button",
    { type: "button", class: `button small ${kind}`, "data-action": name, onclick },
    ui.say(name),
  );

export const buttons = (...children) => element("div", { class: "row end" }, children);

export const setting = (ui, text, control) =>
  element("label", { class: "line" }, element("span", { class: "grows" }, ui.say(text)), control);

/** Return a list of choices. `textOf` gives the text of each value. */
export const choice = (id, values, chosen, textOf, onchange) =>
  element(
    "select",
    { id, onchange },
    values.map((value) => element("option", { value, selected: value === chosen }, textOf(value))),
  );

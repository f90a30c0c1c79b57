// Pieces that several views use: regular calls, tables, times, names of devices, and the dialog
// before a dangerous action.

import { call } from "../calls.js";
import { element, toast } from "../elements.js";
import { language } from "../words.js";
import { hasScope } from "./key.js";
import { channelLabel, namesRead, userLabel } from "./names.js";
import { say } from "./texts.js";

const DEVICES = { 0: "App", 1: "Web", 2: "PC" };
const numbers = new Intl.NumberFormat(language);
const times = new Intl.DateTimeFormat(language, { dateStyle: "medium", timeStyle: "medium" });

export const number = (value) => numbers.format(value);
export const time = (ms) => (ms ? times.format(ms) : "–");
export const device = (flag) => DEVICES[flag] ?? String(flag);

/** Return a size in the largest unit that fits, for example "1.5 MB". */
export function bytes(size) {
  const units = [[1e9, "GB"], [1e6, "MB"], [1e3, "kB"], [1, "B"]];
  const [step, unit] = units.find(([step]) => size >= step) ?? units.at(-1);
  return `${number(Math.round((10 * size) / step) / 10)} ${unit}`;
}

/** Return a duration in the largest unit that fits, for example "5 min". */
export function duration(ms) {
  const units = [[86_400_000, "day"], [3_600_000, "hour"], [60_000, "minute"], [1_000, "second"]];
  const [size, unit] = units.find(([size]) => ms >= size) ?? units.at(-1);
  const format = { style: "unit", unit, unitDisplay: "short" };
  return new Intl.NumberFormat(language, format).format(Math.floor(ms / size));
}

/** Call `look` now and then every `ms`, until the view ends. A hidden tab makes no calls. */
export async function regularly(ms, signal, look) {
  while (!signal.aborted) {
    if (!document.hidden) await look();
    await new Promise((resolve) => setTimeout(resolve, ms));
  }
}

/** Make a call, and show its refusal as a toast. Return undefined if there was one. */
export async function attempt(path, body) {
  try {
    return await call(path, body);
  } catch (refusal) {
    toast(sentenceOf(refusal), "bad");
    return undefined;
  }
}

const sentenceOf = (refusal) => [refusal.message, refusal.hint].filter(Boolean).join(": ");

/** Return a paragraph that stands in the place of something that the console could not read. */
export const failure = (refusal) =>
  element("p", { class: "card hint bad", role: "alert" }, say("unreadable", { why: sentenceOf(refusal) }));

/** The last read that `fill` has begun for each place. */
const readings = new WeakMap();

/** Fill `place` with the elements that `read` returns, or with the reason why a call failed. Ignore
 * the result if a newer read for this place has begun. */
export async function fill(place, read) {
  if (!place.hasChildNodes()) place.append(element("p", { class: "muted" }, say("loading")));
  const reading = read().catch(failure);
  readings.set(place, reading);
  const found = await reading;
  await namesRead();
  if (readings.get(place) === reading) place.replaceChildren(...[found].flat());
}

/** Return a table with the names of texts as headings. Each row is a list of cells. */
export function table(headings, rows) {
  if (!rows.length) return element("p", { class: "empty" }, say("nothing"));
  return element(
    "div",
    { class: "scroll card", tabindex: 0 },
    element(
      "table",
      { class: "table" },
      element("thead", {}, element("tr", {}, headings.map((one) => element("th", { scope: "col" }, one && say(one))))),
      element("tbody", {}, rows.map((cells) => element("tr", {}, cells.map((cell) => element("td", {}, cell))))),
    ),
  );
}

/** Return the buttons that call `turnTo` with a page's number. The list is empty for a single page. */
export function pager(page, hasNext, turnTo) {
  if (page === 1 && !hasNext) return [];
  const button = (name, to, disabled) => element("button", { class: "button small", disabled, onclick: () => turnTo(to) }, say(name));
  const here = element("span", { class: "muted" }, say("page", { page }));
  return [element("div", { class: "row pager" }, button("previous", page - 1, page === 1), here, button("next", page + 1, !hasNext))];
}

export const badge = (kind, text) => element("span", { class: `badge ${kind}` }, text);

/** Return a sentence if a table has only `rows` of `total` rows. The list is empty otherwise. */
export const cutOf = (rows, total) =>
  rows.length < total ? [element("p", { class: "hint" }, say("cut", { shown: number(rows.length), total: number(total) }))] : [];

/** Return a sentence for each gateway whose part of an answer is missing. */
export const silentOf = (answer) =>
  answer.silent.map((name) => element("p", { class: "hint" }, say("silent", { name })));

/** Return a list of facts. Each is the name of a text and a value. */
export const facts = (rows) =>
  element("dl", { class: "facts" }, rows.map(([name, value]) => element("div", {}, element("dt", {}, say(name)), element("dd", {}, value))));

/** Return a part of a view with a heading. */
export const section = (heading, ...children) =>
  element("section", { class: "section" }, element("h2", {}, heading), children);

const addressOf = (words) => `#/${words.map(encodeURIComponent).join("/")}`;

/** Return a link to another view. For a moderator's key, which opens no such view, return only the label. */
const link = (label, ...words) => element("a", { href: hasScope("read") && addressOf(words) }, label);

export const userLink = (uid, name) => link(userLabel(uid, name), "user", uid);
export const channelLink = (channel) => link(channelLabel(channel), "channel", channel.type, channel.id);

/** Return the channel of a row of the API, as `channelLink` takes it. */
export const channelOf = (row, name = row.channel_name) => ({ type: row.channel_type, id: row.channel_id, name });

/** Open a view. If the view is open already, it reads everything again. */
export function go(...words) {
  const before = location.hash;
  location.hash = addressOf(words);
  if (location.hash === before) dispatchEvent(new HashChangeEvent("hashchange"));
}

/** Return a field with its label. `properties` are those of the input. */
export function field(name, properties = {}, label = name) {
  const id = `field-${name}`;
  return element("div", { class: "field" }, element("label", { for: id }, say(label)), element("input", { id, name, autocomplete: "off", ...properties }));
}

/** Return a button that explains in a dialog what it does, and then does it. Return null unless
 * the key has one of the `scopes`. */
export function action(name, explanation, act, { isDangerous = true, label = say(name), scopes = ["manage"] } = {}) {
  if (!hasScope(...scopes)) return null;
  const ask = () => {
    const dialog = element(
      "dialog",
      { class: "dialog", "aria-label": label, "data-action": name },
      element(
        "form",
        { method: "dialog", onsubmit: (event) => act(new FormData(event.target)) },
        element("h2", {}, label),
        explanation,
        element(
          "div",
          { class: "row end" },
          element("button", { class: "button", type: "button", onclick: () => dialog.close() }, say("cancel")),
          element("button", { class: `button ${isDangerous ? "danger" : "primary"}` }, label),
        ),
      ),
    );
    dialog.addEventListener("close", () => dialog.remove());
    document.body.append(dialog);
    dialog.showModal();
  };
  return element("button", { class: `button small ${isDangerous ? "danger" : ""}`, onclick: ask }, label);
}

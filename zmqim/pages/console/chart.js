// A small line chart of the last hour, with the newest value as a number.

import { element } from "../elements.js";
import { say } from "./texts.js";
import { duration } from "./tools.js";

const MINUTE_MS = 60_000;
const SPAN_MS_MAX = 60 * MINUTE_MS;
const WIDTH = 180;
const HEIGHT = 40;

export class Chart {
  /** `write` turns a value into a text, and `unit` stands behind it. */
  constructor(title, tone, write, unit) {
    this.caption = element("small");
    this.write = write;
    this.number = element("strong", {}, "–");
    this.drawing = document.createElementNS("http://www.w3.org/2000/svg", "svg");
    this.drawing.setAttribute("viewBox", `0 0 ${WIDTH} ${HEIGHT}`);
    this.drawing.setAttribute("preserveAspectRatio", "none");
    this.drawing.setAttribute("aria-hidden", "true");
    this.area = this.path("area");
    this.line = this.path("line");
    this.element = element(
      "section",
      { class: `card chart tone-${tone}` },
      element("h2", {}, title),
      element("p", {}, this.number, " ", element("small", {}, unit)),
      this.caption,
      this.drawing,
    );
  }

  path(name) {
    const made = document.createElementNS("http://www.w3.org/2000/svg", "path");
    made.setAttribute("class", name);
    this.drawing.append(made);
    return made;
  }

  /** Draw one field of the points of /cluster/metrics/history. A shorter history fills the width. */
  show(history, field) {
    const newest = history.at(-1);
    const ageOf = (one) => newest.time_ms - one.time_ms;
    const shown = history.filter((one) => ageOf(one) >= 0 && ageOf(one) <= SPAN_MS_MAX);
    const span = MINUTE_MS * Math.max(1, Math.ceil(ageOf(shown[0]) / MINUTE_MS));
    const peak = Math.max(...shown.map((one) => one[field]));
    this.number.textContent = this.write(newest[field]);
    this.caption.textContent = say("chartSpan", { span: duration(span), peak: this.write(peak) });
    const top = Math.max(peak, 1) * 1.1;
    const points = shown.map((one) => {
      const x = WIDTH * (1 - ageOf(one) / span);
      return `${x.toFixed(1)} ${(HEIGHT - (one[field] / top) * HEIGHT).toFixed(1)}`;
    });
    const line = `M${points.join("L")}`;
    this.line.setAttribute("d", line);
    this.area.setAttribute("d", `${line}L${WIDTH} ${HEIGHT}L${points[0].split(" ")[0]} ${HEIGHT}Z`);
  }
}

// The parts of a streamed answer beside its text: status, sources, end and Stop button.

import { stringOf } from "../../client/files/shapes.js";
import { PERSON } from "../../client/index.js";
import { element } from "../../elements.js";
import { personName } from "../faces.js";
import { say } from "../texts.js";

/** Maximum number of sources that an answer shows. When reached: the others are left out. */
const SOURCES_MAX = 10;
const LABEL_LENGTH_MAX = 200;
/** A button stays while its answer grows, because a browser drops a click on a part that is gone. */
const stopRows = new WeakMap();

const labelOf = (value) => stringOf(value).slice(0, LABEL_LENGTH_MAX);

export const mayStop = ({ stream, sender, payload }, { type, role }, me) =>
  Boolean(stream?.isOpen) &&
  (type === PERSON || [sender, payload.asker].includes(me) || ["owner", "admin"].includes(role));

export function stopRow(message, { stop }) {
  if (!stopRows.has(message)) {
    const button = element("button", { class: "button small", onclick: () => stop(message) }, say("stopAnswer"));
    stopRows.set(message, element("div", { class: "stop-answer" }, button));
  }
  return stopRows.get(message);
}

export function statusOf({ stream }) {
  const lane = stream?.isOpen ? stream.lanes.status : null;
  const text = lane?.status === "open" && labelOf(lane.snapshot?.text);
  return text ? element("p", { class: "answer-status small muted", dir: "auto" }, text) : null;
}

export function sourcesOf({ stream }) {
  const items = stream?.lanes.sources?.snapshot?.items;
  const shown = Array.isArray(items) ? items.slice(0, SOURCES_MAX).map(sourceOf).filter(Boolean) : [];
  return shown.length ? element("ol", { class: "sources small", "aria-label": say("sources") }, shown) : null;
}

const WEB_ADDRESS = /^https?:\/\//i;

/** Only a web address becomes a link. Its host shows, because the title can claim anything. */
function sourceOf(item) {
  const [href, title] = [stringOf(item?.url), labelOf(item?.title)];
  if (!WEB_ADDRESS.test(href) || !URL.canParse(href)) return title && element("li", {}, title);
  const { host } = new URL(href);
  const link = element("a", { href, target: "_blank", rel: "noopener noreferrer", dir: "auto" }, title || host);
  return element("li", {}, link, title && element("span", { class: "muted" }, ` ${host}`));
}

/** Return the line that says why an answer is incomplete, or null. */
export function endOf({ stream, sender }, me) {
  if (!stream || ["open", "closed"].includes(stream.status)) return null;
  const uid = stream.stoppedBy;
  const isByReader = !["", "____system", sender].includes(uid);
  const text = isByReader ? say(uid === me ? "stoppedBySelf" : "stoppedBy", { name: personName(uid) }) : say("interrupted");
  return element("p", { class: "answer-end small muted" }, text);
}

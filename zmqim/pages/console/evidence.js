// Draws all that a message has: its words, its pictures and players, and its other fields. The
// console loads only files of its own gateway, so that no sender learns who reads a report.

import { API } from "../calls.js";
import { attachmentIn, decoded, fileIdIn } from "../client/internal.js";
import { element } from "../elements.js";
import { say } from "./texts.js";
import { bytes } from "./tools.js";

const TAGS = { image: "img", picture: "img", audio: "audio", video: "video" };

/** Return the elements for a message's files from /report/context, and for the file that its
 * payload names. `message` can be null. */
export function filesOf(message, files) {
  const named = message && attachmentIn(decoded(message.payload));
  const isNamed = (file) => file.file_id === fileIdIn(named?.url);
  // The server cannot tell a voice note in WebM or MP4 from a video.
  const shown = files.map((one) => keptFile(one, isNamed(one) && named.kind !== "file" ? named.kind : undefined));
  return named?.url && !files.some(isNamed) ? [...shown, namedFile(named.kind, named.url)] : shown;
}

/** Return the element for a file from /report/context. */
export function keptFile(file, kind = file.content_type.split("/")[0]) {
  const address = addressOf(file.file_id) + new URL(file.url, API).search;
  return figure(kind, address, `${file.name || file.file_id} · ${bytes(file.size)}`);
}

/** Return the element for an address that a user has written. Another host's address stays a text. */
export function namedFile(kind, url) {
  if (kind === "picture" && /^data:/i.test(url)) return element("figure", {}, element("img", { src: url, alt: say(kind) }));
  const id = fileIdIn(url);
  return id ? figure(kind, addressOf(id), id) : element("p", { class: "mono small" }, url);
}

/** Return the folded payload and streams, because an app can show any field. Return null if the
 * message has only its text. */
export function otherFields(message) {
  const payload = decoded(message.payload);
  const streams = message.event_meta?.events.map((one) => one.snapshot) ?? [];
  if (!streams.length && Object.keys(payload).every((one) => one === "type" || one === "content")) return null;
  const parts = [payload, ...streams].map((one) => element("p", { class: "mono small" }, JSON.stringify(one, null, 1)));
  return element("details", {}, element("summary", { class: "muted small" }, say("allFields")), parts);
}

const addressOf = (id) => new URL(`me/files/${id}`, API).href;

function figure(kind, src, name) {
  const tag = TAGS[kind];
  const onerror = (event) => event.target.replaceWith(element("p", { class: "muted" }, say("notShown")));
  const properties = tag === "img" ? { alt: name } : { controls: true, preload: "metadata", "aria-label": name };
  const link = element("a", { href: src, target: "_blank", rel: "noreferrer" }, name);
  return element("figure", {}, tag && element(tag, { ...properties, onerror, src }), element("figcaption", { class: "small" }, link));
}

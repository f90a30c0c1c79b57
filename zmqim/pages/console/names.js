// Shows users and channels as their ids with their names. Users choose names, so a name is only a
// text node in quotes, and always follows its id, which has another font and a background.

import { call } from "../calls.js";
import { element } from "../elements.js";
import { hasScope } from "./key.js";
import { say } from "./texts.js";

const PERSON = 1;
const WITH_NAMES = [2, 9];
/** Maximum number of ids in one call, as the API has it. */
const IDS_MAX = 200;
/** Maximum time for which a view waits for names. When reached: the names come later. */
const WAIT_MS_MAX = 1_000;

/** The labels that wait for the next look-up: { type, id, show }. */
let waiting = [];
let lookUp = Promise.resolve();
/** The names of the last look-up. They keep a table from flickering when a view draws it again. */
let known = new Map();
addEventListener("hashchange", () => known.clear());

const keyOf = (type, id) => `${type}/${id}`;

/** Return a user's label. Without a `name`, the label reads it. */
export const userLabel = (uid, name) => labelOf(PERSON, uid, name);

/** Return a channel's label. A direct chat has the labels of its two users. */
export function channelLabel({ type, id, name }) {
  if (type === PERSON) return element("span", {}, id.split("@").flatMap((uid, at) => [at > 0 && " @ ", userLabel(uid)]));
  // A moderator's key cannot read the names of groups. Reports and audit entries bring them along.
  return labelOf(type, id, name ?? (WITH_NAMES.includes(type) && hasScope("read") ? undefined : ""));
}

/** Return a paragraph with a text in which {uid} and {id} become the labels of `uid` and `channel`. */
export const sentence = (text, values) => element("p", {}, labelled(text, values));

/** Return the parts of such a text. */
export function labelled(text, { uid, channel, ...values } = {}) {
  const labels = { "\0u": () => userLabel(uid), "\0c": () => channelLabel(channel) };
  const parts = say(text, { ...values, uid: "\0u", id: "\0c" }).split(/(\0.)/);
  return parts.map((part, at) => (at % 2 ? labels[part]() : part));
}

/** Wait for the names of the labels made so far, so that no row moves under the pointer. */
export const namesRead = () => Promise.race([lookUp, new Promise((resolve) => setTimeout(resolve, WAIT_MS_MAX))]);

function labelOf(type, id, name) {
  const [label, shownId] = [element("span", { class: "label" }), element("bdi", { class: "mono" }, id)];
  const quote = element("q", { dir: "auto" });
  const gap = new Text(" ");
  // The browser drops a click that has begun on a node, if that node is replaced or moved.
  function show(text) {
    if (!text) for (const node of [gap, quote]) node.remove();
    else if (!quote.parentNode) label.append(gap, quote);
    if (text && text !== quote.textContent) quote.textContent = text;
  }
  label.append(shownId);
  show(name ?? known.get(keyOf(type, id)));
  if (name === undefined && waiting.push({ type, id, show }) === 1) {
    lookUp = new Promise((resolve) => setTimeout(resolve)).then(readWaiting);
  }
  return label;
}

async function readWaiting() {
  const labels = waiting;
  waiting = [];
  const wanted = [...new Map(labels.map((one) => [keyOf(one.type, one.id), one])).values()];
  // One invalid uid, as in an address written by hand, would fail the call for all.
  const uids = wanted.filter((one) => one.type === PERSON && /^[^@#&]+$/.test(one.id)).map((one) => one.id);
  const channels = wanted.filter((one) => one.type !== PERSON).map((one) => ({ channel_id: one.id, channel_type: one.type }));
  const [users, groups] = await Promise.all([readAll("/user/profiles", "uids", uids), readAll("/cluster/group_names", "channels", channels)]);
  known = new Map([
    ...users.map((one) => [keyOf(PERSON, one.uid), one.name]),
    ...groups.map((one) => [keyOf(one.channel_type, one.channel_id), one.name]),
  ]);
  for (const { type, id, show } of labels) show(known.get(keyOf(type, id)));
}

async function readAll(path, field, ids) {
  const rows = [];
  for (let start = 0; start < ids.length; start += IDS_MAX) {
    // Each view also works without the names, for example while a partition is down.
    rows.push(...(await call(path, { [field]: ids.slice(start, start + IDS_MAX) }).catch(() => [])));
  }
  return rows;
}

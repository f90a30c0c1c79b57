// The people whom the person knows from chats and groups, and the uid that a typed name means.

import { fieldsOf, PERSON, SYSTEM_UID } from "../../client/message.js";
import { UID } from "../../client/state/people.js";
import { within } from "../../client/tasks.js";
import { element } from "../../elements.js";
import { face, fits, folded } from "../faces.js";
import { mayWrite } from "../permissions.js";
import { addStyle } from "../styles/sheets.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Context } from "../context.js" */

const STYLE = `
.people-offers { max-height: min(198px, 30dvh); overflow-y: auto; contain: inline-size; }
.people-offers button {
  display: flex; align-items: center; gap: 10px; width: 100%; min-height: 44px; padding: 0 8px; border: 0;
  border-radius: var(--_radius-small); background: none; outline-offset: -2px;
}
.people-offers button:hover { background: var(--_hover); }
`;

/** @typedef {Map<string, string>} Known The names of people by uid. */

/** The page reads the first members of so many groups. The client's list of a closed group can be old. */
const GROUPS_MAX = 20;
const WAIT_MS_MAX = 1_500;
const OFFERS_MAX = 20;
const FIND_PAUSE_MS = 200;
const SEPARATOR = /[,，、،;\n]/;

/**
 * @param {Context} ui
 * @param {string} uid
 */
const isOffered = (ui, uid) =>
  uid !== ui.chat.uid && uid !== SYSTEM_UID && (ui.host.people?.isOffered?.(uid) ?? true);

/**
 * Return the names of the known people by uid. A late answer adds its people, and calls `added()`.
 * @param {Context} ui
 * @param {() => void} added
 */
export async function knownPeople(ui, added) {
  const { conversations } = ui.chat;
  /** @type {Known} */
  const known = new Map();
  /** @param {{uid: string, name?: string}[]} people */
  function add(people) {
    for (const { uid, name } of people)
      if (isOffered(ui, uid))
        known.set(uid, name || ui.foundNames.get(uid) || ui.chat.shortId(uid));
    added();
  }
  add(
    conversations.flatMap((one) =>
      one.type !== PERSON
        ? one.members
        : mayWrite(ui, one)
          ? [{ uid: one.id, name: ui.personName(one.id) }]
          : [],
    ),
  );
  const groups = conversations.filter(
    (one) => one.type !== PERSON && !one.isDisbanded && ui.allows("members"),
  );
  /** @param {Conversation} group */
  const read = async (group) =>
    add((await ui.chat.call("/channel/members", fieldsOf(group))).members);
  await within(WAIT_MS_MAX, Promise.allSettled(groups.slice(0, GROUPS_MAX).map(read)));
  return known;
}

/** @param {string} text */
export const namesIn = (text) =>
  text
    .split(SEPARATOR)
    .map((one) => one.trim())
    .filter(Boolean);

/**
 * Return the uid for a typed name. Throw if the name is unclear or unknown.
 * @param {Context} ui
 * @param {string} name
 * @param {Known} known
 */
export function uidFor(ui, name, known) {
  const [uid, other] = uidsNamed(ui, name, known);
  if (other) throw new Error(ui.say("unclearName", { name }));
  if (!uid && folded(name) === folded(ui.personName(ui.chat.uid))) return ui.chat.uid;
  if (uid) return uid;
  // An app with its own search decides whom its users can reach.
  if (ui.host.findPeople) throw new Error(ui.say("unknownName", { name }));
  const typed = ui.host.people?.uidFor?.(name) ?? name;
  if (!UID.test(typed)) throw new Error(ui.say("wrongName", { name: typed }));
  return ui.chat.wholeUid(typed);
}

/**
 * @param {Context} ui
 * @param {string} name
 * @param {Known} known
 */
function uidsNamed(ui, name, known) {
  if (known.has(name)) return [name];
  return [...known.keys()].filter((uid) =>
    [known.get(uid) ?? uid, ui.handleOf(uid)].map(folded).includes(folded(name)),
  );
}

/**
 * Return a list that offers people for the last name in `field`, except the uids in `present`.
 * @param {Context} ui
 * @param {HTMLInputElement} field
 * @param {Known} known
 * @param {string[]} present
 */
export function peopleOffers(ui, field, known, present) {
  addStyle(ui.root, STYLE);
  const list = element("div", {
    class: "people-offers",
    role: "group",
    "aria-label": ui.say("knownPeople"),
  });
  const lastName = () => field.value.split(SEPARATOR).at(-1) ?? "";
  const earlierNames = () => namesIn(field.value.slice(0, field.value.length - lastName().length));

  /**
   * The last answer of the app's search. It may find people by more than their names.
   * @type {{words: string | null, uids: string[]}}
   */
  let found = { words: null, uids: [] };
  let cancelFind = () => {};

  async function find() {
    const words = lastName().trim();
    if (!field.isConnected || words === found.words) return;
    const people = ((await ui.host.findPeople?.(words)) ?? [])
      .filter(({ uid }) => isOffered(ui, uid))
      .slice(0, OFFERS_MAX);
    if (words !== lastName().trim()) return;
    for (const { uid, name } of people) known.set(uid, name || ui.chat.shortId(uid));
    found = { words, uids: people.map(({ uid }) => uid) };
    draw();
  }

  function findSoon() {
    cancelFind();
    if (ui.host.findPeople) cancelFind = ui.later(ui.guarded(find), FIND_PAUSE_MS);
  }

  /** @param {string} uid */
  function take(uid) {
    const name = known.get(uid) ?? uid;
    const isClear = namesIn(name)[0] === name && String(uidsNamed(ui, name, known)) === uid;
    field.value = [...earlierNames(), isClear ? name : uid, ""].join(", ");
    field.dispatchEvent(new Event("input"));
    field.focus();
  }

  /** @param {[string, string]} person */
  const offerOf = ([uid, name]) =>
    element(
      "button",
      { type: "button", onclick: () => take(uid) },
      face(ui, { type: PERSON, id: uid }, false, name),
      element("span", { class: "truncate" }, name),
      name !== ui.chat.shortId(uid) &&
        element("span", { class: "truncate muted small" }, ui.chat.shortId(uid)),
    );

  function draw() {
    const words = lastName().trim();
    const taken = new Set([
      ...present,
      ...earlierNames().flatMap((name) => uidsNamed(ui, name, known)),
    ]);
    /**
     * @param {string} uid
     * @param {string} name
     */
    const isFitting = (uid, name) =>
      (found.words === words && found.uids.includes(uid)) ||
      fits(name, words) ||
      fits(ui.handleOf(uid), ui.handleOf(words));
    const offers = [...known].filter(([uid, name]) => !taken.has(uid) && isFitting(uid, name));
    list.replaceChildren(...offers.slice(0, OFFERS_MAX).map(offerOf));
    list.hidden = offers.length === 0;
  }

  field.addEventListener("input", draw);
  field.addEventListener("input", findSoon);
  draw();
  findSoon();
  return list;
}

// The list that offers the members of a group after an @. The focus stays in the field, so a phone
// keeps its keyboard.

import { PERSON } from "../../client/message.js";
import { element } from "../../elements.js";
import { face, fits } from "../faces.js";
import { onDemand } from "../loading.js";
import { hasRight } from "../permissions.js";
import { isComposing } from "./keys.js";
import { AT, mentionName } from "./mentions.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Context } from "../context.js" */
/** @import { MemberFinder } from "./member_finder.js" */
/** @import { Member } from "./mentions.js" */

const OFFERS_MAX = 8;
/** The null stands for all members. */
const EVERYBODY = null;
/** Only a large group needs the finder. */
const withFinder = onDemand(() => import("./member_finder.js"));

export class MemberOffers {
  #ui;
  #field;
  #list;
  /** @type {Conversation | null} */
  #conversation = null;
  /** @type {(string | null)[]} The uids in the list, and the index of the one that Enter takes. */
  #offers = [];
  #chosen = 0;
  #drawn = "";
  /** @type {string | null} The text up to the @ whose list the person has closed. */
  #dismissed = null;
  #isComposing = false;
  /** @type {MemberFinder | null} */
  #finder = null;
  /** @type {Member[]} Those whom the person has taken for this draft, also if unloaded or renamed. */
  #taken = [];
  #keep;

  /**
   * `keep(taken)` stores the taken members with the draft.
   * @param {Context} ui
   * @param {HTMLTextAreaElement} field
   * @param {HTMLElement} list
   * @param {(taken: Member[]) => void} keep
   */
  constructor(ui, field, list, keep) {
    this.#keep = keep;
    this.#ui = ui;
    this.#field = field;
    this.#list = list;
    field.addEventListener("compositionstart", () => (this.#isComposing = true));
    field.addEventListener("compositionend", () => (this.#isComposing = false));
    for (const name of ["input", "keyup", "click", "focus", "blur"])
      field.addEventListener(name, () => this.draw());
    list.addEventListener("mousedown", (event) => event.preventDefault()); // A tap causes this event too.
  }

  /**
   * @param {Conversation} conversation
   * @param {Member[]} taken
   */
  open(conversation, taken) {
    this.#conversation = conversation;
    this.#dismissed = null;
    this.#finder?.stop();
    this.#finder = null;
    this.#taken = taken;
    for (const { uid } of taken) this.#ui.personName(uid); // This reads the name, which a send needs.
  }

  /** @returns {Member[]} The members whom the text can mention. */
  get members() {
    const loaded = (this.#conversation?.members ?? []).map(({ uid }) => ({ uid }));
    const found = (this.#finder?.uids ?? []).map((uid) => ({ uid }));
    const all = [...loaded, ...found, ...this.#taken];
    return loaded.length ? [...new Map(all.map((one) => [one.uid, one])).values()] : [];
  }

  /**
   * Return true if the key was meant for the list.
   * @param {KeyboardEvent} event
   */
  takeKey(event) {
    const count = this.#offers.length;
    if (!count || isComposing(event) || event.shiftKey) return false;
    const step = { ArrowDown: 1, ArrowUp: count - 1 }[event.key];
    if (step !== undefined) this.#choose((this.#chosen + step) % count);
    else if (event.key === "Enter" || event.key === "Tab") this.#take(this.#offers[this.#chosen]);
    else if (event.key === "Escape") this.#dismissed = this.#typed()?.before ?? null;
    else return false;
    event.preventDefault();
    this.draw();
    return true;
  }

  draw() {
    const typed = this.#ui.root.activeElement === this.#field ? this.#typed() : null;
    if (typed?.before !== this.#dismissed) this.#dismissed = null;
    this.#offers = typed && this.#dismissed === null ? this.#offersFor(typed.words) : [];
    const shows = JSON.stringify(this.#offers.map((uid) => uid && [uid, this.#ui.personName(uid)]));
    if (shows === this.#drawn) return; // A browser drops a tap on a part that is gone.
    this.#drawn = shows;
    this.#list.replaceChildren(...this.#offers.map((uid, index) => this.#optionOf(uid, index)));
    this.#list.hidden = this.#offers.length === 0;
    this.#choose(0);
  }

  /** Return the text before the last at sign, and the words from there to the caret. */
  #typed() {
    const { value, selectionEnd } = this.#field;
    const at = [...value.slice(0, selectionEnd).matchAll(AT)].at(-1);
    return at
      ? { before: value.slice(0, at.index), words: value.slice(at.index + 1, selectionEnd) }
      : null;
  }

  /** @param {string} words */
  #offersFor(words) {
    const { members } = this;
    // After a space the name may be complete, and then Enter must send.
    if (!members.length || /^\s|\s$|\n/.test(words)) return [];
    const uids = members.map(({ uid }) => uid);
    /** @param {string} uid */
    const isNamed = (uid) =>
      fits(this.#ui.personName(uid), words) || fits(this.#ui.handleOf(uid), words);
    /** @param {string} uid */
    const isFound = (uid) => this.#finder?.words === words && this.#finder.uids.includes(uid);
    const offers = uids.filter(
      (uid) => uid !== this.#ui.chat.uid && (isNamed(uid) || isFound(uid)),
    );
    if (offers.length < OFFERS_MAX) this.#findMore(words);
    const isEverybody = [this.#ui.say("atAll"), "all"].some((name) =>
      name.startsWith(words.toLowerCase()),
    );
    const mayMentionAll = this.#conversation && hasRight(this.#conversation, "mentionAll");
    return [...offers.slice(0, OFFERS_MAX), ...(isEverybody && mayMentionAll ? [EVERYBODY] : [])];
  }

  /** @param {string} words */
  #findMore(words) {
    const conversation = this.#conversation;
    if (this.#ui.chat.state !== "online" || !conversation?.hasMoreMembers) return;
    // The words after a taken name are the message.
    /** @param {Member} member */
    const isTaken = ({ uid }) => words.startsWith(`${mentionName(this.#ui, uid, this.members)} `);
    if (this.#taken.some(isTaken)) return;
    withFinder(({ MemberFinder }) => {
      if (conversation !== this.#conversation) return;
      (this.#finder ??= new MemberFinder(conversation, () => this.draw())).want(words);
    }).catch(console.warn);
  }

  /**
   * @param {string | null} uid
   * @param {number} index
   */
  #optionOf(uid, index) {
    const isPerson = uid !== EVERYBODY;
    const name = isPerson ? this.#ui.personName(uid) : this.#ui.say("everybody");
    const id = isPerson ? this.#ui.chat.shortId(uid) : name;
    return element(
      "li",
      { id: `offer-${index}`, role: "option", onclick: () => this.#take(uid) },
      isPerson
        ? face(this.#ui, { type: PERSON, id: uid })
        : element("span", { class: "face colour-1", "aria-hidden": "true" }, "@"),
      element("span", { class: "truncate" }, name),
      name !== id && element("span", { class: "truncate muted small" }, id),
    );
  }

  /** @param {number} index */
  #choose(index) {
    this.#chosen = index;
    const options = [...this.#list.children];
    options.forEach((option, at) => option.setAttribute("aria-selected", String(at === index)));
    options[index]?.scrollIntoView({ block: "nearest" });
    if (options[index]) this.#field.setAttribute("aria-activedescendant", options[index].id);
    else this.#field.removeAttribute("aria-activedescendant");
  }

  /** @param {string | null} uid */
  #take(uid) {
    const field = this.#field;
    // This ends the word of an input method, which would otherwise write it once more.
    if (this.#isComposing) field.blur();
    field.focus();
    const typed = this.#typed();
    if (!typed) return;
    const name =
      uid === EVERYBODY ? this.#ui.say("atAll") : mentionName(this.#ui, uid, this.members);
    if (uid !== EVERYBODY) {
      this.#taken = [...this.#taken.filter((one) => one.uid !== uid), { uid, name }];
      this.#keep(this.#taken);
    }
    field.setRangeText(`@${name} `, typed.before.length, field.selectionEnd, "end");
    field.dispatchEvent(new Event("input"));
  }
}

// The names that can follow an @, and the members whom a text mentions with them.

/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

/**
 * A member whom a text can mention. `name` is what the list of offers wrote for this member.
 * @typedef {{uid: string, name?: string}} Member
 */

/** A part of a word. In Thai, Chinese, Korean and the like, the next word can touch a name. */
const LETTER = "(?![\\u0e00-\\u109f\\u1780-\\u17ff\\u2e80-\\u{10ffff}])[\\p{L}\\p{M}\\p{N}_]";
/** The start of a web address. */
const ADDRESS = "(?::/|\\.\\w{2,24})/[^\\s\\u3000-\\uffff]{0,300}";
/** A Chinese input method can write the wide sign. A sign in a mail or web address does not count. */
export const AT = new RegExp(`[@＠](?<!(?:${LETTER}|${ADDRESS}).)`, "gu");
const GOES_ON = new RegExp(`^(?:-|${LETTER})`, "u");
/** The server counts no further uids. */
const MENTIONED_MAX = 50;
/** Maximum number of at signs of a text that count. A stranger's text can have thousands. */
const SIGNS_MAX = 200;
const EVERYBODY = ["all", "所有人"];

/** @type {(ui: Context, uid: string) => string[]} */
const namesOf = (ui, uid) => [ui.personName(uid), ui.handleOf(uid), uid];

/**
 * Return "all", or the uids of the mentioned members. The longest name counts, so "@Ann Lee" does
 * not mention Ann.
 * @param {Context} ui
 * @param {string} text
 * @param {Member[]} members
 * @returns {string[] | "all"}
 */
export function mentionsIn(ui, text, members) {
  if (!members.length) return [];
  const uids = findMentions(ui, text, members).flatMap((one) => one.uids);
  return uids.every((uid) => uid !== null) ? [...new Set(uids)] : "all";
}

/**
 * Return the place of each mention in a text, and the uids that it means. Null stands for everybody.
 * @param {Context} ui
 * @param {string} text
 * @param {Member[]} members
 */
export function findMentions(ui, text, members) {
  /** @type {{uid: string | null, name: string}[]} */
  const names = members.flatMap(({ uid, name: taken = uid }) =>
    [...namesOf(ui, uid), taken].map((name) => ({ uid, name })),
  );
  names.push(...[...EVERYBODY, ui.say("atAll")].map((name) => ({ uid: null, name })));
  const [first, ...rests] = text.split(AT);
  let next = first.length;
  return rests.slice(0, SIGNS_MAX).flatMap((rest) => {
    const start = next;
    next += 1 + rest.length;
    const fitting = names.filter(
      ({ name }) =>
        rest.slice(0, name.length).toLowerCase() === name.toLowerCase() &&
        !GOES_ON.test(rest.slice(name.length)),
    );
    const longest = Math.max(...fitting.map(({ name }) => name.length));
    const uids = fitting.filter(({ name }) => name.length === longest).map(({ uid }) => uid);
    return uids.length ? [{ start, end: start + 1 + longest, uids }] : [];
  });
}

/**
 * Return the uids in a message's payload. Another app may have written anything there.
 * @param {Message} message
 * @returns {string[]}
 */
export function uidsMentionedBy(message) {
  const { uids } = Object(message.payload.mention);
  return Array.isArray(uids)
    ? uids.filter((uid) => typeof uid === "string").slice(0, MENTIONED_MAX)
    : [];
}

/**
 * Return the mentions of a message after its text changes from `before` to `after`, or undefined
 * if they stay. A mention that `before` does not show stays, as that of a renamed member.
 * @param {Context} ui
 * @param {Message} message
 * @param {string} before
 * @param {string} after
 * @param {Member[]} members
 */
export function mentionsAfterEdit(ui, message, before, after, members) {
  const [old, now] = [before, after].map((text) => mentionsIn(ui, text, members));
  if (JSON.stringify(old) === JSON.stringify(now)) return undefined;
  if (now === "all") return now;
  if (old !== "all" && Object(message.payload.mention).all) return undefined;
  const unseen = uidsMentionedBy(message).filter((uid) => old === "all" || !old.includes(uid));
  return [...new Set([...now, ...unseen])];
}

/**
 * Return a name that mentions only this member.
 * @param {Context} ui
 * @param {string} uid
 * @param {Member[]} members
 */
export function mentionName(ui, uid, members) {
  /** @param {string} name */
  const isClear = (name) => {
    const mentioned = mentionsIn(ui, `@${name}`, members);
    return mentioned.length === 1 && mentioned[0] === uid;
  };
  return namesOf(ui, uid).find(isClear) ?? uid;
}

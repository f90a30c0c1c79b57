// Reads the rules of the open group, so that the views offer only what the user may do there.

import { GROUP } from "../../client/message.js";
import { knownRules } from "../permissions.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Context } from "../context.js" */
/** @import { Talk } from "../views/talk.js" */

/** A timer cannot wait for more than 24 days, and a mute can last longer. */
const WAIT_MS_MAX = 86_400_000;
/** These kinds of `group.updated` change no rule. A large group has many of them. */
const OF_MEMBERS = ["add", "remove", "leave", "join", "requests"];

/**
 * A group has no rules until a /group/ endpoint changes it. From then on it has a count.
 * @param {Context} ui
 * @param {Conversation} conversation
 */
export const canReadRules = (ui, { type, memberCount, isDisbanded }) =>
  type === GROUP &&
  memberCount > 0 &&
  !isDisbanded &&
  ui.allows("groups") &&
  ui.chat.state === "online";

/**
 * Return the function that reads the rules if they are missing or old. Each drawing calls it.
 * @param {Context} ui
 * @param {Talk} talk
 */
export function watchRules(ui, talk) {
  /** @type {Conversation | null} The group whose rules are fresh, or on their way. */
  let fresh = null;
  let reads = 0;
  let cancelMuteEnd = () => {};

  function markOld() {
    fresh = null;
    ui.redraw();
  }

  ui.on("state", markOld);
  ui.on("event", ({ type, data }) => {
    if (type !== "group.updated") return;
    const { channel_id: id, kind } = data;
    if (OF_MEMBERS.includes(String(kind))) return;
    if (id === fresh?.id) markOld();
    else knownRules.delete(ui.chat.group(String(id)));
  });

  /** @param {Conversation} group */
  async function read(group) {
    const number = ++reads;
    const rules = await group.rules();
    if (number !== reads) return;
    knownRules.set(group, rules);
    cancelMuteEnd();
    const mutedMs = rules.mutedUntil - Date.now();
    if (mutedMs > 0) cancelMuteEnd = ui.later(markOld, Math.min(mutedMs, WAIT_MS_MAX));
    ui.redraw();
  }

  return () => {
    const { open } = talk;
    if (open !== fresh) fresh = null;
    if (fresh || !open || !canReadRules(ui, open)) return;
    // Without the rules, the views offer everything, and the server's refusal says why.
    read((fresh = open)).catch(() => {});
  };
}

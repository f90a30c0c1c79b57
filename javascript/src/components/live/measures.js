// What a viewer or a host does about a live room: the menu of a message, and the room's settings.

import { element, icon } from "../../elements.js";
import { communityDialogs } from "../community/on_demand.js";
import { ask } from "../dialogs/dialogs.js";
import {
  button,
  buttons,
  choice,
  DAY,
  durationText,
  HOUR,
  setting,
  showPanel,
  timeText,
} from "../dialogs/panel.js";
import { showMenuBeside } from "../messages/menu.js";
import { asConversation } from "./extras.js";
import { contentOf, senderName, wordsIn } from "./rows.js";

/** @import { LiveRoom } from "../../client/live/live_room.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

const SLOW_SECONDS = [0, 3, 10, 30, 60, 300];
const MUTE_SECONDS = [60, 600, HOUR, DAY];
const QUOTED_LENGTH_MAX = 200;

/** @param {LiveRoom} room A room that a ban or its disbanding has closed rejects each change. */
const moderates = (room) => room.isHost && room.state !== "closed";

/** @type {(ui: Context, room: LiveRoom) => boolean} Rules, mutes and bans need both features. */
const setsRules = ({ allows }, room) => moderates(room) && allows("groups") && allows("reports");

/** @type {(ui: Context, room: LiveRoom) => boolean} */
export const hasSettings = (ui, room) =>
  (moderates(room) && ui.allows("reports")) || ui.chat.blocked.length > 0;

/**
 * Return the names of the entries of a message's menu.
 * @param {Context} ui
 * @param {LiveRoom} room
 * @param {Message} message
 */
function entriesFor(ui, room, { id, sender, time }) {
  if (!id || room.restriction === "guest") return [];
  const { chat, allows } = ui;
  const isHost = moderates(room);
  const isOwn = sender === chat.uid;
  const isOfOther = Boolean(sender) && !isOwn;
  const isOfViewer = isOfOther && !room.hosts.includes(sender);
  const isInTime = Date.now() - time < 1_000 * chat.timeLimits.recall;
  return /** @type {const} */ ([
    isHost && "pin",
    ((isHost && allows("groups")) || (isOwn && isInTime && room.state !== "closed")) && "delete",
    setsRules(ui, room) && isOfViewer && "mute",
    setsRules(ui, room) && isOfViewer && "ban",
    isOfOther && allows("reports") && "report",
    isOfOther && allows("blocks") && "block",
  ]).filter((name) => name !== false);
}

/** @type {(ui: Context, room: LiveRoom, message: Message) => boolean} */
export const hasMenu = (ui, room, message) =>
  Boolean(message.id && ui.host.messageMenu) || entriesFor(ui, room, message).length > 0;

/**
 * Show the menu beside `anchor`. It quotes the message, because a finger can miss in a busy room.
 * @param {Context} ui
 * @param {Element} anchor
 * @param {LiveRoom} room
 * @param {Message} message
 */
export function showLiveMenu(ui, anchor, room, message) {
  const uids = [message.sender];
  const name = senderName(ui, room, message.sender);
  const isPinned = room.pins.some((one) => one.id === message.id);
  /** @param {string} text */
  const say = (text) => ui.say(text, { name });

  async function pin() {
    // The room shows one pin, so a new pin replaces the earlier ones.
    const earlier = isPinned ? [] : room.pins;
    await room.pin(message, !isPinned);
    for (const one of earlier) await room.pin(one, false);
  }
  async function mute() {
    const seconds = choice("mute-seconds", MUTE_SECONDS, 600, (one) => durationText(ui, one));
    const fields = [setting(ui, "liveMuteFor", seconds)];
    const question = { title: say("liveMute"), button: say("mute"), fields, read: () => true };
    if (!(await ask(ui, question))) return;
    await room.mute(uids, Number(seconds.value));
    ui.toast(say("liveIsMuted"));
  }
  async function ban() {
    const recall = element("input", { id: "recall-all", type: "checkbox" });
    const fields = [setting(ui, "liveRecallAll", recall)];
    const question = { title: say("liveBanSure"), button: say("liveBanNow"), fields };
    if (!(await ask(ui, { ...question, read: () => true }))) return;
    await room.ban(uids, { recall: recall.checked });
    ui.toast(say("liveIsBanned"));
  }
  const report = async () => (await communityDialogs(ui)).askReport(ui, room, message);
  /** @type {Record<string, [drawing: string, text: string, run: () => Promise<unknown>]>} */
  const all = {
    pin: ["pin", isPinned ? "unpin" : "pin", pin],
    delete: ["recall", "discard", () => room.delete(message)],
    mute: ["mute", "liveMute", mute],
    ban: ["close", "liveBan", ban],
    report: ["warning", "report", report],
    block: ["person", "block", () => ui.chat.block(uids)],
  };
  const builtIn = entriesFor(ui, room, message).map((action) => {
    const [, text, run] = all[action];
    return { name: action, text: say(text), run };
  });
  const about = { message, conversation: asConversation(room) };
  const entries = ui.host.messageMenu?.(builtIn, about) ?? builtIn;
  const nodes = entries.flatMap(({ name: action = "", text, run }) => {
    if (!run) return [];
    const onclick = ui.guarded(() => (menu.close(), run()));
    return element(
      "button",
      { class: "menu-item", "data-action": action, onclick },
      Object.hasOwn(all, action) && icon(all[action][0]),
      element("span", { class: "truncate" }, text),
    );
  });
  if (!nodes.length) return;
  const quote = element(
    "p",
    { class: "quote" },
    element("strong", { class: "truncate", dir: "auto" }, name),
    element(
      "span",
      { class: "truncate", dir: "auto" },
      wordsIn(ui, message).slice(0, QUOTED_LENGTH_MAX),
    ),
  );
  const menu = showMenuBeside(ui, anchor, ui.say("liveActions"), [quote, ...nodes]);
}

/**
 * Show the open reports to a host. The reported message has its menu, also if the list has lost it.
 * @param {Context} ui
 * @param {LiveRoom} room
 */
function showReports(ui, room) {
  showPanel(ui, ui.say("reports"), async (act) => {
    const reports = await room.reports();
    if (!reports.length) return [element("p", { class: "muted" }, ui.say("noReports"))];
    return reports.map(({ id, uid, reason, time, message, comment }) => {
      /** @param {"dismissed" | "action_taken"} outcome */
      const resolution = (outcome) =>
        button(
          ui,
          outcome,
          act(() => room.resolve(id, outcome)),
        );
      const actions = button(ui, "liveActions", ({ target }) => {
        if (message) showLiveMenu(ui, target, room, message);
      });
      const title = `${senderName(ui, room, uid)} · ${ui.say(`reason_${reason}`)}`;
      return element(
        "div",
        { class: "entry" },
        element("strong", { class: "truncate" }, title),
        element("p", { class: "muted small" }, timeText(ui, time)),
        message && element("blockquote", {}, contentOf(ui, message, false)),
        comment ? element("q", {}, comment) : null,
        buttons(message && actions, resolution("dismissed"), resolution("action_taken")),
      );
    });
  });
}

/**
 * Show the user's blocks, and to a host also the rules, the reports, the mutes and the bans.
 * @param {Context} ui
 * @param {LiveRoom} room
 */
export function showRoomSettings(ui, room) {
  // The room's own values change only with the gateway's next event.
  let { slowSeconds, isReadOnly } = room;
  showPanel(ui, ui.say("liveSettings"), async (act) => {
    /** @type {(uid: string, about: string, action: string, undo: () => unknown) => HTMLElement} */
    const line = (uid, about, action, undo) =>
      element(
        "div",
        { class: "line" },
        element(
          "div",
          { class: "grows truncate" },
          element("bdi", {}, senderName(ui, room, uid)),
          element("p", { class: "muted small truncate" }, about),
        ),
        button(ui, action, act(undo)),
      );
    const blocks = ui.chat.blocked.map((uid) =>
      line(uid, ui.say("liveBlocked"), "liveUndo", () => ui.chat.block([uid], false)),
    );
    const reports =
      moderates(room) &&
      ui.allows("reports") &&
      buttons(button(ui, "reports", () => showReports(ui, room)));
    if (!setsRules(ui, room)) return [reports, blocks];
    const { muted, banned } = await room.measures();
    const setSlowMode = act(async ({ value }) => {
      await room.setSlowMode(Number(value));
      slowSeconds = Number(value);
    });
    const setReadOnly = act(async ({ checked }) => {
      await room.setReadOnly(checked);
      isReadOnly = checked;
    });
    const pauses = [...new Set([...SLOW_SECONDS, slowSeconds])];
    /** @param {number} seconds */
    const pauseText = (seconds) => (seconds ? durationText(ui, seconds) : ui.say("off"));
    const box = { id: "read-only", type: "checkbox", checked: isReadOnly, onchange: setReadOnly };
    return [
      setting(ui, "liveSlowMode", choice("slow-mode", pauses, slowSeconds, pauseText, setSlowMode)),
      setting(ui, "liveOnlyHosts", element("input", box)),
      reports,
      muted.map(({ uid, until }) => {
        const about = ui.say("liveMutedUntil", { time: timeText(ui, until) });
        return line(uid, about, "liveUndo", () => room.mute([uid], 0));
      }),
      banned.map((uid) => line(uid, ui.say("liveBannedOne"), "liveUndo", () => room.unban([uid]))),
      blocks,
    ];
  });
}

// Tells the person of requests, mutes and the outcomes of reports.

import { timeText } from "../dialogs/panel.js";

/** @import { Context } from "../context.js" */

/** @typedef {{kind: string, channel_id: string, uids: string[], until: number}} GroupEvent */

/**
 * `concerns(data)` says whether the element tells of an event.
 * @param {Context} ui
 * @param {(data: Record<string, unknown>) => unknown} concerns
 */
export function watchNotices(ui, concerns) {
  ui.on("event", ({ type, data }) => {
    const text =
      type === "report.resolved"
        ? ui.say("reportResolved", { outcome: ui.say(`outcome_${data.outcome}`) })
        : aboutGroup(ui, /** @type {GroupEvent} */ (data));
    if (text && concerns(data)) ui.toast(text);
  });
}

/**
 * @param {Context} ui
 * @param {GroupEvent} data
 */
function aboutGroup(ui, { kind, channel_id: id, uids, until }) {
  if (kind === "declined") return ui.say("declined");
  if (kind === "requests" && !ui.root.querySelector(".panel"))
    return ui.say("somebodyAsks", { name: ui.chat.group(id).title });
  const isMuted = kind === "mute" && uids.includes(ui.chat.uid) && until > Date.now();
  return isMuted
    ? ui.say("youAreMuted", { name: ui.chat.group(id).title, time: timeText(ui, until) })
    : "";
}

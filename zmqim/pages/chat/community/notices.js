// Tells the person of requests, mutes and the outcomes of reports.

import { toast } from "../../elements.js";
import { say } from "../texts.js";
import { chat } from "../user_calls.js";
import { timeText } from "./panel.js";

export function watchNotices() {
  chat.on("event", ({ type, data }) => {
    const text = type === "report.resolved" ? say("reportResolved", { outcome: say(`outcome_${data.outcome}`) }) : aboutGroup(data);
    if (text) toast(text);
  });
}

function aboutGroup({ kind, channel_id: id, uids, until }) {
  if (kind === "declined") return say("declined");
  if (kind === "requests" && !document.querySelector(".panel")) return say("somebodyAsks", { name: chat.group(id).title });
  const isMuted = kind === "mute" && uids.includes(chat.uid) && until > Date.now();
  return isMuted ? say("youAreMuted", { name: chat.group(id).title, time: timeText(until) }) : "";
}

// Notifications for each device: what was sent and answered, or why nothing was sent.

import { call } from "../calls.js";
import { element } from "../elements.js";
import { textsOf } from "../words.js";
import { sentence } from "./names.js";
import { say } from "./texts.js";
import { action, badge, device, fill, section, table, time, userLink } from "./tools.js";

const STATES = {
  sent: ["sent", "已发送"],
  retrying: ["will be retried", "将重试"],
  refused: ["refused", "被拒绝"],
  dead: ["dead token", "令牌已失效"],
  waiting: ["waits", "等待中"],
  acknowledged: ["arrived in the app", "应用内已送达"],
  muted: ["muted", "免打扰"],
  read: ["read", "已读"],
  own: ["own message", "自己的消息"],
  silent: ["silent message", "静默消息"],
  too_old: ["too old", "已过期"],
  not_member: ["not a member", "不是成员"],
  banned: ["banned", "已封禁"],
  unknown: ["unknown", "未知"],
};
const LOOKS = { sent: "good", acknowledged: "good", retrying: "warn", waiting: "warn", dead: "warn", refused: "bad" };
const sayState = textsOf(STATES);

/** Return the look of the worst report. */
export const lookOf = (reports) => ["bad", "warn", "good"].find((look) => reports.some((one) => LOOKS[one.state] === look)) ?? "";

/** Return a cell with a main line, and below it the details that are not empty. */
const lines = (main, ...details) =>
  element("div", { class: "text" }, main, details.filter(Boolean).map((one) => element("div", { class: "muted" }, one)));

/** Return a table with a row for each report. */
export const tableOfReports = (reports) =>
  table(
    ["user", "device", "state", "notifiedAnswer"],
    reports.map((one) => [
      userLink(one.uid),
      one.service ? lines(`${device(one.device_flag)} · ${one.service}`, one.device_id) : "–",
      badge(LOOKS[one.state] ?? "", one.state in STATES ? sayState(one.state) : one.state),
      lines(one.text, one.title && say("notifiedTitle", one), one.badge >= 0 && say("notifiedBadge", one), one.at_ms && time(one.at_ms)),
    ]),
  );

/** Return the section with a user's devices, and a button that tests them. */
export function notificationsOf(uid) {
  const place = element("div", { class: "stack notifications" });
  const test = () => {
    place.replaceChildren();
    fill(place, () => read("/notifications/test"));
  };
  const read = async (path) => {
    const { devices } = await call(path, { uid });
    if (!devices.length) return [element("p", { class: "empty" }, say("noDevices"))];
    const button = action("testDevices", sentence("aboutTestDevices", { uid }), test, { isDangerous: false, scopes: ["send"] });
    return [tableOfReports(devices), element("div", { class: "row" }, button)];
  };
  fill(place, () => read("/notifications/devices"));
  return section(say("notifications"), place);
}

// "Where is my message?": each step of a message, from the sender to the devices of the receivers.

import { call } from "../calls.js";
import { element, icon } from "../elements.js";
import { lookOf, tableOfReports } from "./notifications.js";
import { labelled, sentence, userLabel } from "./names.js";
import { notOfTenant, showsRow } from "./tenant.js";
import { say } from "./texts.js";
import { channelLink, channelOf, cutOf, device, field, fill, go, silentOf, table, time, userLink } from "./tools.js";

const SUCCESS = 1;
const LOOKS = { acknowledged: "good", waiting: "warn", behind: "warn" };
const REMINDERS = { sent: "reminderSent", planned: "reminderPlanned", retrying: "reminderRetrying", none: "reminderNone" };

export function showMessage(place, [id, type, channel, receiver]) {
  const form = element(
    "form",
    {
      class: "search",
      onsubmit: (event) => {
        event.preventDefault();
        const given = new FormData(form);
        const words = ["id", "type", "channel", "receiver"].map((name) => given.get(name).trim());
        go("message", ...(words.at(-1) ? words : words.slice(0, -1)));
      },
    },
    field("id", { required: true, value: id ?? "" }),
    field("channel", { value: channel ?? "" }),
    field("type", { type: "number", min: 1, max: 255, value: type ?? 2 }),
    field("receiver", { value: receiver ?? "" }),
    element("button", { class: "button primary" }, say("search")),
  );
  const found = element("section", { class: "stack", role: "status" });
  place.append(form, element("p", { class: "hint" }, say("aboutSearch")), found);
  if (id) fill(found, () => read(id, Number(type) || 2, channel ?? "", receiver));
}

/** Return the way of a message. Digits can be a message id, and also a client_msg_no. */
async function wayOf(id, where) {
  const byNumber = () => call("/cluster/message", { client_msg_no: id, ...where });
  if (!/^\d{15,19}$/.test(id) || BigInt(id) >= 2n ** 63n) return byNumber();
  // The message id stays a text, because a JavaScript number would lose its last digits.
  const found = await call("/cluster/message", { message_id: id, ...where });
  return found.message_seq || found.sends.length || found.pushes.length ? found : byNumber();
}

async function read(id, type, channel, receiver) {
  const found = await wayOf(id, channel ? { channel_id: channel, channel_type: type, receiver } : { receiver });
  if (!found.channel_id) return [element("p", { class: "card" }, say("needsChannel")), ...silentOf(found)];
  if (!showsRow(found)) return notOfTenant();
  return [
    element("ol", { class: "way card" }, sent(found), stored(found), pushed(found), notified(found), reminded(found)),
    ...silentOf(found),
  ];
}

const step = (kind, mark, title, ...children) =>
  element("li", { class: kind }, element("span", { class: "step" }, icon(mark)), element("h3", {}, title), ...children);

function sent(found) {
  if (!found.sends.length) return step("", "send", labelled("sender", { uid: found.from_uid || "–" }), element("p", { class: "muted" }, say("sentUnknown")));
  return found.sends.map((one) => {
    const isGood = one.reason === SUCCESS;
    const took = one.answered_ms - one.received_ms;
    return step(
      isGood ? "good" : "bad",
      "send",
      labelled("sender", { uid: one.uid }),
      element("p", {}, say("took", { gateway: one.gateway, time: time(one.received_ms), device: device(one.device_flag) })),
      element("p", { class: "muted" }, isGood ? say("answered", { ms: took }) : say("refused", { reason: one.reason, text: one.text })),
    );
  });
}

function stored(found) {
  if (!found.message_seq) {
    const isAccepted = found.sends.some((one) => one.reason === SUCCESS);
    const title = say(isAccepted ? "onlyAccepted" : "notStored");
    const about = say(isAccepted ? "aboutOnlyAccepted" : "aboutNotStored");
    return step(isAccepted ? "" : "bad", "disk", title, element("p", { class: "muted" }, about));
  }
  const gone = found.is_expired ? "isExpired" : found.is_deleted ? "isDeleted" : null;
  return step(
    gone ? "warn" : "good",
    "disk",
    say("stored", { time: time(found.stored_ms) }),
    gone && element("p", {}, say(gone)),
    element("p", {}, channelLink(channelOf(found)), ` · ${say("sequence")} ${found.message_seq}`),
    element("p", { class: "muted" }, say("storedBy", { partition: found.partition, storages: found.storages.join(", ") || "?", leader: found.leader || "–" })),
    found.storages_in_doubt.map((name) => element("p", {}, say("inDoubt", { name }))),
  );
}

function pushed(found) {
  const waiting = found.is_expired || found.is_deleted ? [] : found.offline;
  const offline = waiting.map((uid) => sentence("isOffline", { uid }));
  if (!found.pushes.length) {
    const about = say(found.message_seq ? "aboutNotPushed" : "aboutUnknownPushes");
    return step(offline.length ? "warn" : "", "chat", say("notPushed"), offline.length ? offline : element("p", { class: "muted" }, about));
  }
  const isGood = found.pushes.every((one) => one.state === "acknowledged");
  return step(
    isGood ? "good" : "warn",
    "chat",
    say("pushed", { count: found.pushes_total }),
    offline,
    cutOf(found.pushes, found.pushes_total),
    table(
      ["user", "device", "gateway", "state", "pushedAt", "acknowledgedAt"],
      found.pushes.map((one) => [
        userLink(one.uid),
        device(one.device_flag),
        one.gateway,
        element("span", { class: `badge ${LOOKS[one.state]}` }, say(one.state)),
        time(one.pushed_ms),
        time(one.acknowledged_ms),
      ]),
    ),
  );
}

function reminded({ reminders = [], reminders_note: note }) {
  if (!reminders.length && !note) return null;
  const has = (state) => reminders.some((one) => one.state === state);
  return step(
    has("retrying") ? "warn" : has("sent") ? "good" : "",
    "send",
    say("reminders"),
    note ? element("p", { class: "muted" }, note) : null,
    reminders.map((one) => sentence(REMINDERS[one.state], { uid: one.uid, time: time(one.time_ms) })),
  );
}

function notified({ notifications: reports = [], notifications_note: note }) {
  if (!reports.length && !note) return null;
  const devices = reports.filter((one) => one.state !== "no_device");
  const others = reports.filter((one) => one.state === "no_device").map((one) => one.uid);
  return step(
    lookOf(reports),
    "send",
    say("notifications"),
    note ? element("p", { class: "muted" }, note) : null,
    others.length ? element("p", {}, say("haveNoDevices"), others.flatMap((uid, at) => [at > 0 && ", ", userLabel(uid)])) : null,
    devices.length ? tableOfReports(devices) : null,
  );
}

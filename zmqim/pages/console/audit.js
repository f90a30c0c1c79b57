// Who has deleted, banned, muted, removed, erased or changed a role, newest first.

import { element } from "../elements.js";
import { recordsOf, showPages } from "./lists.js";
import { showsRow } from "./tenant.js";
import { say } from "./texts.js";
import { badge, channelLink, channelOf, field, go, number, table, time, userLink } from "./tools.js";

const UIDS_SHOWN = 5;

export function showAudit(place, [uid = "", channel = "", type = "2"]) {
  const form = element(
    "form",
    {
      class: "search",
      onsubmit: (event) => {
        event.preventDefault();
        go("audit", ...[...new FormData(form).values()].map((one) => one.trim()));
      },
    },
    field("uid", { value: uid, placeholder: say("any") }),
    field("channel", { value: channel, placeholder: say("any") }),
    field("type", { type: "number", min: 1, max: 255, required: true, value: type }),
    element("button", { class: "button primary" }, say("show")),
  );
  const found = element("div", { class: "stack" });
  place.append(form, found);
  const filter = { uid, channel_id: channel, channel_type: Number(type) };
  const read = recordsOf("/audit/list", "entries", filter, (one) => showsRow(one, ...one.uids));
  showPages(found, read, (entries) => table(["time", "actor", "measure", "users", "channel", "details"], entries.map(rowOf)));
}

function rowOf(entry) {
  const uids = entry.uids.slice(0, UIDS_SHOWN);
  const others = entry.uid_count - uids.length;
  const details = Object.entries(entry.details).map(([name, value]) => `${name}=${value}`);
  return [
    time(entry.time_ms),
    element("div", { class: "row" }, entry.login_uid ? userLink(entry.login_uid) : null, entry.key ? badge("", entry.key) : null),
    element("div", { class: "row" }, entry.effects.map((one) => say(`audit_${one}`)).join(", "), entry.is_certain ? null : badge("warn", say("uncertain"))),
    element("div", { class: "row" }, uids.map((one) => userLink(one)), others > 0 && `+${number(others)}`),
    entry.channel_id ? channelLink(channelOf(entry)) : "–",
    element("span", { class: "text mono small" }, [entry.call, ...details].join(" ")),
  ];
}

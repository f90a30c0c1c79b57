// Finds messages by their words, in all channels or in one.

import { call } from "../calls.js";
import { element } from "../elements.js";
import { highlighted } from "../highlights.js";
import { decoded } from "../client/internal.js";
import { deleteButton } from "./measures.js";
import { tenant } from "./tenant.js";
import { say } from "./texts.js";
import { editMark, wayLink } from "./texts_of_messages.js";
import { channelLink, channelOf, field, fill, go, number, pager, table, time, userLink } from "./tools.js";

const PAGE_ROWS = 20;
/** The API serves no later page. */
const PAGES_MAX = 50;
const LEAD_LENGTH = 80;

export function showSearch(place, [words = "", from = "", channel = "", type = "2", payloadField = "content", page = "1"]) {
  const form = element(
    "form",
    {
      class: "search",
      onsubmit: (event) => {
        event.preventDefault();
        go("search", ...[...new FormData(form).values()].map((one) => one.trim()));
      },
    },
    field("words", { type: "search", required: true, value: words }),
    field("from", { value: from, placeholder: say("any") }),
    field("channel", { value: channel, placeholder: say("any") }),
    field("type", { type: "number", min: 1, max: 255, required: true, value: type }),
    field("payloadField", { required: true, value: payloadField }),
    element("button", { class: "button primary" }, say("search")),
  );
  const found = element("div", { class: "stack" });
  place.append(form, found);
  if (!words) return;
  fill(found, async () => {
    const answer = await call("/plugins/wk.plugin.search/search", {
      payload: { [payloadField]: words },
      highlights: [`payload.${payloadField}`],
      from_uid: from,
      ...(channel && { channel_id: channel, channel_type: Number(type) }),
      page: Number(page),
      limit: PAGE_ROWS,
      tenant: tenant(),
    });
    const hasMore = answer.page * PAGE_ROWS < answer.total;
    const isLast = answer.page === PAGES_MAX;
    const notes = [say("hits", { count: number(answer.total) }), answer.incomplete && say("incomplete"), hasMore && isLast && say("narrow")];
    return [
      element("p", { class: "muted", role: "status" }, notes.filter(Boolean).join(" ")),
      ...pager(answer.page, hasMore && !isLast, (to) => go("search", words, from, channel, type, payloadField, to)),
      table(["text", "from", "channel", "time", "", ""], answer.messages.map((one) => rowOf(one, payloadField))),
    ];
  });
}

function rowOf(message, payloadField) {
  const html = payloadField.split(".").reduce((part, name) => part?.[name], decoded(message.payload));
  const channel = { type: message.channel_type, id: message.channel_id };
  const button = deleteButton(message, channel, () => button.closest("tr")?.remove());
  return [
    element("span", { class: "text hit" }, editMark(message), highlighted(String(html ?? ""), LEAD_LENGTH)),
    message.from_uid ? userLink(message.from_uid) : say("system"),
    channelLink(channelOf(message)),
    time(1_000 * message.timestamp),
    wayLink(message, channel),
    button,
  ];
}

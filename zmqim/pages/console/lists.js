// Lists that come page by page, such as all users and all channels.

import { call } from "../calls.js";
import { element } from "../elements.js";
import { tenant, tenantPrefix } from "./tenant.js";
import { say } from "./texts.js";
import { badge, channelLink, channelOf, fill, number, pager, table, userLink } from "./tools.js";

const PAGE_ROWS = 50;
/** Maximum number of calls for one page. When reached: the page stays short. */
const CALLS_MAX = 5;
/** The same with a chosen tenant, whose rows can be rare. */
const TENANT_CALLS_MAX = 20;
/** Maximum number of reports or audit entries in one call, as the API has it. */
const RECORDS_MAX = 100;
const PERSON = 1;

/** Fill `place` with the users whose uids begin with `prefix`. */
export const listUsers = (place, prefix) =>
  showListing(place, "users", { prefix: prefix.startsWith(tenantPrefix()) ? prefix : tenantPrefix() + prefix }, (users) => {
    if (prefix && !users.length) return element("p", { class: "empty" }, say("noSuchPrefix"));
    return table(["user", "flags"], users.map((one) => [userLink(one.uid), flagsOf(one)]));
  });

/** Fill `place` with the channels of one type, or with all for type 0. The storages keep them in the
 * order of a hash. A sorted page of a longer list would suggest that a channel does not exist. */
export const listChannels = (place, type) =>
  showListing(place, "channels", { channel_type: type, tenant: tenant() }, (channels, isWhole) => {
    if (isWhole) channels.sort((a, b) => a.channel_id.localeCompare(b.channel_id));
    const shown = table(
      ["channel", "type", "members", "lastSequence", "flags"],
      channels.map((one) => [
        channelLink(channelOf(one)),
        String(one.channel_type),
        number(one.channel_type === PERSON ? 2 : one.members_total),
        number(one.last_message_seq),
        flagsOf(one),
      ]),
    );
    return isWhole ? shown : element("div", { class: "stack" }, element("p", { class: "hint" }, say("unsorted")), shown);
  });

function flagsOf(one) {
  const flags = [
    one.ban && badge("bad", say("banned")),
    one.send_ban && badge("warn", say("mute")),
    one.disband && badge("", say("disbanded")),
  ].filter(Boolean);
  return flags.length ? element("div", { class: "row" }, flags) : "–";
}

/** Show the pages of /cluster/`what`. */
function showListing(place, what, filter, tableOf) {
  async function read(cursor, limit) {
    const page = await call(`/cluster/${what}?${new URLSearchParams({ ...filter, cursor, limit })}`);
    return [page[what], page.next_cursor];
  }
  showPages(place, read, tableOf);
}

/** Show a page of a list, and buttons to turn it. `read` gets a cursor and a limit, and returns rows
 * and the next cursor. `cursors` has the cursors of all pages up to this one. `tableOf` gets the
 * rows, and true if they are the whole list. */
export function showPages(place, read, tableOf, size = PAGE_ROWS, cursors = [""]) {
  fill(place, async () => {
    const [rows, cursor] = await readRows(read, cursors.at(-1), size);
    const turnTo = (page) => showPages(place, read, tableOf, size, [...cursors, cursor].slice(0, page));
    const shown = cursor && !rows.length ? element("p", { class: "empty" }, say("nothingYet")) : tableOf(rows, !cursor && cursors.length === 1);
    return [...pager(cursors.length, Boolean(cursor), turnTo), shown];
  });
}

/** Return about `size` rows after `cursor`, and the next cursor. */
export async function readRows(read, cursor, size) {
  const rows = [];
  for (let calls = 0; calls < (tenant() ? TENANT_CALLS_MAX : CALLS_MAX) && rows.length < size; calls++) {
    const [found, next] = await read(cursor, size - rows.length);
    rows.push(...found);
    cursor = next;
    if (!cursor) break;
  }
  return [rows, cursor];
}

/** Return a `read` for the reports or audit entries (`what`) of `path` that pass `isShown`. */
export const recordsOf = (path, what, body, isShown) => async (cursor, limit) => {
  const page = await call(path, { ...body, cursor, limit: tenant() ? RECORDS_MAX : Math.min(limit, RECORDS_MAX) });
  return [page[what].filter(isShown), page.next_cursor];
};

// Finds users or groups by name. One call examines a few thousand profiles, so a search makes many
// calls, one after the other, and shows each match at once.

import { call } from "../calls.js";
import { element } from "../elements.js";
import { tenantPrefix } from "./tenant.js";
import { say } from "./texts.js";
import { channelLink, failure, go, number, table, userLink } from "./tools.js";

const PAGE_ROWS = 50;
const NAME_CHARACTERS_MAX = 128;
/** Maximum number of calls in a row, enough for a million profiles. When reached: a button goes on. */
const CALLS_MAX = 400;

/** Return a button that opens the address `words`, followed by the text in a form's field. */
export function findButton(field, ...words) {
  const input = field.querySelector("input");
  const onclick = () => input.reportValidity() && go(...words, input.value.trim());
  return element("button", { class: "button", type: "button", onclick }, say("findByName"));
}

/** Return a handler for a failed read of an id. A text that is no valid id can still be a name. */
export const orByName = (byName) => (refusal) => [failure(refusal), ...(refusal.code === "bad_request" ? [byName()] : [])];

/** Return a section with the users or groups whose names match `text`. The search ends with the
 * view's `signal`. */
export function nameSearch(text, signal, { groups = false } = {}) {
  const status = element("p", { class: "muted", role: "status" });
  const rows = element("div");
  const more = element("button", { class: "button small", hidden: true, onclick: search }, say("searchOn"));
  const linkOf = ({ channel_id: id, channel_type: type, name }) => (groups ? channelLink({ type, id, name }) : userLink(id, name));
  const found = [];
  let cursor = "";

  async function search() {
    more.hidden = true;
    const enough = found.length + PAGE_ROWS;
    const tell = (state) => status.replaceChildren(say(state, { count: number(found.length) }));
    tell("namesSearching");
    try {
      for (let calls = 0; calls < CALLS_MAX && found.length < enough; calls++) {
        const page = await call("/cluster/name_search", { text: text.slice(0, NAME_CHARACTERS_MAX), groups, prefix: tenantPrefix(), cursor, limit: enough - found.length });
        if (signal.aborted) return;
        cursor = page.next_cursor;
        if (page.found.length) {
          found.push(...page.found);
          rows.replaceChildren(table([groups ? "channel" : "user"], found.map((one) => [linkOf(one)])));
          tell("namesSearching");
        }
        if (!cursor) return tell("namesFound");
      }
      tell("namesSoFar");
    } catch (refusal) {
      status.replaceChildren(failure(refusal));
    }
    more.hidden = false;
  }
  search();
  return element("section", { class: "section matches" }, status, rows, element("div", { class: "row" }, more));
}

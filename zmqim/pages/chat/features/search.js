// Searches the person's messages. The hits stand in place of the conversations.

import { element } from "../../elements.js";
import { highlighted } from "../../highlights.js";
import { shortTime } from "../conversation_list.js";
import { storedMessage } from "../conversations.js";
import { face, nameOf } from "../faces.js";
import { HITS_MAX, searchFor } from "../server.js";
import { say } from "../texts.js";

const PAUSE_MS = 250;

/** Search for the words in `field`, and show the hits in `place`. A click on a hit calls
 * `show(channel, sequence)`. Return a function that repeats the search. */
export function connectSearch(field, place, me, show) {
  let timer = 0;
  let searches = 0;
  const note = (text) => element("p", { class: "hits-note muted small", role: "status" }, text);

  function hitOf(row) {
    const channel = { type: row.channel_type, id: row.channel_id };
    const { payload, sequence, time } = storedMessage(row);
    return element(
      "button",
      { class: "conversation hit", onclick: () => show(channel, sequence) },
      face(channel),
      element("span", { class: "conversation-name truncate" }, nameOf(channel)),
      element("time", { class: "muted" }, shortTime(time)),
      element("span", { class: "hit-text muted" }, highlighted(String(payload.content ?? ""))),
    );
  }

  async function contentOf(page, earlier) {
    const found = await searchFor(me, field.value.trim(), page);
    const hits = [...earlier, ...found.messages.map(hitOf)];
    const hasMore = page * found.limit < Math.min(found.total, HITS_MAX);
    const onclick = () => search(page + 1, hits);
    return [
      note(found.total ? say("hits", { count: found.total }) : say("noHits")),
      found.incomplete && note(say("incomplete")),
      ...hits,
      hasMore && element("button", { class: "button quiet small", onclick }, say("moreHits")),
    ].filter(Boolean);
  }

  async function search(page = 1, earlier = []) {
    const number = ++searches;
    const problem = (error) => [note(error.status === 404 ? say("noSearch") : error.message)];
    const content = field.value.trim() ? await contentOf(page, earlier).catch(problem) : [];
    if (number !== searches) return; // A later search has begun.
    place.replaceChildren(...content);
    place.hidden = content.length === 0;
  }

  function searchSoon() {
    clearTimeout(timer);
    timer = setTimeout(() => search(), field.value ? PAUSE_MS : 0);
  }

  field.addEventListener("input", searchSoon);
  field.addEventListener("keydown", (event) => event.key === "Enter" && searchSoon());
  return searchSoon;
}

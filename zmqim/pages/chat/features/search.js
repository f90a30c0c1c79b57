// Searches the names of the person's conversations, and their messages. The hits stand in place of
// the conversations.

import { PERSON } from "../../client/index.js";
import { element } from "../../elements.js";
import { highlighted } from "../../highlights.js";
import { shortTime } from "../conversation_list.js";
import { face, fits, nameOf } from "../faces.js";
import { withoutDemo } from "../login/person.js";
import { say } from "../texts.js";
import { chat } from "../user_calls.js";

const PAUSE_MS = 250;
const NAMED_MAX = 20;

/** Search for the words in `field`, and show the hits in `place`. A click on a hit calls
 * `show(conversation, sequence)`, without a sequence for a name. Return a function that repeats the
 * search. */
export function connectSearch(field, place, show) {
  let timer = 0;
  let searches = 0;
  const named = element("div");
  const messages = element("div");
  place.append(named, messages);
  const note = (text) => element("p", { class: "hits-note muted small", role: "status" }, text);

  /** The client has the names, so this needs neither a network nor [search]. */
  function drawNamed() {
    const words = field.value.trim();
    const isNamed = (one) => fits(nameOf(one), words) || (one.type === PERSON && fits(withoutDemo(one.id), words));
    const found = words ? chat.conversations.filter(isNamed).slice(0, NAMED_MAX) : [];
    const rows = found.map((conversation) =>
      element(
        "button",
        { class: "conversation named", onclick: () => show(conversation) },
        face(conversation),
        element("span", { class: "conversation-name truncate" }, nameOf(conversation)),
      ),
    );
    named.replaceChildren(...rows);
    place.hidden = !words;
  }

  function hitOf({ conversation, message: { text, file, sequence, time } }) {
    return element(
      "button",
      { class: "conversation hit", onclick: () => show(conversation, sequence) },
      face(conversation),
      element("span", { class: "conversation-name truncate" }, nameOf(conversation)),
      element("time", { class: "muted" }, shortTime(time)),
      element("span", { class: "hit-text muted" }, file && `${say(file.kind)} · `, highlighted(file?.caption ?? text)),
    );
  }

  async function contentOf(page, earlier) {
    const found = await chat.search(field.value.trim(), { page, highlight: true, captions: true });
    const hits = [...earlier, ...found.hits.map(hitOf)];
    const onclick = () => search(page + 1, hits);
    return [
      note(found.total ? say("hits", { count: found.total }) : say("noHits")),
      found.isIncomplete && note(say("incomplete")),
      ...hits,
      found.hasMore && element("button", { class: "button quiet small", onclick }, say("moreHits")),
    ].filter(Boolean);
  }

  async function search(page = 1, earlier = []) {
    const number = ++searches;
    const problem = (error) => [note(error.status === 404 ? say("noSearch") : error.status === 0 ? say("searchOffline") : error.message)];
    const content = field.value.trim() ? await contentOf(page, earlier).catch(problem) : [];
    if (number !== searches) return; // A later search has begun.
    messages.replaceChildren(...content);
  }

  function searchSoon() {
    clearTimeout(timer);
    timer = setTimeout(() => search(), field.value ? PAUSE_MS : 0);
  }

  field.addEventListener("input", drawNamed);
  field.addEventListener("input", searchSoon);
  field.addEventListener("keydown", (event) => event.key === "Enter" && searchSoon());
  return searchSoon;
}

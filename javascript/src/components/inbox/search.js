// Searches the names of the person's conversations, and their messages. The hits stand in place of
// the conversations.

import { PERSON } from "../../client/message.js";
import { element } from "../../elements.js";
import { highlighted } from "../../highlights.js";
import { face, fits, nameOf } from "../faces.js";
import { fileName, shortTime } from "../texts/formats.js";

/** @import { PlacedMessage } from "../../client/chat.js" */
/** @import { Conversation } from "../../client/conversation.js" */
/** @import { ChatError } from "../../client/errors.js" */
/** @import { Context } from "../context.js" */

const PAUSE_MS = 250;
const NAMED_MAX = 20;

/**
 * Search for the words in `field`, and show the hits in `place`. A click on a hit calls
 * `show(conversation, sequence)`, without a sequence for a name. Return functions that repeat
 * and end the search.
 * @param {Context} ui
 * @param {HTMLInputElement} field
 * @param {HTMLElement} place
 * @param {(conversation: Conversation, sequence?: number) => unknown} show
 */
export function connectSearch(ui, field, place, show) {
  let cancel = () => {};
  let searches = 0;
  const named = element("div");
  const messages = element("div");
  place.append(named, messages);
  /** @type {WeakMap<Element, () => string>} The name of an author can come after the hit. */
  const authors = new WeakMap();
  function drawAuthors() {
    for (const node of messages.querySelectorAll(".hit-author")) {
      node.textContent = authors.get(node)?.() ?? "";
    }
  }
  ui.on("change", drawAuthors);
  /** @param {string} text */
  const note = (text) => element("p", { class: "hits-note muted small", role: "status" }, text);

  /** The client has the names, so this needs neither a network nor [search]. */
  function drawNamed() {
    const words = field.value.trim();
    /** @param {Conversation} one */
    const isNamed = (one) =>
      fits(nameOf(ui, one), words) || (one.type === PERSON && fits(ui.handleOf(one.id), words));
    const found = words ? ui.chat.conversations.filter(isNamed).slice(0, NAMED_MAX) : [];
    const rows = found.map((conversation) =>
      element(
        "button",
        { class: "conversation named", onclick: () => show(conversation) },
        face(ui, conversation),
        element("span", { class: "conversation-name truncate" }, nameOf(ui, conversation)),
      ),
    );
    named.replaceChildren(...rows);
    place.hidden = !words;
  }

  /** @param {PlacedMessage} hit */
  function hitOf({ conversation, message: { text, file, sender, sequence, time } }) {
    const words = sender === ui.chat.uid ? "you" : "says";
    const author = element("span", { class: "hit-author" });
    authors.set(author, () => ui.say(words, { name: ui.personName(sender), text: "" }));
    return element(
      "button",
      { class: "conversation hit", onclick: () => show(conversation, sequence) },
      face(ui, conversation),
      element("span", { class: "conversation-name truncate" }, nameOf(ui, conversation)),
      element("time", { class: "muted", dir: "auto" }, shortTime(ui, time)),
      element(
        "span",
        { class: "hit-line muted" },
        author,
        element(
          "span",
          { class: "hit-text" },
          file && [fileName(ui, file), file.caption && " · "],
          highlighted(file?.caption ?? text),
        ),
      ),
    );
  }

  /**
   * @param {number} page
   * @param {HTMLElement[]} earlier
   */
  async function contentOf(page, earlier) {
    const found = await ui.chat.search(field.value.trim(), {
      page,
      highlight: true,
      captions: true,
      names: true,
    });
    const hits = [...earlier, ...found.hits.map(hitOf)];
    const onclick = () => search(page + 1, hits);
    return [
      note(found.total ? ui.say("hits", { count: found.total }) : ui.say("noHits")),
      found.isIncomplete && note(ui.say("incomplete")),
      ...hits,
      found.hasMore &&
        element("button", { class: "button quiet small", onclick }, ui.say("moreHits")),
    ].filter((one) => one !== false);
  }

  /**
   * @param {number} page
   * @param {HTMLElement[]} earlier
   */
  async function search(page = 1, earlier = []) {
    const number = ++searches;
    /** @param {ChatError} error */
    const problem = (error) => [
      note(
        error.status === 404
          ? ui.say("noSearch")
          : error.status === 0
            ? ui.say("searchOffline")
            : error.message,
      ),
    ];
    const content = field.value.trim() ? await contentOf(page, earlier).catch(problem) : [];
    if (number !== searches) return; // A later search has begun.
    messages.replaceChildren(...content);
    drawAuthors();
  }

  function searchSoon() {
    cancel();
    cancel = ui.later(() => search(), field.value ? PAUSE_MS : 0);
  }

  field.addEventListener("input", drawNamed);
  field.addEventListener("input", searchSoon);
  field.addEventListener("keydown", (event) => event.key === "Enter" && searchSoon());

  function clear() {
    cancel();
    field.value = "";
    drawNamed();
    search();
  }
  return { searchAgain: searchSoon, clear };
}

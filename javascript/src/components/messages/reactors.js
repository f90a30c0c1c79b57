// The dialog that names the people behind the reactions to a message.

import { PERSON } from "../../client/message.js";
import { element } from "../../elements.js";
import { personLink } from "../dialogs/person_link.js";
import { showIfChanged } from "../drawing.js";
import { face } from "../faces.js";
import { nameFor } from "./summaries.js";
import { addStyle } from "../styles/sheets.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

const STYLE = `
.reactor-list { max-height: 55dvh; margin: 12px 0 16px; padding: 0; overflow-y: auto; list-style: none; }
.reactor-list li { display: flex; align-items: center; gap: 12px; padding: 4px; }
.reactor-list li > span:last-child { max-width: 50%; margin-inline-start: auto; overflow-wrap: anywhere; }
`;

/**
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {Message} message
 */
export async function showReactors(ui, conversation, message) {
  let { users, next } = await conversation.reactors(message);
  // Meanwhile the user may have gone on.
  if (ui.host.conversation !== conversation || ui.root.querySelector("dialog[open]")) return;
  const list = element("ul", {
    class: "reactor-list",
    tabindex: 0,
    "aria-labelledby": "reactors-title",
  });
  const more = element(
    "button",
    { class: "button", onclick: ui.guarded(loadMore) },
    ui.say("moreReactions"),
  );
  /** @type {HTMLDialogElement} */
  const dialog = element(
    "dialog",
    { class: "dialog reactor-names", "aria-labelledby": "reactors-title" },
    element("h2", { id: "reactors-title" }, ui.say("whoReacted")),
    list,
    element(
      "div",
      { class: "row end" },
      more,
      element(
        "button",
        { class: "button primary", autofocus: true, onclick: () => dialog.close() },
        ui.say("close"),
      ),
    ),
  );

  async function loadMore() {
    const cursor = next;
    const page = await conversation.reactors(message, cursor);
    if (cursor !== next) return; // A second click has asked for the same page.
    [users, next] = [[...users, ...page.users], page.next];
    list.focus();
    draw();
  }

  /** The names come later, and only those that the user may see. */
  function draw() {
    if (message.isDeleted) dialog.close();
    const rows = users.map(({ uid, emojis }) =>
      element(
        "li",
        {},
        face(ui, { type: PERSON, id: uid }),
        element(
          "bdi",
          { class: "truncate" },
          personLink(ui, uid, {}, nameFor(ui, uid, ui.chat.uid)),
        ),
        element("span", {}, emojis.join(" ")),
      ),
    );
    showIfChanged(list, ...(rows.length ? rows : [element("li", {}, ui.say("noReactions"))]));
    more.hidden = !next;
  }

  const stop = ui.on("change", draw);
  dialog.addEventListener("close", () => {
    stop();
    dialog.remove();
  });
  addStyle(ui.root, STYLE);
  ui.showDialog(dialog);
  draw();
}

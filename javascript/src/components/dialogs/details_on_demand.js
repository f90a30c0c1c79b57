// Opens the dialog with the details and the card of a person. Both load with the first conversation
// of a page.

import { PERSON } from "../../client/message.js";
import { loaded, onDemand } from "../loading.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Context } from "../context.js" */
/** @import { InboxView } from "../views/inbox_view.js" */

const withDetails = onDemand(() => import("./details.js"));

/**
 * True if the dialog would show more than a name.
 * @param {Context} ui
 * @param {Conversation} conversation
 */
export const hasDetails = (ui, { type }) =>
  (type === PERSON ? ["settings", "blocks", "reports"] : ["settings", "members", "reports"]).some(
    ui.allows,
  );

/** Load the dialog now, because the network may be gone at the click. */
export const prepareDetails = () => void withDetails(() => {}).catch(console.warn);

/**
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {InboxView | null} inbox
 */
export function openDetails(ui, conversation, inbox) {
  const showing = withDetails(
    ({ showDetails }) =>
      ui.root.querySelector("dialog[open]") || showDetails(ui, conversation, inbox),
  );
  return loaded(ui, showing);
}

/**
 * @param {Context} ui
 * @param {string} uid
 */
export function openPerson(ui, uid) {
  loaded(
    ui,
    withDetails(({ showPerson }) => showPerson(ui, uid)),
  ).catch(ui.tell);
}

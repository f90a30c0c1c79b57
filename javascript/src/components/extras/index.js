// The parts that load with the first conversation or the first focus: keys, the long press, the rules
// of a group, the notice above the field, the check of a forward's target, and the subject card.

import { PERSON } from "../../client/message.js";
import { openPerson } from "../dialogs/details_on_demand.js";
import { onDemand } from "../loading.js";
import { watchLongPress } from "./long_press.js";
import { noticeBar } from "./notice_bar.js";
import { oneTabStop } from "./one_tab_stop.js";
import { watchRules } from "./rules.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Context } from "../context.js" */
/** @import { Talk } from "../views/talk.js" */

export { checkTarget } from "./forward_target.js";

const withSubjects = onDemand(() => import("./subject_card.js"));

/**
 * Add the parts to an element. Return the function that draws them for the open conversation.
 * @param {Context} ui
 * @param {Talk} talk
 */
export function addExtras(ui, talk) {
  if (ui.signal.aborted) return () => {};
  const { part } = ui;
  /** @param {Element} row */
  const openMenu = (row) => /** @type {HTMLElement | null} */ (row.querySelector(".more"))?.click();
  oneTabStop(ui, part("scroll"), "#messages > [data-sequence]", openMenu);
  watchLongPress(ui, ".bubble", (bubble) => openMenu(bubble.parentElement ?? bubble));
  if (talk.hasInbox) {
    for (const id of ["conversations", "hits"]) oneTabStop(ui, part(id), "button");
    watchLongPress(ui, "#conversations button", (row) =>
      row.dispatchEvent(new Event("contextmenu")),
    );
  }
  part("talk-face").addEventListener("click", () => {
    if (talk.open?.type === PERSON) openPerson(ui, talk.open.id);
  });
  const readRules = watchRules(ui, talk);
  const drawNotice = noticeBar(ui);
  /** @type {((subject: unknown, isOfPage: boolean) => void) | undefined} */
  let drawSubject;
  let isSubjectWanted = false;

  /** @param {Conversation} open */
  function drawCard(open) {
    const ofPage = subjectOfPage(ui, open);
    // In a direct chat, `extra` is the other user's own profile.
    const subject = ofPage ?? (open.type === PERSON ? null : open.extra.subject);
    if (drawSubject) return drawSubject(talk.thread ? null : subject, Boolean(ofPage));
    if (!subject || isSubjectWanted) return;
    isSubjectWanted = true;
    withSubjects(({ subjectCard }) => {
      if (ui.signal.aborted) return;
      drawSubject = subjectCard(ui);
      ui.redraw();
    }).catch(console.warn);
  }

  queueMicrotask(ui.redraw);
  return () => {
    if (!talk.open) return;
    readRules();
    drawNotice(talk.open);
    drawCard(talk.open);
  };
}

/**
 * A fault in the app's function must not stop the drawing of the messages.
 * @param {Context} ui
 * @param {Conversation} conversation
 */
function subjectOfPage({ host: { subject } }, conversation) {
  try {
    return typeof subject === "function" ? subject(conversation) : subject;
  } catch (error) {
    return void console.error(error);
  }
}

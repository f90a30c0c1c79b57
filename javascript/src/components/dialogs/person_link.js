// A name that opens the card of its person.

import { SYSTEM_UID } from "../../client/message.js";
import { element } from "../../elements.js";
import { openPerson } from "./details_on_demand.js";

/** @import { Context } from "../context.js" */

/**
 * Return a name as an inline button, which wraps and truncates like the text around it.
 * @param {Context} ui
 * @param {string} uid
 * @param {Record<string, string>} properties
 */
export function personLink(ui, uid, properties, text = ui.personName(uid)) {
  if (!uid || uid === SYSTEM_UID) return element("span", properties, text);
  const onclick = () => openPerson(ui, uid);
  /** @param {KeyboardEvent} event */
  function onkeydown(event) {
    if (event.key !== "Enter" && event.key !== " ") return;
    event.preventDefault();
    onclick();
  }
  return element("span", { ...properties, role: "button", tabindex: 0, onclick, onkeydown }, text);
}

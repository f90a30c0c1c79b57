// A person from the app's `findPeople` may have no profile yet, or a private one. The tab keeps the
// name that the user has chosen, even over a reload.

import { plainLine } from "../../client/names.js";
import { tabStorage } from "../storage.js";
import { prefixOf } from "../writing/drafts.js";

/** @import { Context } from "../context.js" */

/** Maximum number of stored names of a user. When reached: the oldest name is dropped. */
const NAMES_MAX = 500;

/** @param {Context} ui */
const keyOf = (ui) => `${prefixOf(ui.chat)}names`;

/** @param {Context} ui */
export function readFoundNames(ui) {
  ui.foundNames = new Map(JSON.parse(tabStorage()?.getItem(keyOf(ui)) ?? "[]"));
}

/**
 * @param {Context} ui
 * @param {string} uid
 * @param {string} name
 */
export function keepFoundName(ui, uid, name) {
  ui.foundNames.set(uid, plainLine(name));
  try {
    tabStorage()?.setItem(keyOf(ui), JSON.stringify([...ui.foundNames].slice(-NAMES_MAX)));
  } catch (error) {
    console.warn(error); // The storage is full, so the name lasts until a reload.
  }
}

// Opens the picker for emoji, which loads on demand.

import { loaded } from "../loading.js";

/** @import { Context } from "../context.js" */

/**
 * Show the picker beside `anchor`. `take(emoji)` gets the choice.
 * @param {Context} ui
 * @param {Element} anchor
 * @param {(emoji: string) => unknown} take
 */
export async function pickEmoji(ui, anchor, take) {
  const { showPicker } = await loaded(ui, import("./picker.js"));
  if (anchor.isConnected) showPicker(ui, anchor, take);
}

// An element plays one sound at a time.

/** @import { Context } from "../context.js" */

/**
 * Pause the voice notes and videos of an element.
 * @param {Context} ui
 * @param {HTMLMediaElement} [except]
 */
export function pausePlayers(ui, except) {
  /** @type {NodeListOf<HTMLMediaElement>} */
  const players = ui.root.querySelectorAll("audio, video");
  for (const one of players) if (one !== except) one.pause();
}

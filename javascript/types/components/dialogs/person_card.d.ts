/**
 * Show the card, unless the app shows its own. It follows the changes of other devices.
 * @param {Context} ui
 * @param {string} uid
 */
export function showPerson(ui: Context, uid: string): void;
export function isOtherPerson({ chat }: Context, uid: string): boolean;
import type { Context } from "../context.js";

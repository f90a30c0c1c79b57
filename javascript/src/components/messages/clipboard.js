// Copies a text to the clipboard.

import { element } from "../../elements.js";

/** @import { Context } from "../context.js" */

/**
 * Call this during a click.
 * @param {Context} ui
 * @param {string} text
 */
export async function copyText(ui, text) {
  const isCopied = navigator.clipboard
    ? await navigator.clipboard.writeText(text).then(
        () => true,
        () => false,
      )
    : copySelection(ui, text);
  if (isCopied) ui.toast(ui.say("copiedText"));
  else ui.toast(ui.say("notCopied"), "bad");
}

/**
 * A page without HTTPS has no `navigator.clipboard`, as on a phone in a developer's network.
 * @param {Context} ui
 * @param {string} text
 */
function copySelection(ui, text) {
  const focused = ui.root.activeElement;
  const field = element("textarea", { class: "visually-hidden", readonly: true }, text);
  ui.root.append(field);
  field.select();
  const isCopied = document.execCommand("copy");
  field.remove();
  if (focused instanceof HTMLElement) focused.focus();
  return isCopied;
}

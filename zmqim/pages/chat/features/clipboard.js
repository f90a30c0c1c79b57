// Copies a text to the clipboard.

import { element, toast } from "../../elements.js";
import { say } from "../texts.js";

/** Call this during a click. */
export async function copyText(text) {
  const isCopied = navigator.clipboard
    ? await navigator.clipboard.writeText(text).then(() => true, () => false)
    : copySelection(text);
  if (isCopied) toast(say("copiedText"));
  else toast(say("notCopied"), "bad");
}

/** A page without HTTPS has no `navigator.clipboard`, as on a phone in a developer's network. */
function copySelection(text) {
  const focused = document.activeElement;
  const field = element("textarea", { class: "visually-hidden", readonly: true }, text);
  document.body.append(field);
  field.select();
  const isCopied = document.execCommand("copy");
  field.remove();
  focused?.focus();
  return isCopied;
}

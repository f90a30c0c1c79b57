// The buttons that ban, delete, disband, erase and purge. Each asks first, and calls `then` afterwards.

import { element, toast } from "../elements.js";
import { say } from "./texts.js";
import { shortText } from "./texts_of_messages.js";
import { action, attempt } from "./tools.js";

const GROUP = 2;

/** Return a button whose dialog makes one call. `bodyOf` gets the dialog's form. */
function measure(name, explanation, path, bodyOf, then) {
  return action(name, element("div", { class: "stack" }, explanation), async (form) => {
    if (!(await attempt(path, bodyOf(form)))) return;
    toast(say(`${name}Done`));
    then();
  });
}

const sentence = (name, values) => element("p", {}, say(name, values));

const choice = (name, checked = false) =>
  element("label", { class: "choice" }, element("input", { type: "checkbox", name, checked }), say(name));

/** Return the button that deletes a message for everybody, or null if it is deleted already. */
export function deleteButton(message, { id, type }, then) {
  if (message.is_deleted) return null;
  const explanation = [element("blockquote", {}, shortText(message)), sentence("aboutDeleteMessage")];
  const body = { channel_id: id, channel_type: type, message_seqs: [message.message_seq] };
  return measure("deleteMessage", explanation, "/message/delete", () => body, then);
}

export function disbandButton({ id, type }, then) {
  // Only the first call also tells the members' apps.
  const path = type === GROUP ? "/group/disband" : "/channel/delete";
  return measure("disband", sentence("aboutDisband", { id }), path, () => ({ channel_id: id, channel_type: type }), then);
}

export function eraseButton(uid, then) {
  const explanation = [sentence("aboutErase", { uid }), choice("leaveChannels", true)];
  return measure("erase", explanation, "/user/erase", (form) => ({ uid, leave_channels: form.has("leaveChannels") }), then);
}

export const purgeButton = (uid, then) =>
  measure("purge", [sentence("aboutPurge", { uid }), sentence("noUndo")], "/user/purge", () => ({ uid }), then);

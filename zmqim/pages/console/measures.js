// The buttons of measures, such as a ban or a deletion. Each asks first, and calls `then` afterwards.

import { element, toast } from "../elements.js";
import { sentence } from "./names.js";
import { say } from "./texts.js";
import { shortText } from "./texts_of_messages.js";
import { action, attempt, duration, field } from "./tools.js";

const GROUP = 2;
const MODERATORS = ["manage", "moderate"];
const MUTE_SECONDS = [3_600, 86_400, 7 * 86_400];
const NOTE_CHARACTERS_MAX = 1_000;

/** Return a button whose dialog makes one call. `bodyOf` gets the dialog's form. */
function measure(name, explanation, path, bodyOf, then, options = { scopes: MODERATORS }) {
  async function act(form) {
    if (!(await attempt(path, bodyOf(form)))) return;
    toast(say(`${name}Done`));
    then();
  }
  return action(name, element("div", { class: "stack" }, explanation), act, options);
}

const choice = (name, checked = false) =>
  element("label", { class: "choice" }, element("input", { type: "checkbox", name, checked }), say(name));

/** Return the button that deletes a message for everybody, or null if it is deleted already. */
export function deleteButton(message, { id, type }, then) {
  if (message.is_deleted) return null;
  const explanation = [element("blockquote", {}, shortText(message)), sentence("aboutDeleteMessage")];
  const body = { channel_id: id, channel_type: type, message_seqs: [message.message_seq] };
  return measure("deleteMessage", explanation, "/message/delete", () => body, then);
}

export function disbandButton(channel, then) {
  const { id, type } = channel;
  // Only the first call also tells the members' apps.
  const path = type === GROUP ? "/group/disband" : "/channel/delete";
  return measure("disband", sentence("aboutDisband", { channel }), path, () => ({ channel_id: id, channel_type: type }), then);
}

export function banButton(state, then) {
  const ban = state.ban ? 0 : 1;
  const name = ban ? "banUser" : "unbanUser";
  return action(
    name,
    sentence(ban ? "aboutBanUser" : "aboutUnbanUser", state),
    async () => {
      // The call sets all flags, and the others may have changed since the view was drawn.
      const now = await attempt("/cluster/user", { uid: state.uid });
      if (!now) return;
      const flags = { send_ban: now.send_ban, allow_stranger: now.allow_stranger };
      if (await attempt("/channel/info", { channel_id: state.uid, channel_type: 1, ban, ...flags })) toast(say(`${name}Done`));
      then();
    },
    { isDangerous: Boolean(ban), scopes: MODERATORS },
  );
}

export function muteButton(uid, channel, then) {
  const options = MUTE_SECONDS.map((one) => element("option", { value: one }, duration(1_000 * one)));
  const explanation = [sentence("aboutMute", { uid, channel }), element("select", { name: "seconds", "aria-label": say("muteTime") }, options)];
  return measure("muteMember", explanation, "/group/mute", (form) => ({ channel_id: channel.id, uids: [uid], seconds: Number(form.get("seconds")) }), then);
}

export function removeButton(uid, channel, then) {
  const explanation = [sentence("aboutRemove", { uid, channel }), choice("forGood", true), choice("recallAll")];
  const bodyOf = (form) => ({ channel_id: channel.id, uids: [uid], for_good: form.has("forGood"), recall: form.has("recallAll") });
  return measure("removeMember", explanation, "/group/remove", bodyOf, then);
}

/** Return the button that closes a report with this outcome. */
export function resolveButton({ report_id }, outcome, then) {
  const explanation = [sentence("aboutResolve"), field("note", { maxlength: NOTE_CHARACTERS_MAX })];
  const bodyOf = (form) => ({ report_id, outcome, note: form.get("note") });
  return measure(outcome, explanation, "/report/resolve", bodyOf, then, { scopes: MODERATORS, isDangerous: false });
}

export function eraseButton(uid, then) {
  const explanation = [sentence("aboutErase", { uid }), choice("leaveChannels", true)];
  return measure("erase", explanation, "/user/erase", (form) => ({ uid, leave_channels: form.has("leaveChannels") }), then, {});
}

export const purgeButton = (uid, then) =>
  measure("purge", [sentence("aboutPurge", { uid }), sentence("noUndo")], "/user/purge", () => ({ uid }), then);

// The dialogs of the chat: a new chat or group, more people for a group, and names.

import { element } from "../../elements.js";
import { nameOf } from "../faces.js";
import { knownPeople, namesIn, peopleOffers, uidFor } from "./known_people.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Child } from "../../elements.js" */
/** @import { Context } from "../context.js" */

/**
 * Ask for people. Return their uids, the `known` names and the name of a group, or null. Several
 * people need the name of a group, unless they join the given `members`.
 * @param {Context} ui
 * @param {{title: string, button: string, members?: {uid: string}[]}} question
 */
export async function askPeople(ui, { title, button, members }) {
  const people = element("input", { id: "people", required: true, autocomplete: "off" });
  const known = await knownPeople(ui, () => people.dispatchEvent(new Event("input")));
  if (ui.root.querySelector("dialog[open]")) return null; // The person has clicked again meanwhile.
  const name = element("input", { id: "group-name", autocomplete: "off", maxlength: 60 });
  const mayNameSeveral = ui.allows("groups");
  const names = () => [...new Set(namesIn(people.value))];
  const group = field(ui, "group-name", "groupName", name);
  group.hidden = true;
  people.addEventListener("input", () => {
    group.hidden = Boolean(members) || !mayNameSeveral || names().length < 2;
    name.placeholder = [...ui.listed(names())].slice(0, 50).join("");
  });
  const offers = peopleOffers(ui, people, known, members?.map(({ uid }) => uid) ?? []);
  return ask(ui, {
    title,
    button,
    fields: [
      field(ui, "people", "people", people, mayNameSeveral ? "peopleHint" : "personHint"),
      offers,
      group,
    ],
    read() {
      const found = [...new Set(names().map((one) => uidFor(ui, one, known)))];
      if (found.length > 1 && !mayNameSeveral) throw new Error(ui.say("onlyOnePerson"));
      return found.length
        ? { people: found, known, name: name.value.trim() || name.placeholder }
        : null;
    },
  });
}

/**
 * Ask for the new name of a person or group. Return it, or null. `above` has further rows.
 * @param {Context} ui
 * @param {string} title
 * @param {string} label
 * @param {string} value
 * @param {Child | Child[]} above
 */
export function askName(ui, title, label, value, above = null) {
  const name = element("input", { id: "new-name", value, autocomplete: "off", maxlength: 128 });
  const fields = [...[above].flat(), field(ui, "new-name", label, name)];
  const asked = ask(ui, {
    title: ui.say(title),
    button: ui.say("change"),
    fields,
    read: () => name.value.trim(),
  });
  name.focus();
  name.select();
  return asked;
}

/**
 * Ask for the conversation that gets a forwarded message. Return it, or null.
 * @param {Context} ui
 * @param {Conversation[]} conversations
 */
export function askTarget(ui, conversations) {
  const choice = element(
    "select",
    { id: "target" },
    conversations.map((one) => element("option", {}, nameOf(ui, one))),
  );
  const fields = [field(ui, "target", "forwardTo", choice)];
  // Without this part, the server's refusal says why.
  import("../extras/index.js").then(
    ({ checkTarget }) => checkTarget(ui, choice, conversations),
    () => {},
  );
  return ask(ui, {
    title: ui.say("forward"),
    button: ui.say("send"),
    fields,
    read: () => conversations[choice.selectedIndex],
  });
}

/**
 * Return true if the person presses `button`.
 * @param {Context} ui
 * @param {string} title
 * @param {string} button
 */
export const askYes = (ui, title, button) =>
  ask(ui, { title, button, fields: [], read: () => true });

/**
 * @param {Context} ui
 * @param {string} id
 * @param {string} label
 * @param {HTMLElement} input
 * @param {string} [hint]
 */
export function field(ui, id, label, input, hint) {
  if (hint) input.setAttribute("aria-describedby", `${id}-hint`);
  return element(
    "div",
    { class: "field" },
    element("label", { for: id }, ui.say(label)),
    input,
    hint && element("p", { class: "hint", id: `${id}-hint` }, ui.say(hint)),
  );
}

/**
 * Show a dialog. Return what `read` returns on submit, or null if the dialog was closed. `read`
 * throws an error if a field is wrong.
 * @template Answer
 * @param {Context} ui
 * @param {{title: string, button: string, fields: Child[], read: () => Answer}} question
 * @returns {Promise<Answer | null>}
 */
export function ask(ui, { title, button, fields, read }) {
  const problem = element("p", { class: "hint bad", role: "alert", hidden: true });
  const form = element(
    "form",
    {},
    element("h2", { id: "dialog-title" }, title),
    fields,
    problem,
    element(
      "div",
      { class: "row end" },
      element(
        "button",
        { type: "button", class: "button", onclick: () => dialog.close() },
        ui.say("cancel"),
      ),
      element("button", { class: "button primary" }, button),
    ),
  );
  /** @type {HTMLDialogElement} */
  const dialog = element("dialog", { class: "dialog", "aria-labelledby": "dialog-title" }, form);
  ui.showDialog(dialog);
  return new Promise((resolve) => {
    /** @param {Answer | null} found */
    function end(found) {
      dialog.close();
      dialog.remove();
      resolve(found);
    }
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      try {
        end(read()); // A hidden tab gets the event `close` late, and the action must not wait.
      } catch (error) {
        problem.textContent = /** @type {Error} */ (error).message;
        problem.hidden = false;
      }
    });
    dialog.addEventListener("close", () => end(null));
  });
}

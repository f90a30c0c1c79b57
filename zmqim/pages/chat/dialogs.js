// The dialogs of the chat: a new chat or group, more people for a group, another person, and names.

import { element } from "../elements.js";
import { demoUid, isName } from "./login/person.js";
import { listed, nameOf } from "./faces.js";
import { knownPeople, namesIn, peopleOffers, uidFor } from "./features/known_people.js";
import { say } from "./texts.js";

/** Ask for people. Return their uids and the name of a group, or null. Several people need the name
 * of a group, unless they join the given `members`. */
export async function askPeople({ title, button, members }) {
  const people = element("input", { id: "people", required: true, autocomplete: "off" });
  const known = await knownPeople(() => people.dispatchEvent(new Event("input")));
  if (document.querySelector("dialog[open]")) return null; // The person has clicked again meanwhile.
  const name = element("input", { id: "group-name", autocomplete: "off", maxlength: 60 });
  const names = () => [...new Set(namesIn(people.value))];
  const group = field("group-name", "groupName", name);
  group.hidden = true;
  people.addEventListener("input", () => {
    group.hidden = Boolean(members) || names().length < 2;
    name.placeholder = [...listed(names())].slice(0, 50).join("");
  });
  const offers = peopleOffers(people, known, members?.map(({ uid }) => uid) ?? []);
  return ask({
    title,
    button,
    fields: [field("people", "people", people, "peopleHint"), offers, group],
    read() {
      const found = [...new Set(names().map((one) => uidFor(one, known)))];
      return found.length ? { people: found, name: name.value.trim() || name.placeholder } : null;
    },
  });
}

/** Ask who chats in this tab. Return the name, or null. */
export function askPerson(me, known) {
  const name = element("input", {
    id: "your-name", required: true, value: me, list: "known", autocomplete: "off", maxlength: 60,
  });
  const suggestions = element("datalist", { id: "known" }, known.map((one) => element("option", { value: one })));
  return ask({
    title: say("changePerson"),
    button: say("change"),
    fields: [field("your-name", "yourName", name, "nameHint"), suggestions],
    read() {
      const found = name.value.trim();
      if (!isName(found)) throw new Error(say("wrongName", { name: found }));
      return found === me ? me : demoUid(found);
    },
  });
}

/** Ask for the new name of a person or group. Return it, or null. `above` has further rows. */
export function askName(title, label, value, above = null) {
  const name = element("input", { id: "new-name", value, autocomplete: "off", maxlength: 128 });
  const fields = [...[above].flat(), field("new-name", label, name)];
  const asked = ask({ title: say(title), button: say("change"), fields, read: () => name.value.trim() });
  name.focus();
  name.select();
  return asked;
}

/** Ask for the conversation that gets a forwarded message. Return it, or null. */
export function askTarget(conversations) {
  const choice = element("select", { id: "target" }, conversations.map((one) => element("option", {}, nameOf(one))));
  const fields = [field("target", "forwardTo", choice)];
  return ask({ title: say("forward"), button: say("send"), fields, read: () => conversations[choice.selectedIndex] });
}

/** Return true if the person presses `button`. */
export const askYes = (title, button) => ask({ title, button, fields: [], read: () => true });

export function field(id, label, input, hint) {
  if (hint) input.setAttribute("aria-describedby", `${id}-hint`);
  return element(
    "div",
    { class: "field" },
    element("label", { for: id }, say(label)),
    input,
    hint && element("p", { class: "hint", id: `${id}-hint` }, say(hint)),
  );
}

/** Show a dialog. Return what `read` returns on submit, or null if the dialog was closed. `read`
 * throws an error if a field is wrong. */
export function ask({ title, button, fields, read }) {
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
      element("button", { type: "button", class: "button", onclick: () => dialog.close() }, say("cancel")),
      element("button", { class: "button primary" }, button),
    ),
  );
  const dialog = element("dialog", { class: "dialog", "aria-labelledby": "dialog-title" }, form);
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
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
        problem.textContent = error.message;
        problem.hidden = false;
      }
    });
    dialog.addEventListener("close", () => end(null));
  });
}

// The page's own dialogs: who chats in this tab, and the end of an account.

import { ask, field } from "../../components/internal.js";
import { element } from "../../elements.js";
import { say } from "../texts.js";
import { demoUid, isName } from "./person.js";

/** All that a dialog of the elements needs from its surroundings. */
const ui = { say, showDialog: (dialog) => document.body.appendChild(dialog).showModal() };

/** Ask who chats in this tab. Return the name, or null. */
export function askPerson(me, known) {
  const name = element("input", {
    id: "your-name", required: true, value: me, list: "known", autocomplete: "off", maxlength: 60,
  });
  const suggestions = element("datalist", { id: "known" }, known.map((one) => element("option", { value: one })));
  return ask(ui, {
    title: say("changePerson"),
    button: say("change"),
    fields: [field(ui, "your-name", "yourName", name, "nameHint"), suggestions],
    read() {
      const found = name.value.trim();
      if (!isName(found)) throw new Error(say("wrongName", { name: found }));
      return found === me ? me : demoUid(found);
    },
  });
}

export const tellErased = () => ask(ui, { title: say("erased"), button: say("changePerson"), fields: [], read: () => true });

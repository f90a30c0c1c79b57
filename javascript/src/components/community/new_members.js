// Starts a chat or a group, and adds people to a group.

import { askPeople } from "../dialogs/dialogs.js";
import { keepFoundName } from "../inbox/found_names.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Context } from "../context.js" */
/** @import { Talk } from "../views/talk.js" */

const GROUP_CREATED = 1001;
const PEOPLE_ADDED = 1002;

/**
 * @param {Context} ui
 * @param {Talk} talk
 */
export async function startConversation(ui, talk) {
  const asked = await choosePeople(ui, { title: ui.say("who"), button: ui.say("start") });
  if (!asked) return;
  const people = asked.people.filter((uid) => uid !== ui.chat.uid);
  if (people.length === 1) await talk.choose(ui.chat.person(people[0]));
  if (people.length < 2) return;
  const before = talk.choices;
  const group = await ui.chat.createGroup({ name: asked.name, members: people });
  if (talk.choices === before) talk.choose(group).catch(ui.tell);
  tellAdded(ui, group, people, GROUP_CREATED);
}

/**
 * @param {Context} ui
 * @param {Conversation} group
 */
export async function addMembers(ui, group) {
  const asked = await choosePeople(ui, {
    title: ui.say("addMembers"),
    button: ui.say("add"),
    members: group.members,
  });
  if (!asked) return;
  await group.add(asked.people);
  tellAdded(ui, group, asked.people, PEOPLE_ADDED);
}

/** @type {typeof askPeople} */
async function choosePeople(ui, question) {
  const asked = await askPeople(ui, question);
  for (const uid of asked?.people ?? []) {
    const name = asked?.known.get(uid);
    if (ui.host.findPeople && name && name !== ui.personName(uid)) keepFoundName(ui, uid, name);
  }
  return asked;
}

/**
 * The server writes no notice about new members into the history, so the element does.
 * @param {Context} ui
 * @param {Conversation} conversation
 * @param {string[]} uids
 * @param {number} type
 */
function tellAdded(ui, conversation, uids, type) {
  const me = ui.chat.uid;
  const [name, ...names] = [me, ...uids].map((uid) => ui.chat.shortId(uid));
  const content = `${name} added ${names.join(", ")}`; // For apps that do not know the type.
  const notice = {
    type,
    from_uid: me,
    from_name: name,
    content,
    extra: uids.map((uid, index) => ({ uid, name: names[index] })),
  };
  if (ui.emit("added", { conversation, uids, notice }, true)) conversation.send(notice);
}

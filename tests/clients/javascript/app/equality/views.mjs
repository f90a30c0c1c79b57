// All that the public API of a client shows, as plain values. A new getter joins by itself.

/** The getters of a conversation that are true only while it is open. */
const OF_OPEN = ["isLoaded", "messages", "pins", "readSequence", "hasOlder", "members", "hasMoreMembers", "onlineUids"];

/** Return the thread that opens with a group, if the client has the option `threads`. */
export const threadIn = (conversation) => (conversation.type === 2 ? conversation.threads?.of(2) : undefined);

function gettersOf(object, leftOut) {
  const all = Object.entries(Object.getOwnPropertyDescriptors(Object.getPrototypeOf(object)));
  return Object.fromEntries(all.filter(([name, { get }]) => get && !leftOut.includes(name)).map(([name]) => [name, object[name]]));
}

function lineOf(conversation) {
  const threads = conversation.threads?.followed.map(({ sequence, isUnread, isMentioned }) => ({ sequence, isUnread, isMentioned }));
  return { ...gettersOf(conversation, ["admin", ...OF_OPEN]), threads };
}

function wholeOf(conversation) {
  return {
    ...gettersOf(conversation, ["admin"]),
    ...lineOf(conversation),
    thread: threadIn(conversation) && gettersOf(threadIn(conversation), []),
    onlineUids: [...conversation.onlineUids].sort(),
    quoted: conversation.messages.map(({ replyTo }) => replyTo && conversation.find(replyTo)),
  };
}

/** Return the view of a client whose conversations are all open, or all closed. */
export function viewOf(chat, isOpen) {
  const view = {
    ...gettersOf(chat, ["revision", "conversations"]),
    profile: chat.profile(chat.uid),
    order: chat.conversations.map(({ id }) => id),
    conversations: Object.fromEntries(chat.conversations.map((one) => [one.id, isOpen ? wholeOf(one) : lineOf(one)])),
  };
  return JSON.parse(JSON.stringify(view));
}

/** Return a line for each place at which two views differ. */
export function differences(found, wanted, place = "") {
  if (found === wanted) return [];
  if (Object(found) !== found || Object(wanted) !== wanted) return [`${place} is ${JSON.stringify(found)}, not ${JSON.stringify(wanted)}`];
  return Object.keys({ ...found, ...wanted }).flatMap((key) => differences(found[key], wanted[key], `${place}.${key}`));
}

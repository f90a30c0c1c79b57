// The chat page: it connects its parts, and decides what is open and what is read.

import { callOnce, currentKey, forgetKey } from "../calls.js";
import { element, icon, toast } from "../elements.js";
import "../frame.js";
import "../login.js";
import { translate } from "../words.js";
import * as assistant from "./assistant.js";
import { fillCallsPanel } from "./calls_panel.js";
import { Connection } from "./connection.js";
import { drawConversations } from "./conversation_list.js";
import {
  applyEvent, Conversations, peopleIn, pushedMessage, storedMessage,
} from "./conversations.js";
import { askPeople, askPerson } from "./dialogs.js";
import { face, listed, nameOf, newGroupId } from "./faces.js";
import { drawMessages } from "./message_list.js";
import { Outbox } from "./outbox.js";
import {
  ASSISTANT, become, freeName, isDemo, linkedUid, personHere, randomDigits,
} from "./person.js";
import { picturePayload } from "./pictures.js";
import {
  addPeople, conversationsOf, GROUP, historyOf, markRead, PERSON, sendAs, socketAddress, WrongSetup,
} from "./server.js";
import { say } from "./texts.js";

const BANNED = 19;
const COMMAND = 99;
const GROUP_CREATED = 1001;
const PEOPLE_ADDED = 1002;
const INPUT_METHOD_KEY = 229;
const TYPING_PAUSE_MS = 3_000;
const LOST_SHOWN_AFTER_MS = 1_000;
/** After so many sockets that a ready cluster did not get, the page blames the address. */
const ATTEMPTS_MAX = 2;
const NEAR_PX = 80;
const WIDE = matchMedia("(min-width: 1200px)");
const PHONE = matchMedia("(max-width: 719px)");

const part = (name) => document.getElementById(name);
const page = document.querySelector(".chat");
const area = part("scroll");

translate(say);
for (const [name, drawing] of Object.entries({
  "new-chat": "plus", back: "back", "add-members": "people", "show-calls": "code",
  "add-picture": "picture", send: "send",
})) {
  part(name).append(icon(drawing));
}

const wishes = new URLSearchParams(location.hash.slice(1));
history.replaceState(null, "", location.pathname);
// Calls that nobody waits for end here if they fail.
addEventListener("unhandledrejection", ({ reason }) => page.hidden || tellProblem(reason));
const person = await personHere(wishes.get("as")).catch(giveUp);
const me = person.uid;
const conversations = new Conversations();
let lastAddress = "";
let attempts = 0;
let wrongSetup = "";
const connection = new Connection(person, nextAddress);
const outbox = new Outbox(connection, conversations, outcome);
let open = null;
let drawing = 0;
let lostTimer = 0;
let typedAt = 0;
let unseen = 0;

part("me").append(face({ type: PERSON, id: me }), element("strong", { class: "truncate" }, me));
part("me").setAttribute("aria-label", `${me}: ${say("changePerson")}`);

// ---- a wrong set-up ------------------------------------------------------------------------------

/** Return the address for the next attempt to connect, and show what is wrong with the set-up. */
async function nextAddress() {
  let found = "";
  try {
    lastAddress = await socketAddress(me);
    if (!connection.hasOpened && ++attempts > ATTEMPTS_MAX) {
      await callOnce("/readyz", null, "");
      found = say("noSocket", { address: lastAddress });
    }
  } catch (error) {
    attempts = 0;
    if (error instanceof WrongSetup) found = error.message;
    // While a gateway is away, the page tries the address that it knows.
    if (!lastAddress) throw error;
  } finally {
    if (found !== wrongSetup) {
      wrongSetup = found;
      showLost();
    }
  }
  return lastAddress;
}

/** Replace the chat by the reason why it cannot start, for example a key with too few scopes. */
function giveUp(error) {
  const onclick = () => {
    forgetKey();
    location.reload();
  };
  const reason = element(
    "section",
    { class: "card stack", role: "alert" },
    element("h1", {}, say("cannotStart")),
    element("p", {}, error.message),
    element("p", { class: "hint" }, error.hint),
    element("p", {}, element("button", { class: "button", onclick }, say("otherKey"))),
  );
  page.hidden = true;
  page.after(element("main", { class: "main" }, reason));
  throw error;
}

// ---- what arrives --------------------------------------------------------------------------------

connection.addEventListener("state", () => {
  showConnection();
  if (connection.state === "online") refresh();
});

connection.addEventListener("recv", ({ detail }) => {
  const { channelId, channelType, fromUid, header, payload } = detail;
  if (!channelId) return; // From the system account, which has no conversation.
  const conversation = conversations.at({ type: channelType, id: channelId });
  if (header.syncOnce || payload?.type === COMMAND) {
    if (payload?.cmd === "typing" && fromUid !== me) showTyping(conversation, fromUid);
    return;
  }
  const [message, isNew] = conversation.put(pushedMessage(detail));
  conversation.typing.delete(fromUid);
  if (fromUid !== me) {
    if (header.redDot) conversation.addUnread(message);
    if (isNew && conversation === open && !isAtEnd()) unseen += 1;
  }
  if (message.stream) conversation.typing.delete(fromUid);
  drawSoon();
});

connection.addEventListener("event", ({ detail }) => {
  const event = JSON.parse(detail.data);
  const conversation = conversations.at({ type: event.channel_type, id: event.channel_id });
  const message = conversation.messages.find((one) => one.number === event.client_msg_no);
  if (event.event_key !== "main") return;
  const { msg_event_seq: sequence, payload } = event;
  if (!message || !applyEvent(message, { sequence, type: detail.type, payload })) load(conversation);
  drawSoon();
});

function showTyping(conversation, uid) {
  conversation.isTyping(uid);
  setTimeout(drawSoon, 6_100);
  drawSoon();
}

/** Read what happened while there was no connection. */
async function refresh() {
  conversations.markOld();
  for (const conversation of loading.keys()) loading.set(conversation, true);
  for (const row of await conversationsOf(me)) {
    const conversation = conversations.at({ type: row.channel_type, id: row.channel_id });
    conversation.putUnread(row.unread, row.last_msg_seq);
    if (row.recents.length) conversation.preview = storedMessage(row.recents.at(-1));
  }
  if (open) await load(open);
  drawSoon();
}

/** The conversations that wait for history. True if the newest messages must be read afterwards. */
const loading = new Map();

/** Read the newest messages of a conversation. If this is called meanwhile, read them again. */
async function load(conversation) {
  const isBusy = loading.has(conversation);
  loading.set(conversation, isBusy);
  if (isBusy) return;
  try {
    do {
      loading.set(conversation, false);
      const found = await historyOf(me, conversation);
      conversation.putNewest(found.messages.map(storedMessage), found.more === 1);
      conversation.isLoaded = !loading.get(conversation);
      drawSoon();
    } while (loading.get(conversation));
  } finally {
    loading.delete(conversation);
  }
}

// ---- the open conversation -----------------------------------------------------------------------

async function choose(conversation, { focus = true } = {}) {
  open = conversation;
  unseen = 0;
  page.dataset.open = "";
  document.querySelector(".talk").hidden = false;
  const { type, id } = conversation;
  sessionStorage.setItem("open", JSON.stringify({ type, id }));
  part("talk-name").textContent = nameOf(conversation);
  part("talk-face").replaceChildren(face(conversation));
  part("add-members").hidden = type !== GROUP;
  part("text").value = sessionStorage.getItem(`draft ${type} ${id}`) ?? "";
  draw();
  toEnd();
  if (focus) (PHONE.matches ? part("talk-name") : part("text")).focus();
  if (!conversation.isLoaded) await load(conversation);
  if (conversation !== open) return;
  draw();
  toEnd();
}

function leave() {
  open = null;
  delete page.dataset.open;
  sessionStorage.removeItem("open");
  draw();
}

const isAtEnd = () => area.scrollHeight - area.scrollTop - area.clientHeight < NEAR_PX;

function toEnd() {
  area.scrollTop = area.scrollHeight;
  unseen = 0;
}

async function loadOlder() {
  const conversation = open;
  if (!conversation?.isLoaded || !conversation.hasOlder || loading.has(conversation)) return;
  loading.set(conversation, false);
  try {
    const found = await historyOf(me, conversation, conversation.firstSequence);
    found.messages.forEach((row) => conversation.put(storedMessage(row)));
    conversation.hasOlder = found.more === 1;
  } finally {
    const isOld = loading.get(conversation);
    loading.delete(conversation);
    if (isOld) load(conversation);
  }
  if (conversation !== open) return;
  const fromEnd = area.scrollHeight - area.scrollTop;
  draw();
  area.scrollTop = area.scrollHeight - fromEnd;
}

// ---- drawing -------------------------------------------------------------------------------------

function drawSoon() {
  drawing ||= setTimeout(draw);
}

function draw() {
  clearTimeout(drawing);
  drawing = 0;
  const stays = isAtEnd();
  if (open) drawOpen(stays);
  drawConversations(part("conversations"), conversations.listed(open), { open, me, choose });
  const { unread } = conversations;
  document.title = (unread ? `(${unread}) ` : "") + `${me} · ${say("title")}`;
}

function drawOpen(stays) {
  part("talk-about").textContent = about(open);
  drawMessages(part("messages"), open, me, { retry, discard });
  const { typers } = open;
  part("typing").textContent = typers.length ? say("typing", { names: listed(typers) }) : "";
  if (stays) toEnd();
  part("newest").hidden = stays;
  part("newest").textContent = unseen ? say("newMessages", { count: unseen }) : say("toNewest");
  if (open.unread && open.isLoaded && !document.hidden && stays) {
    markRead(me, open, open.clearUnread());
  }
}

function about({ type, id, messages }) {
  if (type !== GROUP) return id === ASSISTANT ? say("assistantAbout") : "";
  const people = new Set(messages.flatMap((message) => [message.sender, ...peopleIn(message)]));
  return listed([...people].map((uid) => (uid === me ? say("self") : nameOf({ type: PERSON, id: uid }))));
}

function showConnection() {
  clearTimeout(lostTimer);
  const bar = part("connection");
  const { state } = connection;
  if (state === "online") {
    if (!bar.hidden) toast(say("again"));
    bar.hidden = true;
  } else if (state === "ended") {
    const logIn = element("button", { class: "button small", onclick: logInHere }, say("logInHere"));
    const why = connection.refusal;
    let text = why ? "loginRefused" : "elsewhere";
    if (connection.reason === BANNED) text = "banned";
    bar.replaceChildren(say(text, { name: me, why }), logIn);
    bar.hidden = false;
  } else if (bar.hidden) {
    lostTimer = setTimeout(showLost, LOST_SHOWN_AFTER_MS);
  }
}

function showLost() {
  part("connection").replaceChildren(wrongSetup || say("lost"));
  part("connection").hidden = false;
}

async function logInHere() {
  await personHere(me);
  if (connection.state === "ended") connection.connect(); // A double click comes here twice.
}

// ---- writing -------------------------------------------------------------------------------------

function send(conversation, payload) {
  const message = {
    number: randomDigits(), sequence: 0, sender: me, time: Date.now(), payload, state: "sending",
    stream: null,
  };
  conversation.put(message);
  outbox.add(conversation, message);
  draw();
  if (conversation === open) toEnd();
}

/** Take what became of a message of this tab. */
function outcome({ type, id }, { state }) {
  const isQuestion = type === PERSON && id === ASSISTANT && state === "sent";
  if (isQuestion) assistant.answer(me).catch(tellProblem);
  drawSoon();
}

function retry(message) {
  Object.assign(message, { state: "sending", problem: "" });
  outbox.add(open, message);
  drawSoon();
}

function discard(message) {
  open.remove(message);
  drawSoon();
}

function sendText(event) {
  event.preventDefault();
  const field = part("text");
  const content = field.value.trim();
  if (content) {
    field.value = "";
    keepDraft();
    send(open, { type: 1, content });
  }
  field.focus();
}

async function sendPicture(file) {
  if (!file) return;
  const conversation = open; // Another one may be open when the picture is ready.
  try {
    send(conversation, await picturePayload(file));
  } catch {
    toast(say("noPicture"), "bad");
  }
}

function keepDraft() {
  sessionStorage.setItem(`draft ${open.type} ${open.id}`, part("text").value);
}

/** Tell the others that this person types, at most every few seconds. Nothing is stored. */
function tellTyping() {
  keepDraft();
  if (Date.now() - typedAt < TYPING_PAUSE_MS || !part("text").value) return;
  typedAt = Date.now();
  const { id, type } = open;
  connection
    .request("send", {
      channelId: id, channelType: type, clientMsgNo: randomDigits(),
      payload: { type: COMMAND, cmd: "typing", param: { from_uid: me, channel_id: id, channel_type: type } },
      header: { noPersist: true, syncOnce: true },
    })
    .catch(() => {});
}

function tellProblem(error) {
  toast(error.message, "bad");
}

/** True if a key belongs to an input method, such as the Enter that confirms a Chinese word. Safari
 * reports this key after the composition has ended, so only the key code tells. */
const isComposing = (event) => event.isComposing || event.keyCode === INPUT_METHOD_KEY;

part("composer").addEventListener("submit", sendText);
part("text").addEventListener("input", tellTyping);
part("text").addEventListener("keydown", (event) => {
  if (event.key === "Enter" && !event.shiftKey && !isComposing(event)) sendText(event);
});
part("text").addEventListener("paste", (event) => {
  const file = [...event.clipboardData.files].find(({ type }) => type.startsWith("image/"));
  if (file) sendPicture(file);
});
part("add-picture").addEventListener("click", () => part("picture").click());
part("picture").addEventListener("change", (event) => {
  sendPicture(event.target.files[0]);
  event.target.value = "";
});

// ---- buttons -------------------------------------------------------------------------------------

part("back").addEventListener("click", leave);
part("newest").addEventListener("click", () => {
  toEnd();
  drawSoon();
});
area.addEventListener("scroll", () => {
  if (area.scrollTop < 4 * NEAR_PX) loadOlder();
  if (isAtEnd() === part("newest").hidden) return;
  drawSoon();
});
new ResizeObserver(() => part("newest").hidden && toEnd()).observe(area);
document.addEventListener("visibilitychange", drawSoon);

part("me").addEventListener("click", async () => {
  const name = await askPerson(me, knownPeople());
  if (name && name !== me) become(name);
});

part("new-chat").addEventListener("click", async () => {
  const asked = await askPeople({ title: say("who"), button: say("start"), known: knownPeople() });
  if (!asked) return;
  const people = asked.people.filter((uid) => uid !== me);
  if (people.length === 1) {
    choose(conversations.at({ type: PERSON, id: people[0] }));
  } else if (people.length) {
    const group = conversations.at({ type: GROUP, id: newGroupId(asked.name) });
    const before = open;
    await tellAdded(group, people, [me, ...people], GROUP_CREATED);
    if (open === before) choose(group);
  }
});

part("add-members").addEventListener("click", async () => {
  const group = open;
  const asked = await askPeople({
    title: say("addMembers"), button: say("add"), known: knownPeople(), withGroup: false,
  });
  if (asked) await tellAdded(group, asked.people, asked.people, PEOPLE_ADDED);
});

async function tellAdded(group, people, uids, type) {
  try {
    await addPeople(group, uids);
    const names = people.map((uid) => ({ uid, name: uid }));
    const content = `${me} added ${people.join(", ")}`; // For apps that do not know the type.
    const notice = { type, from_uid: me, from_name: me, content, extra: names };
    await sendAs(me, group, notice, { number: randomDigits(), redDot: 0 });
    await load(group);
  } catch (error) {
    tellProblem(error);
  }
}

const knownPeople = () =>
  conversations
    .listed(null)
    .filter(({ type, id }) => type === PERSON && isDemo(id) && id !== ASSISTANT)
    .map(({ id }) => id);

part("second-person").addEventListener("click", async () => {
  const tab = window.open("about:blank"); // Now, because browsers allow it only during a click.
  if (!tab) {
    toast(say("popUp"), "bad");
    return;
  }
  const before = open;
  const name = await freeName(me);
  const address = new URL(location.href);
  address.hash = new URLSearchParams({ key: currentKey(), as: name, with: me });
  tab.location = address.href;
  if (open === before) choose(conversations.at({ type: PERSON, id: name }), { focus: false });
});

const callsPanel = part("calls");
function showCalls(isShown) {
  callsPanel.hidden = !isShown;
  part("show-calls").setAttribute("aria-expanded", String(isShown));
}
function changeCalls(isShown) {
  showCalls(isShown);
  if (WIDE.matches) localStorage.setItem("calls", isShown ? "shown" : "hidden");
  if (!isShown) part("show-calls").focus();
}
/** A wide page has room for the calls. On a narrow one they lie above the chat. */
const showCallsIfWide = () => showCalls(WIDE.matches && localStorage.getItem("calls") !== "hidden");
fillCallsPanel(callsPanel, () => changeCalls(false));
part("show-calls").addEventListener("click", () => changeCalls(callsPanel.hidden));
WIDE.addEventListener("change", showCallsIfWide);
showCallsIfWide();
addEventListener("keydown", (event) => {
  const isAbove = !WIDE.matches && !callsPanel.hidden && !document.querySelector("dialog[open]");
  if (event.key === "Escape" && isAbove && !isComposing(event)) changeCalls(false);
});

// ---- the first view ------------------------------------------------------------------------------

page.inert = false; // Nobody could click before everything here was ready.
await refresh().catch(giveUp);
assistant.resume(me)?.catch(tellProblem);
if (!open) await chooseFirst();

async function chooseFirst() {
  const before = JSON.parse(sessionStorage.getItem("open") ?? "null");
  const partner = wishes.get("with");
  const [newest] = conversations.listed(null);
  if (partner) await choose(conversations.at({ type: PERSON, id: await linkedUid(partner) }));
  else if (before) await choose(conversations.at(before), { focus: false });
  else if (!newest) {
    await choose(conversations.at({ type: PERSON, id: ASSISTANT }));
    assistant.greet(me).catch(tellProblem);
  } else if (!PHONE.matches) await choose(newest, { focus: false });
}

// The chat page: it connects its parts, and decides what is open and what is read.

import { currentKey, forgetKey } from "../calls.js";
import { PERSON, randomDigits } from "../client/message.js";
import { element, icon, toast } from "../elements.js";
import "../frame.js";
import "../login.js";
import { translate } from "../words.js";
import * as assistant from "./assistant.js";
import { fillCallsPanel } from "./calls_panel.js";
import { accountRow } from "./community/account.js";
import { openLink } from "./community/joining.js";
import { watchNotices } from "./community/notices.js";
import { askReport } from "./community/reports.js";
import { drawConversations, nameFor, typingIn, wordsOf } from "./conversation_list.js";
import { askName, askPeople, askPerson, askTarget } from "./dialogs.js";
import { face, listed, nameOf, personName, showIfChanged } from "./faces.js";
import { copyText } from "./features/clipboard.js";
import { showWaiting, watchConnection } from "./features/connection_bar.js";
import { showDetails } from "./features/details.js";
import { showMenu } from "./features/menu.js";
import { connectSwitch } from "./features/notify_switch.js";
import { pinsBar } from "./features/pins.js";
import { lastSeenRow, lastSeenText } from "./features/last_seen.js";
import { watchPresence } from "./features/presence.js";
import { connectSearch } from "./features/search.js";
import { avatarRow } from "./files/avatar_row.js";
import { lacksKey } from "./login/kept.js";
import { logOut, watchLogouts } from "./login/logout.js";
import { ASSISTANT, become, freeName, isDemo, linkedUid, personHere } from "./login/person.js";
import { drawMessages } from "./message_list.js";
import { sendAs } from "./server.js";
import { problemOf, say } from "./texts.js";
import { drawThreadsBar, showFollowed } from "./threads/followed.js";
import { chat, servesMe, startChat } from "./user_calls.js";
import { Composer } from "./writing/composer.js";
import { isComposing } from "./writing/keys.js";

const GROUP_CREATED = 1001;
const PEOPLE_ADDED = 1002;
const NEAR_PX = 80;
const WIDE = matchMedia("(min-width: 1200px)");
const PHONE = matchMedia("(max-width: 719px)");

const part = (name) => document.getElementById(name);
const page = document.querySelector(".chat");
const area = part("scroll");

translate(say);
for (const [name, drawing] of Object.entries({
  "new-chat": "plus", back: "back", "add-members": "people", "show-calls": "code",
  "add-file": "clip", send: "send", "end-subject": "close", "change-name": "edit",
  "show-details": "more", record: "microphone", "drop-note": "close", "close-thread": "back",
})) {
  part(name).append(icon(drawing));
}

const wishes = new URLSearchParams(location.hash.slice(1));
history.replaceState(history.state, "", location.pathname + location.search);
// Calls that nobody waits for end here if they fail.
addEventListener("unhandledrejection", ({ reason }) => page.hidden || tellProblem(reason));
const person = await showWaiting(part("connection"), personHere(wishes.get("as"))).catch(giveUp);
await startChat(person).catch(giveUp);
const me = chat.uid;
const composer = new Composer(me, showSent);
const drawPins = pinsBar(part("pins"), me, jump);
const searchAgain = connectSearch(part("search"), part("hits"), showHit);
let open = null;
let thread = null; // A thread of the open conversation. It shows in place of the messages.
const shown = () => thread ?? open;
let choices = 0; // How often the person has opened or left a conversation. The first view does not count.
let jumps = 0;
let unseen = 0;
let isExtending = false;

watchConnection(part("connection"));
watchLogouts(person, wishes);
watchNotices();
part("me").title = say("changePerson");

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

chat.on("change", draw);
chat.on("change", extend); // The person may have scrolled to an end during a catch-up.
// The bar already says that there is no connection.
chat.on("error", (error) => (error.status !== 0 || chat.state === "online") && tellProblem(error));
chat.on("message", ({ conversation, message }) => {
  if (message.sender !== me && conversation === open && !isAtEnd() && isForShown(message)) unseen += 1;
});
chat.on("sent", ({ conversation, message }) => {
  if (conversation !== chat.person(ASSISTANT)) return;
  if (lacksKey(me)) toast(say("assistantNeedsKey"));
  else assistant.answer(me, message);
});
chat.on("failed", ({ conversation, message }) => {
  const problem = problemOf(message.problem, chat.files?.bytesMax);
  if (conversation !== open || !isForShown(message)) toast(`${nameOf(conversation)} · ${say("failed", { problem })}`, "bad");
});
chat.on("event", ({ type, data: { kind } }) => {
  if (type === "message_updated" && kind !== "reaction" && kind !== "pin") searchAgain();
});

const isForShown = ({ threadRoot }) => threadRoot === (thread?.sequence ?? 0);

// ---- the open conversation -----------------------------------------------------------------------

function choose(conversation, options) {
  choices += 1;
  return show(conversation, options);
}

async function show(conversation, { focus = true, root = 0 } = {}) {
  thread?.close();
  if (conversation !== open || !(thread || root)) open?.close();
  open = conversation;
  thread = root ? conversation.thread(root) : null;
  const loaded = shown().open();
  unseen = 0;
  page.dataset.open = "";
  document.querySelector(".talk").hidden = false;
  const { type, id } = conversation;
  const state = root ? { type, id, root } : { type, id };
  sessionStorage.setItem("open", JSON.stringify(state));
  // On a phone the conversation covers the list, so the browser's Back must return to the list.
  // A thread covers its conversation in the same way.
  if (PHONE.matches && !history.state) history.pushState({ type, id }, "");
  if (PHONE.matches && root && !history.state.root) history.pushState(state, "");
  else if (history.state) history.replaceState(state, "");
  composer.open(conversation, thread);
  draw();
  toEnd();
  if (focus) (PHONE.matches ? part("talk-name") : part("text")).focus();
  await loaded;
}

const chooseThread = ({ conversation, sequence }, options) => choose(conversation, { ...options, root: sequence });

/** Return to the conversation, at the root of the thread. */
function closeThread() {
  const { sequence } = thread;
  const loaded = choose(open);
  area.querySelector(`[data-sequence="${sequence}"]`)?.scrollIntoView({ block: "center" });
  draw();
  return loaded;
}

function leave() {
  choices += 1;
  open?.close();
  thread?.close();
  open = thread = null;
  composer.close();
  delete page.dataset.open;
  document.querySelector(".talk").hidden = true;
  sessionStorage.removeItem("open");
  draw();
}

addEventListener("popstate", ({ state }) => {
  if (!PHONE.matches) return;
  document.querySelector(".menu, .viewer, .threads")?.close();
  showCalls(false);
  if (thread && state && !state.root && chat.conversation(state) === open) closeThread();
  else if (state) choose(chat.conversation(state), { focus: false, root: state.root });
  else leave();
});

const pixelsBelow = () => area.scrollHeight - area.scrollTop - area.clientHeight;
const isAtEnd = () => !shown()?.hasNewer && pixelsBelow() < NEAR_PX;

function toEnd() {
  if (shown()?.hasNewer) {
    shown().showNewest();
    draw();
  }
  area.scrollTop = area.scrollHeight;
  unseen = 0;
}

/** Add a page if the window is near an end of the messages. The window stays where it is. */
async function extend() {
  const place = shown();
  if (isExtending || !place?.isLoaded) return;
  const isOlder = place.hasOlder && area.scrollTop < 4 * NEAR_PX;
  if (!isOlder && !(place.hasNewer && pixelsBelow() < 4 * NEAR_PX)) return;
  isExtending = true;
  const loaded = isOlder ? place.loadOlder() : place.loadNewer();
  await loaded.finally(() => (isExtending = false));
  if (place !== shown()) return;
  const { scrollTop, scrollHeight } = area;
  drawOpen(false);
  area.scrollTop = scrollTop + (isOlder ? area.scrollHeight - scrollHeight : 0);
}

/** Show a message of the open conversation in its place, however old it is. A reply opens its thread. */
async function jump(sequence) {
  const conversation = open;
  const number = ++jumps;
  const before = shown();
  const isShownRoot = sequence === thread?.sequence && !thread.hasOlder;
  const target = isShownRoot ? thread : await conversation.threads.locate(sequence);
  if (before !== shown() || number !== jumps) return;
  const place = target ?? conversation;
  if (place !== before) choose(conversation, { focus: false, root: target?.sequence });
  if (!isShownRoot) await place.jumpTo(sequence);
  if (place !== shown() || number !== jumps) return;
  draw();
  area.querySelector("[aria-current]")?.removeAttribute("aria-current");
  const item = area.querySelector(`[data-sequence="${sequence}"]`);
  if (!item) toast(say("gone"));
  item?.scrollIntoView({ block: "center" });
  item?.setAttribute("aria-current", "true");
  draw();
}

async function showHit(conversation, sequence) {
  if (conversation !== open || !sequence) await choose(conversation, { focus: !sequence });
  if (conversation === open && sequence) await jump(sequence);
}

async function showNotified(conversation, sequence) {
  const loaded = choose(conversation, { focus: false });
  const before = choices;
  await loaded;
  const found = sequence && (await conversation.threads.locate(sequence));
  if (found && choices === before) await chooseThread(found, { focus: false });
}

// ---- drawing -------------------------------------------------------------------------------------

function draw() {
  if (open?.isGone) {
    toast(say("left", { name: open.title }));
    leave();
    return;
  }
  if (open) drawOpen(isAtEnd());
  drawConversations(part("conversations"), chat.conversations, { open, me, choose });
  const { unread } = chat;
  const name = personName(me);
  document.title = (unread ? `(${unread}) ` : "") + `${name} · ${say("title")}`;
  showIfChanged(part("me"), face({ type: PERSON, id: me }), element("strong", { class: "truncate" }, name));
}

function drawOpen(stays) {
  part("talk-name").textContent = thread ? say("thread") : nameOf(open);
  part("talk-about").textContent = thread ? nameOf(open) : about(open);
  showIfChanged(part("talk-face"), face(open));
  part("add-members").hidden = open.role === "member" || open.isDisbanded;
  part("composer").hidden = open.isDisbanded || (thread !== null && !chat.hasThreads);
  page.toggleAttribute("data-thread", thread !== null);
  part("close-thread").hidden = !thread;
  part("follow").hidden = !thread?.isFollowed && !(thread?.root && chat.hasThreads);
  part("follow").textContent = say(thread?.isFollowed ? "unfollow" : "follow");
  drawThreadsBar(part("threads"), thread ? null : open.threads);
  drawPins(open.pins);
  drawMessages(part("messages"), open, thread, me, actions);
  composer.draw();
  part("typing").textContent = typingIn(open);
  if (stays) toEnd();
  part("newest").hidden = stays;
  part("newest").textContent = unseen ? say("newMessages", { count: unseen }) : say("toNewest");
  if (!document.hidden && stays) shown().markRead();
}

function about({ type, id, members, isOnline, lastSeen, onlineUids, isDisbanded }) {
  if (isOnline) return say("online");
  if (isDisbanded) return say("disbanded");
  if (type === PERSON) return id === ASSISTANT ? say("assistantAbout") : lastSeenText(lastSeen);
  const names = listed(members.map(({ uid }) => nameFor(uid, me)));
  return onlineUids.length ? say("membersOnline", { count: onlineUids.length + 1, names }) : names;
}

// ---- writing -------------------------------------------------------------------------------------

function showSent(place) {
  draw();
  if (place === shown()) toEnd();
}

/** What a person can do with a message of the open conversation. */
const actions = {
  jump,
  retry: (message) => open.retry(message),
  discard: (message) => open.discard(message),
  menu: (button, message) => showMenu(button, open, message, me, thread ? { ...actions, thread: null } : actions),
  thread: (message) => chooseThread(open.thread(message)),
  reply: (message) => composer.reply(message),
  copy: (message) => copyText(wordsOf(message)),
  forward,
  edit: (message) => composer.edit(message),
  recall: (message) => open.recall(message),
  stop: (message) => open.stop(message),
  report: (message) => askReport(open, message),
  react: (message, emoji, on) => open.react(message, emoji, on),
  pin: (message) => open.pin(message, !message.isPinned),
};

async function forward(message) {
  const others = chat.conversations.filter((one) => one !== open && !one.isDisbanded);
  const target = await askTarget([...others, open]);
  if (!target) return;
  target.forward(message);
  await choose(target);
}

addEventListener("beforeunload", (event) => chat.hasUnsavedFiles && event.preventDefault());

function tellProblem(error) {
  toast(error.message, "bad");
}

// ---- buttons -------------------------------------------------------------------------------------

part("back").addEventListener("click", () => (history.state ? history.back() : leave()));
part("close-thread").addEventListener("click", () => (PHONE.matches && history.state?.root ? history.back() : closeThread()));
part("follow").addEventListener("click", () => thread.follow(!thread.isFollowed));
part("threads").addEventListener("click", () => showFollowed(open, chooseThread));
part("newest").addEventListener("click", () => {
  toEnd();
  draw();
});
area.addEventListener("scroll", () => {
  extend();
  if (isAtEnd() === part("newest").hidden) return;
  draw();
});
new ResizeObserver(() => part("newest").hidden && toEnd()).observe(area);
document.addEventListener("visibilitychange", draw);
document.addEventListener("fullscreenchange", draw);

part("me").addEventListener("click", async () => {
  const name = await askPerson(me, demoPartners());
  if (name && name !== me) become(name);
});

part("change-name").addEventListener("click", async () => {
  const changes = { set: (file) => chat.setAvatar(file), remove: () => chat.setProfile({ avatar: "" }) };
  const avatar = avatarRow({ type: PERSON, id: me }, changes);
  const account = accountRow(() => {
    document.querySelector("dialog").close();
    page.inert = true;
    return logOut(notifications);
  });
  const name = await askName("changeName", "shownName", chat.profile(me).name, [avatar, lastSeenRow(), account]);
  if (name !== null) await chat.setProfile({ name });
});

part("show-details").addEventListener("click", () => showDetails(open, deleteOpen));

async function deleteOpen() {
  const conversation = open;
  leave();
  if (history.state) history.back();
  await conversation.delete();
}

part("new-chat").addEventListener("click", async () => {
  const asked = await askPeople({ title: say("who"), button: say("start") });
  if (!asked) return;
  const people = asked.people.filter((uid) => uid !== me);
  if (people.length === 1) {
    choose(chat.person(people[0]));
  } else if (people.length) {
    const before = choices;
    const group = await chat.createGroup({ name: asked.name, members: people });
    if (choices === before) choose(group);
    await tellAdded(group, people, GROUP_CREATED);
  }
});

part("add-members").addEventListener("click", async () => {
  const group = open;
  const asked = await askPeople({ title: say("addMembers"), button: say("add"), members: group.members });
  if (!asked) return;
  await group.add(asked.people);
  await tellAdded(group, asked.people, PEOPLE_ADDED);
});

/** The server writes no notice about new members into the history, so this page does. */
function tellAdded(group, people, type) {
  const names = people.map((uid) => ({ uid, name: uid }));
  const content = `${me} added ${people.join(", ")}`; // For apps that do not know the type.
  const notice = { type, from_uid: me, from_name: me, content, extra: names };
  if (lacksKey(me)) return group.send(notice);
  return sendAs(me, group, notice, { number: randomDigits(), redDot: 0 });
}

const demoPartners = () =>
  chat.conversations
    .filter(({ type, id }) => type === PERSON && isDemo(id) && id !== ASSISTANT)
    .map(({ id }) => id);

part("second-person").addEventListener("click", async () => {
  const tab = window.open("about:blank"); // Now, because browsers allow it only during a click.
  if (!tab) {
    toast(say("popUp"), "bad");
    return;
  }
  const before = choices;
  const name = await freeName(me);
  const address = new URL(location.href);
  address.hash = new URLSearchParams({ key: currentKey(), as: name, with: me });
  tab.location = address.href;
  if (choices === before) choose(chat.person(name), { focus: false });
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

draw();
const notifications = connectSwitch(part("notifications"), part("home-screen"), showNotified);
page.inert = false; // Nobody could click before everything here was ready.
await chat.ready.catch(giveUp);
watchPresence();
if (!lacksKey(me)) assistant.resume(me)?.catch(tellProblem);
if (servesMe()) keepFiles().catch(() => {}); // The page also works where a browser refuses the worker.
if (!choices) await showFirst().catch(tellProblem);
const joinByAddress = () => joinBy(new URLSearchParams(location.hash.slice(1)));
addEventListener("hashchange", joinByAddress);
await joinByAddress(); // The person may have pasted a link during the start.
await joinBy(wishes);

/** Let the browser keep the files of this build, for a start without the server. */
async function keepFiles() {
  const registration = await navigator.serviceWorker?.register("offline_worker.js");
  if (registration?.active) await registration.update();
}

async function joinBy(fragment) {
  if (!fragment.get("join")) return;
  history.replaceState(history.state, "", location.pathname + location.search);
  const before = choices;
  const group = await openLink(fragment.get("join"));
  if (group && choices === before) await choose(group);
}

async function showFirst() {
  const before = JSON.parse(sessionStorage.getItem("open") ?? "null");
  const partner = wishes.get("with");
  const [newest] = chat.conversations;
  // The person may already be typing a search, which must not end up in a message.
  const focusIfFree = () => ({ focus: !document.activeElement?.matches("input") });
  if (partner) {
    const uid = await linkedUid(partner);
    if (!choices) await show(chat.person(uid), focusIfFree());
  } else if (before) await show(chat.conversation(before), { focus: false, root: before.root });
  else if (!newest) {
    await show(chat.person(ASSISTANT), focusIfFree());
    if (!lacksKey(me)) assistant.greet(me).catch(tellProblem);
  } else if (!PHONE.matches) await show(newest, { focus: false });
}

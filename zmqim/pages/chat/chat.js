// The demo page. <zmqim-chat> is the chat. This module adds what a product would: the login, the
// title and notifications. It also plays the backend and an assistant.

import { callEvents, currentKey, forgetKey } from "../calls.js";
import { PERSON, randomDigits } from "../client/internal.js";
import "../components/index.js";
import { isComposing } from "../components/internal.js";
import { element, icon, toast } from "../elements.js";
import "../frame.js";
import "../login.js";
import { translate } from "../words.js";
import * as assistant from "./assistant.js";
import { fillCallsPanel } from "./calls_panel.js";
import { askPerson, tellErased } from "./login/dialogs.js";
import { lacksKey } from "./login/kept.js";
import { forgetAll, logOut, watchLogouts } from "./login/logout.js";
import { allowLogin, ASSISTANT, become, demoUid, freeName, isDemo, linkedUid, personHere, withoutDemo } from "./login/person.js";
import { openBefore, PHONE, watchNavigation } from "./navigation.js";
import { connectSwitch } from "./notify_switch.js";
import { sendAs } from "./server.js";
import { elementTexts, say } from "./texts.js";
import { chat, servesMe, startChat } from "./user_calls.js";

const WIDE = matchMedia("(min-width: 1200px)");

const part = (name) => document.getElementById(name);
const page = document.querySelector(".chat");
const view = document.querySelector("zmqim-chat");

translate(say);
part("show-calls").append(icon("code"));
part("me").title = say("changePerson");

const wishes = new URLSearchParams(location.hash.slice(1));
history.replaceState(history.state, "", location.pathname + location.search);
// Calls that nobody waits for end here if they fail.
addEventListener("unhandledrejection", ({ reason }) => page.hidden || tellProblem(reason));
const person = await showWaiting(personHere(wishes.get("as"))).catch(giveUp);
await startChat(person).catch(giveUp);
const me = chat.uid;
let choices = 0; // How often a conversation was opened or left. The first view does not count.

Object.assign(view, {
  chat,
  texts: elementTexts,
  people: {
    nameOf: (uid) => uid === ASSISTANT && say("assistant"),
    aboutOf: (uid) => uid === ASSISTANT && say("assistantAbout"),
    isOffered: (uid) => uid !== ASSISTANT,
    handleOf: withoutDemo,
    uidFor: demoUid,
  },
  // A browser sends the fragment of an address to no server, so no log gets the code.
  inviteAddress: (code) => `${location.origin}${location.pathname}#${new URLSearchParams({ join: code })}`,
  logOut() {
    page.inert = true;
    return logOut(notifications);
  },
});
watchLogouts(person, wishes);
watchNavigation(view, () => showCalls(false));
view.addEventListener("zmqim-open", () => (choices += 1));

/** Say so if the first login waits for the server. Return what `login` gives. */
async function showWaiting(login) {
  const show = ({ detail: { status } }) => (part("waiting").hidden = status !== 0);
  callEvents.addEventListener("call", show);
  try {
    return await login;
  } finally {
    callEvents.removeEventListener("call", show);
    part("waiting").hidden = true;
  }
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

function tellProblem(error) {
  toast(error.message, "bad");
}

function draw() {
  const name = view.people.nameOf(me) || chat.nameOf(me);
  document.title = `${name} · ${say("title")}`;
  part("me").firstChild.textContent = name;
}

async function showNotified(conversation, sequence) {
  await view.open(conversation);
  const before = choices;
  const found = sequence && view.conversation === conversation && (await conversation.threads.locate(sequence));
  if (found && choices === before) await view.open(conversation, { thread: found.sequence });
}

// ---- the work of a backend -----------------------------------------------------------------------

chat.on("change", draw);
chat.on("sent", ({ conversation, message }) => {
  if (conversation !== chat.person(ASSISTANT)) return;
  if (lacksKey(me)) toast(say("assistantNeedsKey"));
  else assistant.answer(me, message);
});
chat.on("state", () => {
  // The uid now belongs to a real user.
  if (chat.state === "ended" && chat.problem?.code === "login_failed" && !isDemo(me)) become(demoUid(me));
});

view.addEventListener("zmqim-reconnect", async (event) => {
  event.preventDefault();
  await allowLogin(me);
  await chat.connect();
});

// A backend can send the notice about new members so that it counts as read.
view.addEventListener("zmqim-added", (event) => {
  if (lacksKey(me)) return;
  event.preventDefault();
  sendAs(me, event.detail.conversation, event.detail.notice, { number: randomDigits(), redDot: 0 });
});

view.addEventListener("zmqim-erased", async (event) => {
  event.preventDefault();
  await forgetAll();
  await tellErased();
  changePerson(await freeName(me));
});

// ---- buttons -------------------------------------------------------------------------------------

part("me").addEventListener("click", async () => {
  const name = await askPerson(me, demoPartners());
  if (name && name !== me) changePerson(name);
});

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
  if (choices === before) view.open(chat.person(name));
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
  await view.join(fragment.get("join"));
}

/** Open the first view. It is no choice of the person. */
function show(conversation, options) {
  const before = choices;
  const loaded = view.open(conversation, options);
  choices = before;
  return loaded;
}

async function showFirst() {
  const before = openBefore();
  const partner = wishes.get("with");
  const [newest] = chat.conversations;
  // The person may already be typing a search, which must not end up in a message.
  const focusIfFree = () => ({ focus: !view.shadowRoot.activeElement?.matches("input") });
  if (partner) {
    const uid = await linkedUid(partner);
    if (!choices) await show(chat.person(uid), focusIfFree());
  } else if (before) await show(chat.conversation(before), { thread: before.root });
  else if (!newest) {
    await show(chat.person(ASSISTANT), focusIfFree());
    if (!lacksKey(me)) assistant.greet(me).catch(tellProblem);
  } else if (!PHONE.matches) await show(newest);
}

/** The user has chosen to drop this person's unsent texts, so the browser need not warn. */
function changePerson(uid) {
  chat.close();
  become(uid);
}

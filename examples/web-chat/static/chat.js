// A web chat. The client keeps the state, and this file draws it.
import { Chat, GROUP } from "http://127.0.0.1:5002/me/client/index.js";
import { indexedDbStore, offlineCopy } from "http://127.0.0.1:5002/me/client/offline.js";

const at = (selector) => document.querySelector(selector);
const name = new URLSearchParams(location.search).get("name");
let chat, open;

// `append` keeps text as text, whatever a user writes.
function element(tag, ...content) {
  const made = document.createElement(tag);
  made.append(...content);
  return made;
}

async function token() {
  const answer = await fetch("token", { method: "POST", body: new URLSearchParams({ name }) });
  if (!answer.ok) throw new Error(`the backend answered with status ${answer.status}`);
  return answer.text();
}

function show(conversation) {
  open?.close();
  open = conversation;
  return open.open();
}

function row(conversation) {
  const { title, last, unread, isQuiet } = conversation;
  const text = element("div", element("span", title), element("small", last?.text ?? ""));
  const button = element("button", text, unread && !isQuiet ? element("b", unread) : "");
  button.ariaCurrent = conversation === open ? "true" : null;
  button.onclick = button.onmousedown = () => show(conversation); // A drawing can swallow a click.
  return button;
}

function line({ sender, text, isDeleted, state, problem }) {
  const note = problem ? `not sent: ${problem.message}` : chat.nameOf(sender);
  const made = element("p", element("small", note), isDeleted ? "(deleted)" : text);
  return Object.assign(made, { className: sender === chat.uid ? `mine ${state}` : "" });
}

function draw() {
  at("#me").textContent = chat.nameOf(chat.uid);
  at("#status").textContent = chat.problem?.message ?? chat.state;
  at("#list").replaceChildren(...chat.conversations.map(row));
  at("#talk").hidden = !open || open.isGone;
  if (at("#talk").hidden) return;
  at("#members").textContent = open.members.map(({ uid }) => chat.nameOf(uid)).join(", ");
  at("#messages").replaceChildren(...open.messages.map(line));
  at("#older").hidden = !open.hasOlder;
  at("#leave").hidden = open.type !== GROUP;
  at("#mute").checked = open.notify === "none";
  if (!document.hidden) open.markRead();
}

function onSubmit(form, take) {
  at(form).onsubmit = (event) => {
    event.preventDefault();
    take(event.target.text.value.trim());
    event.target.reset();
  };
}

onSubmit("#write", (text) => text && open.send(text));
onSubmit("#find", async (text) => {
  const members = text.toLowerCase().match(/[^\s,]+/g) ?? [];
  if (members.length === 1) show(chat.person(members[0]));
  else if (members.length) show(await chat.createGroup({ name: `${name}, ${text}`, members }));
});
at("#older").onclick = () => open.loadOlder();
at("#leave").onclick = () => open.leave();
at("#mute").onchange = ({ target }) => open.configure({ notify: target.checked ? "none" : "all" });
at("#logout").onclick = () => chat.logOut().finally(() => (location.search = ""));
addEventListener("unhandledrejection", ({ reason }) => (at("#problem").value = reason.message));
addEventListener("click", () => (at("#problem").value = ""));

at(name ? "#chat" : "#login").hidden = false;
if (name) {
  const uid = name.toLowerCase();
  const offline = offlineCopy(indexedDbStore(`chat ${uid}`), { keepUnsent: true });
  chat = new Chat({ address: "http://127.0.0.1:5002", uid, token, offline });
  chat.on("change", draw);
  addEventListener("visibilitychange", draw);
}

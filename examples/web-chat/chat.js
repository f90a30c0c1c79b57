// The page of the web chat: the SDK sends and receives, and zmqim's /me/ has the history.

const at = (selector) => document.querySelector(selector);
const tell = (text) => Object.assign(at("#problem"), { textContent: text, hidden: !text });

addEventListener("unhandledrejection", ({ reason }) => tell(reason.message));
if (!window.wk) tell("The SDK is missing. Run `npm install` in the folder of this example.");

const { WKSDK, Channel, ConnectStatus, MessageText } = wk;
const sdk = WKSDK.shared();

// Text stays text, whatever a user writes.
function element(tag, ...content) {
  const made = document.createElement(tag);
  made.append(...content);
  return made;
}

const LOBBY = { id: "lobby", type: 2 };
const isSame = (one, other) => one.id === other.id && one.type === other.type;
const lines = () => [...document.querySelectorAll("#messages p")];
let open = LOBBY;
let me = {};
let accessToken = "";

async function call(method, path, body, headers = {}) {
  const answer = await fetch(path, {
    method,
    headers: body && { "content-type": "application/json", ...headers },
    body: body && JSON.stringify(body),
  });
  if (!answer.ok) {
    const { problem, msg } = await answer.json().catch(() => ({}));
    throw new Error(problem ?? msg ?? `${path}: ${answer.status}`, { cause: answer.status });
  }
  tell("");
  return answer.json();
}

// Calls zmqim as this user. The page logs in at first, and again when the access token has expired.
async function callAsMe(path, body) {
  const post = () => call("POST", `${me.api}/me${path}`, body, { authorization: `Bearer ${accessToken}` });
  try {
    if (accessToken) return await post();
  } catch (error) {
    if (error.cause !== 401) throw error;
  }
  const login = { uid: me.uid, token: me.token, device_flag: 1 };
  accessToken = (await call("POST", `${me.api}/me/login`, login)).access_token;
  return post();
}

const named = ({ id, type }) => ({ channel_id: id, channel_type: type });

// Returns the text of a stored message. Its payload is base64, and usually JSON.
function textOf({ is_deleted: isDeleted, payload }) {
  if (isDeleted) return "(deleted)";
  const text = new TextDecoder().decode(Uint8Array.from(atob(payload), (one) => one.charCodeAt(0)));
  try {
    return JSON.parse(text).content ?? text;
  } catch {
    return text;
  }
}

// ---- login --------------------------------------------------------------------------------------

async function start() {
  me = await call("GET", "session");
  at("#login").hidden = Boolean(me.uid);
  at("#chat").hidden = !me.uid;
  if (!me.uid) return;
  at("#me").textContent = me.uid;
  if (!me.address) throw new Error("The topology has no ws:// listener.");
  at("#status").textContent = `connecting to ${me.address} …`;
  Object.assign(sdk.config, { uid: me.uid, token: me.token, addr: me.address });
  sdk.connect();
}

at("#login").addEventListener("submit", async (event) => {
  event.preventDefault();
  await call("POST", "login", { name: event.target.name.value });
  await start();
});

at("#logout").addEventListener("click", async () => {
  sdk.disconnect();
  await call("POST", "logout");
  location.reload();
});

// ---- the connection -----------------------------------------------------------------------------

sdk.connectManager.addConnectStatusListener(async (status) => {
  const isOnline = status === ConnectStatus.Connected;
  // After the server has ended or refused the login, the SDK does not connect again.
  const { needReconnect } = sdk.connectManager;
  const away = needReconnect ? `connecting to ${sdk.config.addr} …` : "logged out elsewhere";
  at("#status").textContent = isOnline ? "online" : away;
  if (isOnline) await show(open); // Messages of the time without a connection are in the history.
});

// A browser keeps a page that you left, and its connection, so that "back" is fast.
addEventListener("pagehide", () => sdk.disconnect());
addEventListener("pageshow", (event) => event.persisted && start());

// ---- messages -----------------------------------------------------------------------------------

sdk.chatManager.addMessageListener(async (message) => {
  const { channelID, channelType } = message.channel;
  const isOpen = channelID === open.id && channelType === open.type;
  const text = message.content.text ?? "(not a text)";
  const { clientSeq, fromUID: from, messageSeq: seq } = message;
  if (isOpen) add({ seq, from, text, clientSeq })?.scrollIntoView();
  if (!seq) return; // Our own message, which is just being sent.
  if (isOpen) await markRead();
  await list();
});

sdk.chatManager.addMessageStatusListener(async ({ clientSeq, messageSeq, reasonCode }) => {
  const line = at(`[data-client="${clientSeq}"]`);
  if (reasonCode !== 1) {
    line?.append(element("small", `not sent, reason ${reasonCode}`));
    return;
  }
  if (at(`[data-seq="${messageSeq}"]`)) line?.remove();
  else if (line) line.dataset.seq = messageSeq;
  await list();
});

at("#write").addEventListener("submit", (event) => {
  event.preventDefault();
  sdk.chatManager.send(new MessageText(event.target.text.value), new Channel(open.id, open.type));
  event.target.reset();
});

at("#find").addEventListener("submit", async (event) => {
  event.preventDefault();
  await show({ id: event.target.uid.value.trim().toLowerCase(), type: 1 });
  event.target.reset();
});

async function show(channel) {
  if (channel !== open) lines().forEach((line) => line.remove());
  open = channel;
  at("#older").hidden = true;
  const messages = await load(0);
  if (!messages) return;
  // After a long time without a connection, a gap would follow the older lines.
  for (const line of lines()) if (Number(line.dataset.seq) < messages[0]?.seq) line.remove();
  lines().at(-1)?.scrollIntoView();
  await markRead();
  await list();
}

at("#older").addEventListener("click", async () => {
  const [oldest] = lines();
  if (await load(oldest.dataset.seq - 1)) oldest.scrollIntoView();
});

// Shows and returns a page of history, from the number `start` downwards. 0 means the newest.
async function load(start) {
  const channel = open;
  const page = await callAsMe("/channel/messagesync", { ...named(open), start_message_seq: start, limit: 50 });
  const messages = page.messages.map((one) => ({ seq: one.message_seq, from: one.from_uid, text: textOf(one) }));
  if (channel !== open) return null; // The user has opened another one meanwhile.
  messages.forEach(add);
  at("#older").hidden = messages.length === 0 || messages[0].seq === 1;
  return messages;
}

// Shows a message in its place, once: the history and the connection may both bring it. A message
// of our own has no number `seq` until it is stored.
function add({ seq, from, text, clientSeq = "" }) {
  if (seq && at(`[data-seq="${seq}"]`)) return null;
  const line = element("p", element("small", from), text);
  Object.assign(line.dataset, { seq: seq || Infinity, client: clientSeq });
  line.classList.toggle("mine", from === sdk.config.uid);
  const next = lines().find((one) => Number(one.dataset.seq) > (seq || Infinity));
  return at("#messages").insertBefore(line, next ?? null);
}

const markRead = () => callAsMe("/conversations/clearUnread", named(open));

let listsAsked = 0;
let listShown = "";

async function list() {
  const number = ++listsAsked;
  const rows = (await callAsMe("/conversation/sync", { msg_count: 1 })).map((one) => ({
    id: one.channel_id, type: one.channel_type, unread: one.unread, last: one.recents.map(textOf).join(),
  }));
  if (number !== listsAsked) return; // A later call brings a newer list.
  // zmqim lists only conversations that have a message.
  for (const one of [LOBBY, open]) {
    if (!rows.some((row) => isSame(row, one))) rows.unshift({ ...one, unread: 0, last: "" });
  }
  const content = JSON.stringify([rows, open]);
  if (content === listShown) return; // New buttons would lose a click that has just begun.
  listShown = content;
  at("#list").replaceChildren(
    ...rows.map((row) => {
      const name = element("div", element("span", row.id), element("small", row.last));
      const button = element("button", name, ...(row.unread ? [element("b", row.unread)] : []));
      if (isSame(row, open)) button.setAttribute("aria-current", "true");
      button.addEventListener("click", () => show({ id: row.id, type: row.type }));
      return button;
    }),
  );
}

start();

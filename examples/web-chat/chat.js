// The page of the web chat: the SDK sends and receives, and the backend knows the rest.

const { WKSDK, Channel, ConnectStatus, MessageText } = wk;
const sdk = WKSDK.shared();
const at = (selector) => document.querySelector(selector);

// Text stays text, whatever a user writes.
function element(tag, ...content) {
  const made = document.createElement(tag);
  made.append(...content);
  return made;
}

let open = { id: "lobby", type: 2 };

async function call(method, path, body) {
  const answer = await fetch(path, {
    method,
    headers: body && { "content-type": "application/json" },
    body: body && JSON.stringify(body),
  });
  if (!answer.ok) throw new Error(`${path}: ${answer.status}`);
  return answer.json();
}

// ---- login --------------------------------------------------------------------------------------

async function start() {
  const me = await call("GET", "me");
  at("#login").hidden = Boolean(me.uid);
  at("#chat").hidden = !me.uid;
  if (!me.uid) return;
  at("#me").textContent = me.uid;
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
  const away = sdk.connectManager.needReconnect ? "connecting …" : "logged out elsewhere";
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
  if (isOpen) add({ seq, from, text, clientSeq });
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
  if (channel !== open) at("#messages").replaceChildren();
  open = channel;
  const messages = await call("GET", `history/${open.type}/${encodeURIComponent(open.id)}`);
  if (channel !== open) return; // The user has opened another one meanwhile.
  messages.forEach(add);
  await markRead();
  await list();
}

// Shows a message in its place, once: the history and the connection may both bring it. A message
// of our own has no number `seq` until it is stored.
function add({ seq, from, text, clientSeq = "" }) {
  if (seq && at(`[data-seq="${seq}"]`)) return;
  const line = element("p", element("small", from), text);
  Object.assign(line.dataset, { seq: seq || Infinity, client: clientSeq });
  line.classList.toggle("mine", from === sdk.config.uid);
  const lines = at("#messages");
  lines.insertBefore(line, [...lines.children].find((one) => Number(one.dataset.seq) > seq) ?? null);
  line.scrollIntoView();
}

const markRead = () => call("POST", `read/${open.type}/${encodeURIComponent(open.id)}`);

let listsAsked = 0;
let listShown = "";

async function list() {
  const number = ++listsAsked;
  const rows = await call("GET", "conversations");
  if (number !== listsAsked) return; // A later call brings a newer list.
  if (!rows.some((row) => row.id === open.id)) rows.unshift({ ...open, unread: 0, last: "" });
  const content = JSON.stringify([rows, open]);
  if (content === listShown) return; // New buttons would lose a click that has just begun.
  listShown = content;
  at("#list").replaceChildren(
    ...rows.map((row) => {
      const name = element("div", element("span", row.id), element("small", row.last));
      const button = element("button", name, ...(row.unread ? [element("b", row.unread)] : []));
      if (row.id === open.id) button.setAttribute("aria-current", "true");
      button.addEventListener("click", () => show({ id: row.id, type: row.type }));
      return button;
    }),
  );
}

start();

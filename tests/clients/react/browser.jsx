// Hydrates the page under StrictMode, and checks the hooks against a cluster.
import { Component, lazy, StrictMode } from "react";
import { flushSync } from "react-dom";
import { hydrateRoot } from "react-dom/client";
import { Chat } from "zmqim";
import { offlineCopy } from "zmqim/offline";
import { ChatProvider, useLiveRoom, useThread } from "zmqim/react";
import { threads } from "zmqim/threads";
import { Page, seen, Status } from "./page.jsx";

const [ANN, BEN] = ["react-ann", "react-ben"];
const toBen = { type: 1, id: BEN };
const toNobody = { type: 1, id: "react-nobody" };
const textOf = (selector) => document.querySelector(selector).textContent;

function check(isTrue, what) {
  if (!isTrue) throw new Error(`not true: ${what}`);
}

async function until(condition) {
  for (const end = Date.now() + 30_000; !condition(); ) {
    check(Date.now() < end, condition);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}

class Boundary extends Component {
  state = {};
  static getDerivedStateFromError = (error) => ({ error });
  render = () => this.state.error?.message ?? this.props.children;
}

function Replies() {
  seen.thread = useThread(toBen, 1, { markRead: true });
  return [seen.thread?.root, ...(seen.thread?.messages ?? [])].map((one) => one?.text).join();
}

function Stage() {
  seen.room = useLiveRoom("react-stage");
  return seen.room?.messages.map((one) => `${one.senderName} ${one.isOfHost} ${one.text}`).join();
}

window.checkHooks = async (address, tokens) => {
  const complaints = [];
  console.error = (...words) => complaints.push(words.join(" "));
  const sockets = [];
  class Socket extends WebSocket {
    constructor(url) {
      super(url);
      sockets.push(this);
    }
  }
  const openSockets = () => sockets.filter((one) => one.readyState <= WebSocket.OPEN).length;
  const asked = [];
  const loginOf = (uid) => ({ address, uid, WebSocket: Socket, token: () => (asked.push(uid), tokens[uid]) });
  const ben = new Chat({ address, token: () => tokens[BEN] });
  await ben.ready;
  const sent = Array.from({ length: 42 }, (_, index) => ben.person(ANN).send(`old ${index}`));
  await until(() => sent.at(-1).state === "sent");

  // A part of the page hydrates only after the chat is online.
  let release;
  const gate = new Promise((resolve) => (release = resolve));
  const Late = lazy(() => gate.then(() => ({ default: Status })));
  const output = document.querySelector("output");
  const first = <Page login={loginOf(ANN)} talks={{ one: toBen }} Late={Late} />;
  const root = hydrateRoot(document.getElementById("app"), first, {
    onRecoverableError: console.error,
    onCaughtError() {},
  });
  const show = (talks, { key, ...more } = {}) =>
    flushSync(() => root.render(<Page key={key} login={loginOf(ANN)} talks={talks} Late={Late} {...more} />));
  await until(() => seen.chat?.state === "online" && seen.one?.isLoaded && seen.one.unread === 42);
  check(output.textContent === "no chat", "the late part waits");
  release();
  await until(() => output.textContent === "online");

  // A snapshot never changes, and a message that has not changed is not drawn again.
  await until(() => seen.one.messages[0].senderName === "Ben");
  const before = seen.one;
  const draws = { ...seen.draws };
  await before.live.loadOlder();
  await ben.person(ANN).edit(sent[41], "edited");
  await until(() => textOf("#one").startsWith("old 0") && textOf("#one").endsWith("edited"));
  check(before.messages.length === 40 && before.messages[39].text === "old 41", "the old snapshot stays");
  check(seen.one.messages[2] === before.messages[0], "a moved message keeps its snapshot");
  check(seen.draws["old 2"] === draws["old 2"] && seen.draws.status === draws.status, "no needless drawing");

  // A hidden page marks nothing as read.
  Object.defineProperty(document, "hidden", { value: true, configurable: true });
  show({ one: toBen }, { markRead: true });
  check(seen.one.live.unread === 42, "unread while hidden");
  Object.defineProperty(document, "hidden", { value: false });
  document.dispatchEvent(new Event("visibilitychange"));
  await until(() => seen.chat.unread === 0);

  // A message keeps its key when the server has stored it.
  seen.one.live.send("answer", { replyTo: seen.one.messages[0].live });
  show({ one: toBen, two: toBen });
  const { state, key } = seen.two.messages.at(-1);
  await until(() => [seen.one, seen.two].every((talk) => talk.messages.at(-1).state === "sent"));
  check(state === "sending" && seen.one.messages.at(-1).key === key, "the key stays");
  check(seen.one.messages.at(-1).quoted.text === "old 0", "a reply has its quote");

  // Each event of a lane gives a new snapshot, and so does a stop.
  window.wantsAnswer = true;
  const stream = () => seen.one.messages.at(-1).stream;
  function add(lane, delta) {
    const event = { event_id: delta, event_type: "stream.delta", event_key: lane, payload: { kind: "text", delta } };
    return ben.call("/message/event", { channel_id: ANN, channel_type: 1, client_msg_no: "answer", ...event });
  }
  await until(stream);
  await add("main", "Half");
  await add("status", "Search");
  await until(() => stream()?.lanes.status?.snapshot.text === "Search");
  const early = stream();
  await add("status", "ing");
  await until(() => stream().lanes.status.snapshot.text === "Searching");
  await seen.one.live.stop(seen.one.messages.at(-1).live);
  await until(() => stream().stoppedBy === ANN && stream().lanes.status.status === "cancelled" && textOf("#one").endsWith("Half"));
  check(early.isOpen && early.lanes.status.snapshot.text === "Search", "the old lanes stay");

  // The list has a conversation without messages only while that conversation is open.
  show({ one: toNobody, two: toNobody });
  await until(() => seen.two.isLoaded && textOf("nav").includes(toNobody.id));
  show({ two: toNobody });
  ben.person(ANN).send("later");
  await until(() => seen.list.some((line) => line.last?.text === "later"));
  check(textOf("nav").includes(toNobody.id), "the second component keeps the conversation open");
  show({ two: { type: 2, id: "react-foreign" } });
  await until(() => textOf("nav") === BEN && seen.two.problem?.code === "channel_not_accessible");
  show({ two: toBen });
  check(seen.two.problem === null, "the problem belongs to its conversation");
  check(sockets.length === 1 && openSockets() === 1 && asked.length === 1, "one login and one socket");

  // Another uid gets another chat, and no drawing shows the former user.
  show({}, { login: loginOf(BEN) });
  await until(() => textOf("nav") === ANN && sockets.length === 2 && openSockets() === 1);
  check(seen.users.every(([wanted, uid]) => !uid || uid === wanted), "no former user");

  // Without a login, the hooks show the offline copy.
  const items = new Map();
  const store = {
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => items.set(key, value),
    removeItem: (key) => items.delete(key),
    getAllKeys: () => [...items.keys()],
  };
  show({ one: toBen }, { login: { ...loginOf(ANN), offline: offlineCopy(store) } });
  await until(() => [...items.values()].join().includes("edited"));
  const token = () => Promise.reject(new Error("no network"));
  show({ one: toBen }, { key: "restart", login: { ...loginOf(ANN), token, offline: offlineCopy(store) } });
  await until(() => seen.chat.isFromCopy && !seen.one?.isLoaded && textOf("#one").includes("edited"));

  // A thread reads its old root, and marks its replies as read.
  root.render(<StrictMode><ChatProvider {...loginOf(ANN)} threads={threads}><Replies /></ChatProvider></StrictMode>);
  await until(() => seen.thread?.isLoaded);
  seen.thread.live.send("why?");
  await until(() => seen.thread.isFollowed);
  ben.person(ANN).send({ type: 1, content: "because", thread: 1 });
  await until(() => textOf("#app") === "old 0,why?,because" && seen.thread.root.thread?.count === 2 && !seen.thread.isUnread);

  // A live room shows an own message once, and its watch ends with the component.
  const watcher = (child) => <StrictMode><ChatProvider key="live" {...loginOf(ANN)} watchOnly>{child}</ChatProvider></StrictMode>;
  root.render(watcher(<Stage />));
  await until(() => seen.room?.state === "watching");
  seen.room.live.send("live");
  await until(() => textOf("#app") === "Ann true live" && seen.room.messages[0].state === "sent");
  root.render(watcher(null));
  await until(() => seen.room.live.state === "ended");

  // The provider closes its own chat, but not the chat of the app.
  show({ one: { type: 1, id: ANN } }, { login: { chat: ben } });
  await until(() => openSockets() === 0 && seen.chat.live === ben && seen.one?.isLoaded);
  root.render(
    <Boundary>
      <Page login={{ address, token: "no function" }} />
    </Boundary>,
  );
  await until(() => textOf("#app") === "token must be a function");
  root.unmount();
  check(ben.state === "online", "the app's chat stays");
  ben.close();
  return complaints;
};

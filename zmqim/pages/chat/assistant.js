// A demo of an AI answer: the page writes in the name of the assistant, one word after the other.
// A backend with a real model makes the same calls (docs/build/streams.md).

import { API } from "../calls.js";
import { PERSON, randomDigits, sleep } from "../client/internal.js";
import { language } from "../words.js";
import { ASSISTANT } from "./login/person.js";
import { addEvent, sendAs, untilServed } from "./server.js";
import { say } from "./texts.js";

const PAUSE_MS = 30;
const THINKING_MS = 800;
const THINKING = ["Thinking…", "正在思考…"];
const SOURCE = ["The calls of this server", "此服务器的接口"];
/** The refusals after a stop and after a deletion. */
const ENDED = ["stream_closed", "message_not_found"];
const GREETING = [
  "Hello {name}! You can write here, and everything you see is real: each message is stored by your own cluster before it gets its tick.\n\nTo chat with somebody, choose “{second}”. To see what an answer of an AI looks like, write to me.",
  "你好，{name}！您可以在这里输入消息，看到的一切都是真实的：每条消息都先存入您自己的集群，然后才会显示对勾。\n\n想和别人聊天，请点击“{second}”。想看看 AI 回答的效果，就给我发消息吧。",
];
const ANSWERS = [
  [
    "I am no language model: this page plays me. But my words arrive exactly as those of a model would. They are events of one message, so the history has a single record, and nobody loses a word when a process dies.",
    "我并不是语言模型，而是由此页面扮演的。但我的文字到达的方式和真正的模型完全一样：它们是同一条消息的事件，历史记录中只有一条消息，即使进程崩溃也不会丢字。",
  ],
  [
    "Open **What this page sends** at the top right. For this answer your backend would call:\n\n1. `/message/send` once\n2. `/message/event` for each few words",
    "点击右上角的**此页面发送的内容**。为了这个回答，您的后端只需：\n\n1. 调用一次 `/message/send`\n2. 每隔几个字调用一次 `/message/event`",
  ],
  [
    "Run this while you write:\n\n```sh\nzmqim restart gateway-1\n```\n\nThe page says that the connection is gone, keeps your messages, and sends them once when it is back.",
    "试试看：在输入消息时运行\n\n```sh\nzmqim restart gateway-1\n```\n\n页面会提示连接已断开，保留您的消息，并在恢复后准确发送一次。",
  ],
];
let answered = 0;
let last = Promise.resolve();

/** Greet somebody who is new. */
export const greet = (uid) => stream(uid, textIn(GREETING).replace("{name}", uid).replace("{second}", say("secondPerson")));

/** Answer a message of `uid`. A reply gets its answer in its thread. */
export function answer(uid, { threadRoot }) {
  const sources = [{ title: textIn(SOURCE), url: new URL("docs", API).href }];
  return stream(uid, textIn(ANSWERS[answered++ % ANSWERS.length]), { status: textIn(THINKING), sources }, threadRoot || undefined);
}

const textIn = (pair) => pair[language === "zh" ? 1 : 0];

/** Finish an answer to `uid` that was interrupted, because its tab was closed or loaded again. */
export function resume(uid) {
  const kept = localStorage.getItem(keyOf(uid));
  return kept ? next(() => write(JSON.parse(kept))) : null;
}

const keyOf = (uid) => `answer to ${uid}`;

/** The assistant gives one answer after the other. */
function next(work) {
  last = last.catch(() => {}).then(work);
  return last;
}

const stream = (...given) => next(() => begin(...given));

async function begin(uid, text, lanes, thread) {
  const number = randomDigits();
  const words = text.match(/\p{Script=Han}{1,2}|[^\p{Script=Han}\s]+\s*|\s+/gu);
  const channel = { type: PERSON, id: uid };
  await sendAs(ASSISTANT, channel, { type: 1, content: "", thread }, { number, setting: 2 });
  await write({ channel, number, words, lanes, event: 1 });
}

async function write(work) {
  await addEvents(work).catch((error) => {
    if (!ENDED.includes(error.code)) throw error;
  });
  localStorage.removeItem(keyOf(work.channel.id));
}

/** Add the words from the event `event` on. The server ignores an event that it has already. */
async function addEvents({ channel, number, words, lanes, event }) {
  const add = (...given) => untilServed(() => addEvent(ASSISTANT, channel, number, ...given));
  for (; event <= words.length; event++) {
    localStorage.setItem(keyOf(channel.id), JSON.stringify({ channel, number, words, lanes, event }));
    if (lanes && event === 1) {
      await add("thinks", "snapshot", { kind: "text", text: lanes.status }, "status");
      await sleep(THINKING_MS);
      await add("writes", "close", {}, "status");
    }
    await add(event, "delta", { kind: "text", delta: words[event - 1] });
    await sleep(PAUSE_MS);
  }
  if (lanes) await add("sources", "close", { snapshot: { kind: "list", items: lanes.sources } }, "sources");
  await add(event, "close", { end_reason: 0 });
}

// Prints what a newly started client shows in each channel of the standard input. The clients have
// no socket. test_js_client.py compares clients that get events with newly started ones.
import { text } from "node:stream/consumers";
import { Chat } from "../../../javascript/src/client/index.js";
import { threads } from "../../../javascript/src/client/threads.js";

function WebSocket() {
  throw new Error("this server has no socket");
}

async function shown(address, { uid, type, id }) {
  const options = { address, uid, token: () => "secret", deviceFlag: 0, WebSocket };
  // Only a client without threads has the replies among its messages, and only the other counts them.
  const [flat, threaded] = [new Chat(options), new Chat({ ...options, threads })];
  await Promise.all([flat.ready, threaded.ready]);
  const conversation = flat.conversation({ type, id });
  await conversation.open();
  const messages = conversation.messages.filter((one) => one.text.includes("word"));
  const found = { messages: messages.map((one) => one.sequence), unread: threaded.unread };
  for (const chat of [flat, threaded]) chat.close();
  return found;
}

const { address, channels } = JSON.parse(await text(process.stdin));
const found = [];
for (const channel of channels) found.push(await shown(address, channel));
console.log(JSON.stringify(found));

// The JavaScript client in a chat of two. It answers each JSON line with a JSON line.
import { openAsBlob } from "node:fs";
import { createInterface } from "node:readline";
import WebSocket from "../clients/node_modules/ws/wrapper.mjs";
import { Chat } from "../../javascript/src/client/index.js";
import { threads } from "../../javascript/src/client/threads.js";

const [address, socketAddress, token, other] = process.argv.slice(2);
// The cluster advertises the relay, whose cuts must hit only the Kotlin example.
class DirectSocket extends WebSocket {
  constructor() {
    super(socketAddress);
  }
}
const chat = new Chat({ address, token: () => token, WebSocket: DirectSocket, threads });
await chat.ready;
const conversation = chat.person(other);
await conversation.open();

const lineOf = ({ sequence, sender, text, file, reactions }) =>
  `${sequence} ${sender}: ${text || `<${file?.kind} ${file?.width}x${file?.height}>`}` +
  reactions.map(({ emoji, count }) => ` [${emoji} ${count}]`).join("");

const actions = {
  send: ({ text }) => void conversation.send(text),
  async sendFile({ path }) {
    conversation.sendFile(await openAsBlob(path, { type: "image/jpeg" }), { name: "a.jpg" });
  },
  async react({ sequence, emoji }) {
    await conversation.react(conversation.find(sequence), emoji, true);
  },
  async edit({ sequence, text }) {
    await conversation.edit(conversation.find(sequence), text);
  },
  reply: ({ sequence, text }) => void conversation.thread(sequence).send(text),
  lines: () => conversation.messages.map(lineOf),
  readSequence: () => conversation.readSequence,
  async replies({ sequence }) {
    await conversation.thread(sequence).open();
    return conversation.thread(sequence).messages.map(lineOf);
  },
  async download({ sequence }) {
    const answer = await chat.download(conversation.find(sequence).file.url);
    return Buffer.from(await answer.arrayBuffer()).toString("hex");
  },
};
for await (const line of createInterface({ input: process.stdin })) {
  const order = JSON.parse(line);
  console.log(JSON.stringify((await actions[order.do](order)) ?? null));
}

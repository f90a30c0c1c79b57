// One user of the unmodified JavaScript SDK, driven by a test: a JSON object a line.
//
//   in   {"do": "connect", "addr", "uid", "token"}   {"do": "send", "to", "type", "text"}
//        {"do": "history", "api", "key", "channel", "type", "limit"}
//        {"do": "drop_recvacks", "count"}            {"do": "cut"}
//        and what sdk_application.mjs names: the rest of what the SDK can.
//   out  {"event": "status", "status", "reason"}     {"event": "sendack", "seq", "id", "message_seq", "reason"}
//        {"event": "message", "id", "seq", "from", "channel", "type", "text", "timestamp", "red_dot", "dup", …}
//        {"event": "history", "messages": [like message]}
//        {"event": "error", "text"}: what the SDK threw
//        {"event": "pushed", "id", "type", "data"}: an event of a stream, from version 1.3 on
//        Status 4 is a kick. What the SDK logs goes to stderr.
import WebSocket from "ws";
import { obey, tell } from "./driver_lines.mjs";

const RECVACK = 6;
let recvacksToDrop = 0;

// The network between SDK and server: it can lose acknowledgements and connections.
class Socket extends WebSocket {
  send(data) {
    if (data[0] >> 4 === RECVACK && recvacksToDrop > 0) {
      recvacksToDrop -= 1;
      return;
    }
    super.send(data);
  }
}
globalThis.WebSocket = Socket;

const { model, sdk } = await import("./sdk_versions.mjs");
const { applicationOf, fieldsOf, historyFrom } = await import("./sdk_application.mjs");
const { Channel, MessageText, PullMode, SyncOptions } = model;

sdk.connectManager.addConnectStatusListener((status, reason) => {
  tell({ event: "status", status, reason });
});
sdk.chatManager.addMessageStatusListener((ack) => {
  tell({
    event: "sendack",
    seq: ack.clientSeq,
    id: ack.messageID.toString(),
    message_seq: ack.messageSeq,
    reason: ack.reasonCode,
  });
});
sdk.chatManager.addMessageListener((message) => {
  if (message.messageID === undefined) return; // our own, before it is sent
  tell({ event: "message", ...fieldsOf(message) });
});
sdk.eventManager?.addEventListener(({ id, type, dataJson }) => {
  tell({ event: "pushed", id, type, data: dataJson });
});

await obey({
  connect({ addr, uid, token }) {
    Object.assign(sdk.config, { addr, uid, token });
    sdk.connectManager.connect();
  },
  send({ to, type, text }) {
    sdk.chatManager.send(new MessageText(text), new Channel(to, type));
  },
  async history({ api, key, channel, type, limit }) {
    sdk.config.provider.syncMessagesCallback = historyFrom([api], key);
    const options = Object.assign(new SyncOptions(), { limit, pullMode: PullMode.Down });
    const messages = await sdk.chatManager.syncMessages(new Channel(channel, type), options);
    tell({ event: "history", messages: messages.map(fieldsOf) });
  },
  drop_recvacks({ count }) {
    recvacksToDrop = count;
  },
  cut() {
    sdk.connectManager.ws.ws.terminate();
  },
  ...applicationOf(tell),
});

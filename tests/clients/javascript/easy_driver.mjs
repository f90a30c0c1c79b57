// One user of the unmodified Easy SDK for JavaScript (JSON-RPC), driven as by sdk_driver.mjs: the
// same lines for "connect" and "send", "status", "sendack", "message", "pushed" and "error".
import { WKIM, WKIMEvent } from "easyjssdk";
import WebSocket from "ws";
import { obey, tell } from "./driver_lines.mjs";

const DISCONNECTED = 0;
const CONNECTED = 1;
const REFUSED = 3;
const KICKED = 4;

globalThis.WebSocket = WebSocket; // Node has its own from version 22 on.
let user;

function listen() {
  user.on(WKIMEvent.Connect, ({ reasonCode }) => {
    tell({ event: "status", status: CONNECTED, reason: reasonCode });
  });
  user.on(WKIMEvent.Disconnect, ({ reasonCode }) => {
    const status = reasonCode === undefined ? DISCONNECTED : KICKED;
    tell({ event: "status", status, reason: reasonCode });
  });
  user.on(WKIMEvent.CustomEvent, ({ id, type, data }) => tell({ event: "pushed", id, type, data }));
  user.on(WKIMEvent.Message, (message) => {
    tell({
      event: "message",
      id: message.messageId,
      seq: message.messageSeq,
      number: message.clientMsgNo,
      from: message.fromUid,
      channel: message.channelId,
      type: message.channelType,
      text: message.payload.content,
      timestamp: message.timestamp,
      red_dot: message.header.redDot,
    });
  });
}

await obey({
  connect({ addr, uid, token }) {
    user = WKIM.init(addr, { uid, token });
    listen();
    user.connect().catch(({ code }) => tell({ event: "status", status: REFUSED, reason: code }));
  },
  send({ to, type, text }) {
    const told = ({ messageId, messageSeq, reasonCode }) =>
      tell({ event: "sendack", id: messageId, message_seq: messageSeq, reason: reasonCode });
    const refused = ({ code }) => tell({ event: "sendack", reason: code });
    user.send(to, type, { type: 1, content: text }).then(told, refused);
  },
});

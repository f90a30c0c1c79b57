// One user of the unmodified SDK 1.4 with `installMessageEditing`: a JSON object a line.
//
//   in   {"do": "install", "api", "key"}   {"do": "connect", "addr", "uid", "token"}
//        {"do": "open", "channel", "type"}   {"do": "edit", "seq", "text"}   {"do": "disconnect"}
//   out  {"event": "status", "status"}   {"event": "edited", "version"}   {"event": "error", "text"}
//        {"event": "screen", "texts"}: the open channel, whenever the SDK reports a change
//        {"event": "pulled"}: the SDK has read the feed from a cursor
import WebSocket from "ws";
import { obey, tell } from "./driver_lines.mjs";

globalThis.WebSocket = WebSocket;
const model = await import("wukongimjssdk-1.4");
const sdk = model.WKSDK.shared();
const screen = new Map();

sdk.connectManager.addConnectStatusListener((status) => tell({ event: "status", status }));
sdk.messageUpdateManager.addListener((messages) => {
  for (const message of messages) screen.set(message.messageSeq, message);
  tell({ event: "screen", texts: [...screen.values()].map((one) => one.content.text ?? null) });
});

function backendAt(api, key) {
  return async (path, body) => {
    const { uid } = sdk.config;
    const answer = await fetch(api + path, {
      method: "POST",
      headers: { token: key },
      body: JSON.stringify({ ...body, uid, login_uid: uid }),
    });
    if (body.update_cursor) tell({ event: "pulled" });
    const contentEpoch = answer.headers.get("x-wk-content-epoch") ?? undefined;
    return { status: answer.status, body: await answer.json(), contentEpoch };
  };
}

await obey({
  install({ api, key }) {
    const onError = (error) => tell({ event: "error", text: `${error.code}: ${error.message}` });
    model.installMessageEditing(sdk, { transport: backendAt(api, key), onError });
  },
  connect({ addr, uid, token }) {
    Object.assign(sdk.config, { addr, uid, token });
    sdk.connect();
  },
  async open({ channel, type }) {
    const opened = new model.Channel(channel, type);
    await sdk.conversationManager.sync();
    sdk.conversationManager.openConversation = sdk.conversationManager.findConversation(opened);
    await sdk.chatManager.syncMessages(opened, new model.SyncOptions());
  },
  async edit({ seq, text }) {
    const edited = await sdk.chatManager.updateMessage(screen.get(seq), new model.MessageText(text));
    tell({ event: "edited", version: edited.contentVersion });
  },
  disconnect() {
    sdk.disconnect();
    tell({ event: "offline" });
  },
});

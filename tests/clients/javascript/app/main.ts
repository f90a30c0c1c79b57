// An app in strict TypeScript. The expected errors show that the client's types are not `any`.
import { Chat, type Conversation, type Member, type Message } from "zmqim";
import { Notifications } from "zmqim/notifications";
import { indexedDbStore, offlineCopy } from "zmqim/offline";
import { pageLifecycle, pickedFile } from "zmqim/phone";
import type { installProviders } from "zmqim/wukong";

const given = new URLSearchParams(location.hash.slice(1));
const store = indexedDbStore();
const chat = new Chat({
  address: given.get("address") ?? "",
  token: async () => given.get("token") ?? "",
  uid: "维特",
  storage: sessionStorage,
  offline: offlineCopy(store),
  lifecycle: pageLifecycle(),
  WebSocket,
});

const notifications = new Notifications(chat, { open: (conversation) => conversation.open() });

chat.ready.then(async () => {
  const group: Conversation = await chat.createGroup({ name: "Team" });
  await group.open();
  const message: Message = group.send("hello", { mention: "all" });
  group.sendFile(new File(["from another origin"], "note.txt"));
  chat.on("sent", async ({ message: { file } }) => {
    if (!file) return;
    const content: string = await (await chat.download(file.url)).text();
    const roles = group.members.map((one: Member) => one.role);
    const facts = [group.title, roles, message.text, message.state, notifications.state, content];
    while (!(await store.getAllKeys()).some((key) => key.endsWith(group.id))) {
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
    document.body.textContent = facts.join(" ");
  });
});

export function mistakes(install: typeof installProviders) {
  chat.person("bob").sendFile(pickedFile({ uri: "file:///a.jpg", fileName: null }));
  // @ts-expect-error
  offlineCopy(localStorage as Pick<Storage, "getItem" | "setItem">);
  // @ts-expect-error
  chat.person("bob").sendFile("a path");
  // @ts-expect-error
  chat.person("bob").configure({ notify: "sometimes" });
  // @ts-expect-error
  chat.conversations[0]?.messages[0]?.text.toFixed();
  // @ts-expect-error
  chat.on("message", ({ message }) => message.sequence.length);
  // @ts-expect-error
  chat.profile("bob").nickname;
  // @ts-expect-error
  install({}, { address: "/", token: () => "" });
}

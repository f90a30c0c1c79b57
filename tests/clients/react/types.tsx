// The expected errors show that the types of the hooks are not `any`.
import { ChatProvider, useChat, useChatValue, useConversation, useConversations } from "zmqim/react";

export function Mistakes() {
  const talk = useConversation(useConversations()[0])!;
  // @ts-expect-error
  talk.messages[0].quoted?.text.toFixed();
  // @ts-expect-error
  talk.live.retry(talk.messages[0]);
  const { stream, live } = talk.messages[0];
  if (stream?.lanes.status?.status === "open") talk.live.stop(live);
  // @ts-expect-error
  stream?.lanes.sources?.status.toFixed();
  // @ts-expect-error
  talk.unread = 0;
  // @ts-expect-error
  useChat().live.close();
  // @ts-expect-error
  useChatValue((chat) => chat.nameOf("bob"), "").toFixed();
  // @ts-expect-error
  return <ChatProvider address="/" />;
}

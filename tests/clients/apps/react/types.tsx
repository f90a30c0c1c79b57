// The expected errors show that the package's types are not `any`.
import { useRef } from "react";
import { Chat } from "zmqim";
import type { ChatElement } from "zmqim/components";
import "zmqim/components/badge";
import "zmqim/components/conversation";
import { threads } from "zmqim/threads";

const chat = new Chat({ address: "/", token: () => "", threads });
document.querySelector("zmqim-chat")?.open(chat.person("bob"));
// @ts-expect-error
document.querySelector("zmqim-badge")?.chat?.unread.length;

export function Mistakes() {
  const element = useRef<ChatElement>(null);
  return (
    <>
      <zmqim-chat ref={element} chat={chat} lang="zh" renderers={{ 100: (message) => new Text(message.sender) }} />
      {/* @ts-expect-error */}
      <zmqim-chat token="a string" />
      {/* @ts-expect-error */}
      <zmqim-chat onzmqim-unread={({ detail }) => detail.href} />
    </>
  );
}

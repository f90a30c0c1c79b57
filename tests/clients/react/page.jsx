// The components that the server renders and the browser hydrates.
import { memo, StrictMode, Suspense } from "react";
import { ChatProvider, useChat, useChatValue, useConversation, useConversations } from "zmqim/react";

/** The newest results of the hooks, and how often each component was drawn. */
export const seen = { draws: {}, users: [] };
const count = (name) => (seen.draws[name] = (seen.draws[name] ?? 0) + 1);

export function Page({ login, talks = {}, markRead = false, Late = Status }) {
  return (
    <StrictMode>
      <ChatProvider {...login}>
        <List wanted={login.uid} />
        <Suspense>
          <Late />
        </Suspense>
        {Object.entries(talks).map(([name, channel]) => (
          <Talk key={name} name={name} channel={channel} markRead={markRead} />
        ))}
      </ChatProvider>
    </StrictMode>
  );
}

export function Status() {
  count("status");
  const { state } = useChatValue((chat) => ({ state: chat.state }), { state: "no chat" });
  return <output>{state}</output>;
}

function List({ wanted }) {
  seen.chat = useChat();
  seen.list = useConversations();
  seen.users.push([wanted, seen.chat.uid]);
  return <nav>{seen.list.map((line) => line.id).join()}</nav>;
}

function Talk({ name, channel, markRead }) {
  const talk = (seen[name] = useConversation(channel, { markRead }));
  return <ul id={name}>{talk?.messages.map((one) => <Bubble key={one.key} message={one} />)}</ul>;
}

const Bubble = memo(({ message }) => {
  count(message.text);
  return <li>{message.text}</li>;
});

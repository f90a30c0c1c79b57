import { useState } from "react";
import { createRoot } from "react-dom/client";
import type { Channel, Message } from "zmqim";
import { indexedDbStore, offlineCopy } from "zmqim/offline";
import { ChatProvider, useChat, useConversation, useConversations } from "zmqim/react";
import { type MessageSnapshot, useFileAddress } from "zmqim/react";

const login = new URLSearchParams(location.search); // Your own login comes here.
const uid = login.get("name")?.toLowerCase() ?? "nobody";
const offline = offlineCopy(indexedDbStore(`chat ${uid}`), { keepUnsent: true });

async function token() {
  const answer = await fetch("/token", { method: "POST", body: login });
  if (!answer.ok) throw new Error("no token");
  return answer.text();
}

function App() {
  const { state, problem } = useChat();
  const [channel, setChannel] = useState<Channel>();
  return (
    <main>
      <nav>
        <output>{problem?.message ?? state}</output>
        <form action={(form) => setChannel({ type: 1, id: String(form.get("uid")) })}>
          <input name="uid" placeholder="Chat with" required />
        </form>
        {useConversations().map((line) => (
          <button key={line.key} onClick={() => setChannel(line)}>
            {line.title} {line.unread > 0 && <b>{line.unread}</b>} <small>{line.last?.text}</small>
          </button>
        ))}
      </nav>
      {channel && <Talk key={`${channel.type} ${channel.id}`} channel={channel} />}
    </main>
  );
}

function Talk({ channel }: { channel: Channel }) {
  const talk = useConversation(channel, { markRead: true });
  const [replyTo, setReplyTo] = useState<Message>();
  if (!talk || talk.problem) return <output>{talk?.problem?.message}</output>;
  const send = (form: FormData) => {
    const [text, file] = [form.get("text") as string, form.get("file") as File];
    if (file.size) talk.live.sendFile(file, { replyTo });
    if (text) talk.live.send(text, { replyTo });
    setReplyTo(undefined);
  };
  return (
    <section>
      <div role="log">
        {talk.hasOlder && <button onClick={() => talk.live.loadOlder()}>Older messages</button>}
        {talk.messages.map((one) => (
          <Bubble key={one.key} message={one} onReply={() => setReplyTo(one.live)} />
        ))}
      </div>
      <form action={send}>
        <input name="text" placeholder={replyTo ? "Your reply" : "Message"} autoComplete="off" />
        <input name="file" type="file" accept="image/*" aria-label="Picture" />
        <button>Send</button>
      </form>
    </section>
  );
}

function Bubble({ message, onReply }: { message: MessageSnapshot; onReply: () => void }) {
  const picture = useFileAddress(message.file?.url, { thumbnail: true });
  const { isFromCopy } = useChat(); // A new key loads the picture again when the server is back.
  const text = message.file?.caption ?? message.text;
  return (
    <article className={message.state}>
      <small>{message.senderName}</small>
      {message.quoted && <q>{message.quoted.text || message.quoted.file?.name}</q>}
      {picture && <img key={`${isFromCopy}`} src={picture} alt={message.file?.name} />}
      <p>{message.isDeleted ? "Recalled" : (message.problem?.message ?? text)}</p>
      <button onClick={onReply}>Reply</button>
    </article>
  );
}

createRoot(document.getElementById("app")!).render(
  <ChatProvider address="/" uid={uid} token={token} offline={offline}>
    <App />
  </ChatProvider>,
);

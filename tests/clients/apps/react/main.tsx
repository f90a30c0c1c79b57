import { StrictMode, useState } from "react";
import { createRoot } from "react-dom/client";
import "zmqim/components/react";

const given = new URLSearchParams(location.search);

function App() {
  const [unread, setUnread] = useState(0);
  const [isShown, setShown] = useState(false);
  // Each rendering makes a new function, which must not cause a new connection.
  const token = () => fetch(`/token${location.search}`).then((answer) => answer.text());
  return (
    <>
      <output>{unread} unread</output>
      <button id="toggle" onClick={() => setShown(!isShown)}>Chat</button>
      <zmqim-badge address="ADDRESS" token={token} onzmqim-unread={({ detail }) => setUnread(detail.count)} />
      {isShown && <zmqim-conversation address="ADDRESS" token={token} channel={given.get("with") ?? ""} type={1} />}
    </>
  );
}

createRoot(document.getElementById("app")!).render(<StrictMode><App /></StrictMode>);

// A video with its chat. Without a name, the page watches as a guest.

import { drawnStream } from "./drawn_stream.js";

const query = new URLSearchParams(location.search);
const name = query.get("name");

if (name) {
  document.querySelector("zmqim-conversation").token = async () => {
    const answer = await fetch("/token", { method: "POST", body: new URLSearchParams({ name }) });
    if (!answer.ok) throw new Error(`/token answers ${answer.status}`);
    return answer.text();
  };
}

const video = document.querySelector("video");
if (query.has("video")) video.src = query.get("video");
else video.srcObject = drawnStream();

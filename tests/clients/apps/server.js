// Renders the elements on a server, as Next.js does. Node.js has no document.
import { createElement } from "react";
import { renderToString } from "react-dom/server";

const entries = ["", "/badge", "/conversation", "/react"];
await Promise.all(entries.map((one) => import(`zmqim/components${one}`)));
console.log(renderToString(createElement("zmqim-chat", { address: "/", token: () => "secret" })));

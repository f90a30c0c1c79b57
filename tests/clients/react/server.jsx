// Prints the page as a server renders it. The rendering must start no chat.
import assert from "node:assert/strict";
import { renderToString } from "react-dom/server";
import { stable } from "../node_modules/zmqim/dist/react/snapshots.js";
import { Page, Status } from "./page.jsx";

// Other users write payloads, and can give `key` any value.
const payload = { empty: { key: "" }, zero: { key: 0 }, twins: [{ key: "a", n: 1 }, { key: "a", n: 2 }] };
assert.equal(stable(payload, structuredClone(payload)), payload);

const login = { address: "/", token: () => process.exit(3) };
assert.throws(() => renderToString(<Status />), /need a <ChatProvider>/);
const html = renderToString(<Page login={login} talks={{ one: { type: 1, id: "react-ben" } }} />);
console.log(`<!doctype html><link rel="icon" href="data:,"><div id="app">${html}</div>`);
console.log('<script src="browser.js"></script>');

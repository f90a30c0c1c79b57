// Prints the page as a server renders it. The rendering must start no chat.
import assert from "node:assert/strict";
import { renderToString } from "react-dom/server";
import { Page, Status } from "./page.jsx";

const login = { address: "/", token: () => process.exit(3) };
assert.throws(() => renderToString(<Status />), /need a <ChatProvider>/);
const html = renderToString(<Page login={login} talks={{ one: { type: 1, id: "react-ben" } }} />);
console.log(`<!doctype html><link rel="icon" href="data:,"><div id="app">${html}</div>`);
console.log('<script src="browser.js"></script>');

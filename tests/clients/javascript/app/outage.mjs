// node outage.mjs USER_AGENT: Firefox delays a socket after each failed one, so there an outage must
// cost few sockets. Other browsers try the socket more often, and come back sooner.
import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import WebSocket from "ws";

const userAgent = process.argv[2];
Object.defineProperty(globalThis, "navigator", { value: { userAgent }, configurable: true });
const [socketsMax, attemptsMax] = userAgent.includes("Firefox") ? [6, 32] : [26, 3];
// The client reads the user agent when it loads.
const { eventually, newNetwork, noNetwork, online } = await import("./users.mjs");

const network = newNetwork();
let [sockets, isSocketUp] = [0, true];
class Socket extends WebSocket {
  constructor(url) {
    sockets += 1;
    if (!isSocketUp) noNetwork();
    super(url);
    network.sockets.push(this);
  }
}
const chat = await online("outage", { network, sleeps: true, WebSocket: Socket });

/** Cut HTTP and the socket, and let so many attempts fail without their pauses. */
async function outage(attempts) {
  isSocketUp = false;
  network.set(false);
  await eventually(() => assert.equal(chat.state, "lost"));
  sockets = 0;
  await retry(attempts);
}

async function retry(attempts) {
  for (let count = 0; count < attempts; count++) await setImmediate(chat.link.wake());
}

await outage(70);
assert.ok(sockets <= socketsMax, `${sockets} sockets`);
isSocketUp = true;
network.set(true);
chat.link.wake();
await eventually(() => assert.equal(chat.state, "online"));

// The socket alone also brings the client back.
await outage(10);
isSocketUp = true;
await retry(attemptsMax);
await eventually(() => assert.equal(chat.state, "online"));
chat.close();

// Asks every few seconds who is online, while the tab is visible and connected.

import { onlineIn, PERSON } from "../server.js";
import { nullIfRefused } from "./changes.js";

const POLL_MS = 5_000;
/** Maximum number of people to ask about. Older conversations get no dot. */
const PEOPLE_MAX = 200;

/** Keep `isOnline` of the conversations up to date, and call `draw` after each answer. */
export function watchPresence(connection, conversations, draw) {
  let isAsking = false;
  async function ask() {
    const people = conversations.listed(null).filter(({ type }) => type === PERSON);
    if (isAsking || document.hidden || !people.length) return;
    isAsking = true;
    const isConnected = connection.state === "online";
    const online = isConnected ? await onlineIn(people.slice(0, PEOPLE_MAX)).catch(nullIfRefused) : null;
    isAsking = false;
    for (const one of people) one.isOnline = online?.has(one.id) ?? false;
    draw();
  }
  setInterval(ask, POLL_MS);
  document.addEventListener("visibilitychange", ask);
  connection.addEventListener("state", ask);
  ask();
}

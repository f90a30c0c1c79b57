// The progress of a user's purge.

import { call } from "../calls.js";
import { element } from "../elements.js";
import { say } from "./texts.js";
import { number, time } from "./tools.js";

const LOOK_MS = 1_000;

/** Return the progress, or null if the gateway cannot tell it. */
export const progressOf = (uid) => call(`/user/purge?${new URLSearchParams({ uid })}`).catch(() => null);

/** Return a card that follows a purge while the card is in the page. It calls `then` at the end. */
export function purgeCard(uid, first, then) {
  const card = element("section", { class: "card stack purge", role: "status" });
  function show(purge) {
    const counts = { groups: number(purge.groups), channels: number(purge.channels) };
    const isDone = purge.step === "done";
    card.replaceChildren(
      element("h2", {}, say(`purge_${purge.step}`, { time: time(purge.ended_ms) })),
      element("p", {}, say("purgeCounts", counts)),
      ...(isDone ? [] : [element("progress"), element("p", { class: "muted" }, say(purge.problem ? "purgePaused" : "purgeGoesOn", purge))]),
    );
  }
  async function look() {
    if (!card.isConnected) return;
    const purge = await progressOf(uid);
    if (["done", "none"].includes(purge?.step)) return card.isConnected && then();
    if (purge) show(purge);
    setTimeout(look, LOOK_MS);
  }
  show(first);
  if (first.step !== "done") setTimeout(look, LOOK_MS);
  return card;
}

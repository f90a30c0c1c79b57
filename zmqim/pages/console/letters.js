// Dead letters: events that an application did not accept from its webhook.

import { call } from "../calls.js";
import { element, toast } from "../elements.js";
import { say } from "./texts.js";
import { action, attempt, cutOf, fill, number, silentOf, table, time } from "./tools.js";

export function showLetters(place) {
  const about = element("p", { class: "muted" }, say("aboutLetters"));
  const rows = element("div");
  place.append(about, rows);
  const look = () => fill(rows, read);
  async function read() {
    const found = await call("/cluster/dead_letters", {});
    return [
      ...cutOf(found.letters, found.total),
      table(
        ["time", "webhook", "event", "why", "size", ""],
        found.letters.map((one) => [
          time(one.at_ms),
          `${one.webhook} (${one.gateway})`,
          one.event,
          element("span", { class: "text" }, one.why),
          `${number(one.bytes)} B`,
          element("div", { class: "row" }, replayButton(one, look), dropButton(one, look)),
        ]),
      ),
      ...silentOf(found),
    ];
  }
  look();
}

const placeOf = ({ gateway, webhook, name }) => ({ gateway, webhook, name });

const replayButton = (letter, then) =>
  action(
    "replay",
    element("p", {}, say("aboutReplay", letter)),
    async () => {
      const answer = await attempt("/cluster/dead_letters/replay", placeOf(letter));
      if (answer) toast(answer.done ? say("isReplayed") : answer.why, answer.done ? "" : "bad");
      then();
    },
    { isDangerous: false },
  );

const dropButton = (letter, then) =>
  action("drop", element("p", {}, say("aboutDrop")), async () => {
    await attempt("/cluster/dead_letters/drop", placeOf(letter));
    then();
  });

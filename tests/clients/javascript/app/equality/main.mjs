// node equality/main.mjs CALL...: plays the stories, which must have a scene for each of the calls.
// The variable STORIES can name some stories, as in "roles me-roles".
import assert from "node:assert/strict";
import { chatOf } from "../users.mjs";
import { withClock } from "./clock.mjs";
import { play, played } from "./stage.mjs";
import { ALONE, ONCE, TWICE } from "./stories.mjs";
import { soon } from "./watcher.mjs";

const SIDE_BY_SIDE = 10;
const calls = process.argv.slice(2);
const chosen = process.env.STORIES?.split(" ");

async function playAll(queue) {
  for (const [name, story, options = { states: ["open", "closed"] }] of queue) {
    if (chosen && !chosen.includes(name)) continue;
    await withClock(() => play(name, story, options)).catch((error) => {
      console.error(`${name}: ${error.message}\n`);
      process.exitCode = 1;
    });
  }
}

// A new cluster tracks only after a moment.
await withClock(() =>
  soon(async () => {
    const chat = chatOf("first");
    const { data } = await new Promise((resolve) => chat.on("event", resolve));
    chat.close();
    assert.ok(data.track);
  }),
);
const twice = Object.entries(TWICE).flatMap(([name, story]) => [
  [name, story, { states: ["closed"] }],
  [`me-${name}`, story, { states: ["open"], ownCalls: calls }],
]);
const queue = [...Object.entries(ONCE), ...twice].values();
await Promise.all(Array.from({ length: SIDE_BY_SIDE }, () => playAll(queue)));
await playAll(Object.entries(ALONE));
if (!chosen && !process.exitCode) assert.deepEqual(calls.filter((one) => !played.has(one)), []);
process.exit();

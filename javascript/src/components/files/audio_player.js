// The small player of voice notes and other audio. It loads with the first one of a page.

import { element, icon } from "../../elements.js";
import { addStyle } from "../styles/sheets.js";
import { lengthText } from "../texts/formats.js";

/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

const SPEEDS = [1, 1.5, 2];
const STYLE = `
.player { --_ink: var(--_accent); --_on-ink: var(--_on-accent); display: flex; align-items: center; gap: 8px; padding: 6px 6px 0; }
.own .player { --_ink: var(--_on-own); --_on-ink: var(--_own); }
.player button { flex: none; padding: 0; border: 0; }
.player .play { display: grid; place-items: center; width: 40px; height: 40px; border-radius: 50%; background: var(--_ink); color: var(--_on-ink); }
.player .play svg { width: 22px; height: 22px; fill: currentcolor; stroke-width: 3; }
.player-track { display: grid; flex: 1; grid-template-columns: minmax(0, 1fr); min-width: 0; font-size: calc(0.75 * var(--_size)); font-variant-numeric: tabular-nums; }
.player .player-track input[type="range"] {
  appearance: none; height: 24px; min-height: 0; margin: 0; padding: 0; border: 0; cursor: pointer;
  background: linear-gradient(90deg, var(--_ink) var(--_played), color-mix(in srgb, currentcolor 28%, transparent) var(--_played)) center / 100% 4px no-repeat;
}
.player ::-webkit-slider-thumb { appearance: none; width: 14px; height: 14px; border-radius: 50%; background: var(--_ink); }
.player ::-moz-range-thumb { width: 14px; height: 14px; border: 0; border-radius: 50%; background: var(--_ink); }
.player .speed { min-width: 40px; height: 28px; border-radius: 14px; background: light-dark(#0000001a, #ffffff1f); font-size: calc(0.8125 * var(--_size)); font-weight: 600; }
.player a { display: grid; place-items: center; flex: none; width: 28px; height: 40px; }
.bubble .attachment:has(.player a) + .when { margin-top: -10px; }
.player a svg { width: 18px; height: 18px; }
@media (forced-colors: active) { .player .player-track input[type="range"] { appearance: auto; } }
`;

/**
 * Put the controls of `media` before it. `link` downloads the file, and shows its name.
 * @param {Context} ui
 * @param {Message} message
 * @param {HTMLMediaElement} media
 * @param {HTMLElement} link
 */
export function addPlayer(ui, message, media, link) {
  const { name = "", seconds = 0 } = message.file ?? {};
  const play = element("button", { class: "play", onclick: toggle });
  const position = element("input", {
    type: "range",
    step: "any",
    value: 0,
    "aria-label": ui.say("position"),
  });
  const time = element("span", { "aria-hidden": "true" });
  const speed = element("button", { class: "speed", onclick: changeSpeed });
  const track = element("span", { class: "player-track" }, position, time);
  const label = name || ui.say("voiceNote");
  // Time runs from left to right in each language.
  const player = element(
    "div",
    { class: "player", dir: "ltr", role: "group", "aria-label": label },
    play,
    track,
    speed,
  );
  /** A recording in WebM does not know its length until it has played. */
  const lengthOf = () => (Number.isFinite(media.duration) ? media.duration : seconds);

  function toggle() {
    // The element's own listener shows a file that does not load.
    if (media.paused) media.play().catch(() => {});
    else media.pause();
  }

  function changeSpeed() {
    const next = SPEEDS[(SPEEDS.indexOf(media.playbackRate) + 1) % SPEEDS.length];
    media.playbackRate = media.defaultPlaybackRate = next;
  }

  function drawButtons() {
    const action = media.paused ? "play" : "pause";
    play.replaceChildren(icon(action));
    play.setAttribute("aria-label", ui.say(action));
    speed.textContent = `${media.playbackRate.toLocaleString(ui.locale)}×`;
    speed.setAttribute("aria-label", ui.say("speed", { speed: speed.textContent }));
  }

  function drawTime() {
    const length = lengthOf();
    const at = media.ended ? 0 : media.currentTime;
    position.max = String(length);
    position.value = String(at);
    position.style.setProperty("--_played", `${length && (100 * at) / length}%`);
    time.textContent = (at ? [at, length] : [length]).map(lengthText).join(" / ");
    // A screen reader would say each second of a slider that has the focus.
    if (media.paused || !position.matches(":focus"))
      position.setAttribute("aria-valuetext", time.textContent);
  }

  position.addEventListener("input", () => (media.currentTime = position.valueAsNumber));
  for (const type of ["play", "pause", "ratechange", "emptied"])
    media.addEventListener(type, drawButtons);
  for (const type of ["timeupdate", "durationchange", "seeking", "ended"])
    media.addEventListener(type, drawTime);
  link.querySelector(".media-length")?.remove();
  // The name of a recording tells nothing.
  if (!name || message.payload.recorded === true || name.startsWith(`${ui.say("voiceNote")}.`)) {
    link.className = "";
    link.setAttribute("aria-label", ui.say("download"));
    link.replaceChildren(icon("download"));
    player.append(link);
  }
  addStyle(ui.root, STYLE);
  media.before(player);
  drawButtons();
  drawTime();
}

// Plays two short notes when a hidden tab gets a message that counts as unread.

/** @import { Context } from "../context.js" */

const PAUSE_MS = 3_000;
const HERTZ = [660, 880];
const NOTE_SECONDS = 0.12;

/** @type {AudioContext | undefined} */
let audio;
let playedAt = -Infinity;

/** A browser lets a page make sounds only after a click or a key. */
function allowAudio() {
  audio ??= new AudioContext();
  if (audio.state !== "running") audio.resume().catch(() => {});
}

function play() {
  if (audio?.state !== "running" || performance.now() - playedAt < PAUSE_MS) return;
  playedAt = performance.now();
  for (const [index, frequency] of HERTZ.entries()) {
    const start = audio.currentTime + index * NOTE_SECONDS;
    const end = start + 2 * NOTE_SECONDS;
    const note = new OscillatorNode(audio, { frequency });
    const volume = new GainNode(audio);
    volume.gain.setValueAtTime(0.15, start).exponentialRampToValueAtTime(0.001, end);
    note.connect(volume).connect(audio.destination);
    note.start(start);
    note.stop(end);
  }
}

/**
 * Return the function that looks for new messages.
 * @param {Context} ui
 */
export function followSound(ui) {
  // What is unread at the start is no news.
  let known = Infinity;
  for (const name of ["click", "keydown"]) {
    const options = { capture: true, signal: ui.signal };
    addEventListener(name, () => ui.host.sound && allowAudio(), options);
  }
  if (ui.host.sound && navigator.userActivation?.hasBeenActive) allowAudio();
  return () => {
    if (ui.host.sound && document.hidden && ui.unread > known) play();
    known = ui.isReady && !ui.chat.isFromCopy ? ui.unread : Infinity;
  };
}

// Records a voice note. During a recording, a bar with the time stands in place of the text field.

import { pausePlayers } from "../files/players.js";
import { lengthText } from "../texts/formats.js";

/** @import { Context } from "../context.js" */
/** @import { Place } from "./drafts.js" */

/** @typedef {{recorder: MediaRecorder, file: Promise<File>, seconds: number}} Note */

/** At this length the microphone goes off, and the note waits for Send or Delete. */
const SECONDS_MAX = 600;
const TICK_MS = 250;
const BITS_PER_SECOND = 96_000;
/** @type {Record<string, string>} The endings by type. AAC comes first, because every phone plays it. */
const ENDINGS = { "audio/mp4;codecs=mp4a.40.2": "m4a", "audio/webm": "webm", "audio/mp4": "m4a" };

export class Recorder {
  #ui;
  #changed;
  /** @type {Map<Place | null, Note>} Each conversation and thread keeps its unsent note. */
  #notes = new Map();
  /** @type {Place | null} */
  #conversation = null;
  #isAsking = false;

  /**
   * `changed()` is called when a note has begun or has gone.
   * @param {Context} ui
   * @param {() => void} changed
   */
  constructor(ui, changed) {
    this.#ui = ui;
    this.#changed = changed;
    this.#ui.part("drop-note").addEventListener("click", () => {
      this.take();
      this.#ui.part("record").focus();
    });
    ui.listen(window, "beforeunload", (event) => this.#notes.size && event.preventDefault());
    ui.atEnd(() => this.open(null));
  }

  /**
   * Send the note as the answer that the draft names. Call `sent` unless the note is empty.
   * @param {Place} place
   * @param {import("./drafts.js").Drafts} drafts
   * @param {() => unknown} sent
   */
  async send(place, drafts, sent) {
    const replyTo = drafts.answered(place);
    drafts.setAnswered(place);
    const file = await this.take();
    if (!file?.size) return this.#ui.toast(this.#ui.say("emptyNote"), "bad");
    place.sendFile(file, { replyTo, fields: { recorded: true } });
    sent();
  }

  get hasNote() {
    return this.#notes.has(this.#conversation);
  }

  /**
   * Show the note of a conversation, or of none. The microphone never stays on out of sight.
   * @param {Place | null} conversation
   */
  open(conversation) {
    if (conversation !== this.#conversation) this.stop();
    this.#conversation = conversation;
    this.#draw();
  }

  /** Switch the microphone off. The note stays. */
  stop() {
    const recorder = this.#notes.get(this.#conversation)?.recorder;
    if (recorder?.state === "recording") recorder.stop();
  }

  /** End the note, and return its file. */
  take() {
    const file = this.#notes.get(this.#conversation)?.file;
    this.stop();
    this.#notes.delete(this.#conversation);
    this.#changed();
    return file;
  }

  async start() {
    if (this.#isAsking) return;
    const conversation = this.#conversation;
    let microphone = null;
    this.#isAsking = true;
    try {
      microphone = await navigator.mediaDevices.getUserMedia({ audio: true });
      if (conversation === this.#conversation)
        this.#notes.set(conversation, this.#record(microphone));
    } catch (error) {
      this.#ui.toast(
        this.#ui.say(
          !isSecureContext
            ? "microphoneNeedsHttps"
            : Object(error).name === "NotAllowedError"
              ? "microphoneDenied"
              : "noMicrophone",
        ),
        "bad",
      );
    }
    this.#isAsking = false;
    if (!this.#notes.has(conversation)) return release(microphone);
    this.#draw();
    this.#changed();
    this.#ui.part("send").focus();
  }

  /**
   * @param {MediaStream} microphone
   * @returns {Note}
   */
  #record(microphone) {
    const type =
      Object.keys(ENDINGS).find((one) => MediaRecorder.isTypeSupported(one)) ?? "audio/mp4";
    const recorder = new MediaRecorder(microphone, {
      mimeType: type,
      audioBitsPerSecond: BITS_PER_SECOND,
    });
    /** @type {Blob[]} */
    const pieces = [];
    recorder.ondataavailable = ({ data }) => pieces.push(data);
    pausePlayers(this.#ui);
    recorder.start();
    const began = performance.now();
    const timer = setInterval(() => {
      note.seconds = (performance.now() - began) / 1000;
      if (note.seconds >= SECONDS_MAX) recorder.stop();
      this.#draw();
    }, TICK_MS);
    // A recorder also stops by itself, for example when its headset is unplugged.
    const file = new Promise((resolve) => (recorder.onstop = resolve)).then(() => {
      clearInterval(timer);
      release(microphone);
      this.#draw();
      return new File(pieces, `${this.#ui.say("voiceNote")}.${ENDINGS[type]}`, { type });
    });
    const note = { recorder, file, seconds: 0 };
    return note;
  }

  #draw() {
    const note = this.#notes.get(this.#conversation);
    if (!note) return;
    const isLive = note.recorder.state === "recording";
    this.#ui.part("note").classList.toggle("live", isLive);
    this.#ui.part("note-state").textContent = this.#ui.say(isLive ? "recording" : "voiceNote");
    this.#ui.part("note-length").textContent = lengthText(note.seconds);
  }
}

/** @param {MediaStream | null} microphone */
function release(microphone) {
  for (const track of microphone?.getTracks() ?? []) track.stop();
}

// @ts-nocheck
// Records a voice note. During a recording, a bar with the time stands in place of the text field.

import { lengthText } from "../texts/formats.js";

/** At this length the microphone goes off, and the note waits for Send or Delete. */
const SECONDS_MAX = 600;
const TICK_MS = 250;
const BITS_PER_SECOND = 96_000;
/** The endings by type. AAC comes first, because every phone plays it. */
const ENDINGS = { "audio/mp4;codecs=mp4a.40.2": "m4a", "audio/webm": "webm", "audio/mp4": "m4a" };

export class Recorder {
  #ui;
  #changed;
  /** Each conversation keeps its unsent note: { recorder, file, seconds }. `file` is a promise. */
  #notes = new Map();
  #conversation = null;
  #isAsking = false;

  /** `changed()` is called when a note has begun or has gone. */
  constructor(ui, changed) {
    this.#ui = ui;
    this.#changed = changed;
    this.#ui.part("record").addEventListener("click", () => this.#start());
    this.#ui.part("drop-note").addEventListener("click", () => {
      this.take();
      this.#ui.part("record").focus();
    });
    ui.listen(window, "beforeunload", (event) => this.#notes.size && event.preventDefault());
    ui.atEnd(() => this.open(null));
  }

  get hasNote() {
    return this.#notes.has(this.#conversation);
  }

  /** Show the note of a conversation, or of none. The microphone never stays on out of sight. */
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
    const { file } = this.#notes.get(this.#conversation);
    this.stop();
    this.#notes.delete(this.#conversation);
    this.#changed();
    return file;
  }

  async #start() {
    if (this.#isAsking) return;
    const conversation = this.#conversation;
    let microphone = null;
    this.#isAsking = true;
    try {
      microphone = await navigator.mediaDevices.getUserMedia({ audio: true });
      if (conversation === this.#conversation)
        this.#notes.set(conversation, this.#record(microphone));
    } catch ({ name }) {
      this.#ui.toast(
        this.#ui.say(
          !isSecureContext
            ? "microphoneNeedsHttps"
            : name === "NotAllowedError"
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

  #record(microphone) {
    const type = Object.keys(ENDINGS).find((one) => MediaRecorder.isTypeSupported(one));
    const recorder = new MediaRecorder(microphone, {
      mimeType: type,
      audioBitsPerSecond: BITS_PER_SECOND,
    });
    const note = { recorder, seconds: 0 };
    const pieces = [];
    recorder.ondataavailable = ({ data }) => pieces.push(data);
    recorder.start();
    const began = performance.now();
    const timer = setInterval(() => {
      note.seconds = (performance.now() - began) / 1000;
      if (note.seconds >= SECONDS_MAX) recorder.stop();
      this.#draw();
    }, TICK_MS);
    // A recorder also stops by itself, for example when its headset is unplugged.
    note.file = new Promise((resolve) => (recorder.onstop = resolve)).then(() => {
      clearInterval(timer);
      release(microphone);
      this.#draw();
      return new File(pieces, `${this.#ui.say("voiceNote")}.${ENDINGS[type]}`, { type });
    });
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

function release(microphone) {
  for (const track of microphone?.getTracks() ?? []) track.stop();
}

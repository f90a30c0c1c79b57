// The field for writing in a live room, or the reason why the viewer cannot write.

import { element, icon } from "../../elements.js";
import { durationText, timeText } from "../dialogs/panel.js";
import { isComposing } from "../writing/keys.js";
import { setText, TEXT_LENGTH_MAX } from "./rows.js";

/** @import { LiveRoom } from "../../client/live/live_room.js" */
/** @import { Context } from "../context.js" */

/** @type {Record<string, string | undefined>} */
const REASONS = {
  guest: "liveGuest",
  muted: "liveMuted",
  read_only: "liveReadOnly",
  denied: "liveDenied",
};

export class LiveComposer {
  #ui;
  /** @type {LiveRoom | null} */
  #room = null;
  #cancelTick = () => {};
  #field;
  #send;
  #reason = element("p", { id: "restriction", class: "restriction muted small", role: "status" });
  #login = element("slot", { name: "login" });
  #rule = element("p", { id: "rule", class: "live-rule muted small" });

  /**
   * @param {Context} ui
   * @param {HTMLElement} heart
   * @param {() => void} onSent
   */
  constructor(ui, heart, onSent) {
    this.#ui = ui;
    this.#field = element("input", {
      id: "text",
      dir: "auto",
      autocomplete: "off",
      enterkeyhint: "send",
      maxlength: TEXT_LENGTH_MAX,
      placeholder: ui.say("writeHere"),
      "aria-label": ui.say("writeHere"),
      "aria-describedby": "rule",
      onkeydown: (event) => event.key === "Enter" && isComposing(event) && event.preventDefault(),
    });
    const send = { id: "send", class: "send", "aria-label": ui.say("send") };
    this.#send = element("button", send, icon("send"));
    const onsubmit = ui.guarded((/** @type {Event} */ event) => {
      event.preventDefault();
      const text = this.#field.value.trim();
      if (!text || !this.#room || this.#room.restriction || this.#mustWait) return;
      this.#room.send(text);
      this.#field.value = "";
      onSent();
    });
    const parts = [this.#reason, this.#login, this.#field, this.#send, heart];
    const form = element("form", { class: "composer", part: "composer", onsubmit }, parts);
    this.node = element("div", { class: "live-foot" }, this.#rule, form);
  }

  /** @param {LiveRoom | null} room */
  show(room) {
    this.#room = room;
    this.#field.value = "";
  }

  get #waitMs() {
    return (this.#room?.waitUntil ?? 0) - Date.now();
  }

  /** In slow mode, a message that is on its way also starts a wait. */
  get #mustWait() {
    const room = this.#room;
    if (!room?.slowSeconds || room.isHost) return false;
    return this.#waitMs > 0 || room.messages.some((one) => one.state === "sending");
  }

  draw() {
    const [ui, room] = [this.#ui, this.#room];
    this.#cancelTick();
    if (!room) return;
    const { restriction, mutedUntil } = room;
    const reason = REASONS[restriction];
    const time = mutedUntil ? timeText(ui, mutedUntil) : "";
    setText(this.#reason, reason ? ui.say(reason, { time }) : "");
    this.#login.hidden = restriction !== "guest";
    this.#field.hidden = this.#send.hidden = Boolean(restriction);
    this.#send.disabled = this.#mustWait;
    setText(this.#rule, restriction ? "" : this.#ruleIn(room));
    if (this.#waitMs > 0) this.#cancelTick = ui.later(ui.redraw, this.#waitMs % 1_000);
  }

  /** @param {LiveRoom} room */
  #ruleIn({ isReadOnly, slowSeconds }) {
    const ui = this.#ui;
    const seconds = Math.ceil(this.#waitMs / 1_000);
    if (isReadOnly) return ui.say("liveReadOnly");
    if (seconds > 0) return ui.say("liveWait", { time: durationText(ui, seconds) });
    return slowSeconds ? ui.say("liveSlow", { time: durationText(ui, slowSeconds) }) : "";
  }
}

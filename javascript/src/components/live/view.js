// The view of <zmqim-conversation watch>. It watches the room that the attribute `channel` names.

import { element, icon } from "../../elements.js";
import { iconButton } from "../drawing.js";
import { loaded } from "../loading.js";
import { addStyle } from "../styles/sheets.js";
import { TEXTS } from "../texts/chat.js";
import { LIVE_TEXTS } from "../texts/live.js";
import { textsFor } from "../texts/lookup.js";
import { Frame } from "../views/frame.js";
import { Announcer } from "./announcer.js";
import { LiveComposer } from "./composer.js";
import { Hearts } from "./hearts.js";
import { LiveList } from "./list.js";
import { hasSettings, showLiveMenu, showRoomSettings } from "./measures.js";
import { contentOf, senderName, setText } from "./rows.js";
import { LIVE_STYLE } from "./style.js";

/** @import { LiveRoom } from "../../client/live/live_room.js" */
/** @import { Context } from "../context.js" */
/** @import { Problem } from "../elements/problems.js" */

/** The eye follows a list better if it moves in steps. Each step also costs a layout. */
const STEP_MS = 200;
/** @type {Record<string, string | undefined>} The text in place of the messages, by the room's state. */
const IDLE_TEXTS = { closed: "liveClosed", banned: "liveBanned", ended: "unavailable" };

/**
 * Fill the element, and return the methods of its view.
 * @param {Context} ui
 */
export function showLiveRoom(ui) {
  const texts = textsFor({ ...TEXTS, ...LIVE_TEXTS }, ui.locale, ui.host.texts);
  Object.assign(ui, { say: texts.say, hasText: texts.has });
  addStyle(ui.root, LIVE_STYLE);
  const view = new LiveView(ui);
  return {
    draw: () => view.drawSoon(),
    takeMove: () => view.drawSoon(),
    showProblem: (/** @type {Problem | null} */ problem) => view.showProblem(problem),
  };
}

class LiveView {
  #ui;
  #frame;
  #id = "";
  /** @type {LiveRoom | null} */
  #room = null;
  #isDue = false;
  #drawnAt = -Infinity;
  #pinned = "";
  #numbers;
  #title = element("h2", { id: "talk-name", class: "truncate", dir: "auto" });
  #viewers = element("span", { id: "viewers", class: "badge", part: "viewers" });
  #pin = element("div", { id: "pinned", class: "pins live-pin", part: "pinned", hidden: true });
  #idle = element("p", { id: "room-state", class: "idle", role: "status" });
  #settings;
  #list;
  #composer;
  #hearts;
  #announcer;

  /** @param {Context} ui */
  constructor(ui) {
    this.#ui = ui;
    this.#numbers = new Intl.NumberFormat(ui.locale);
    this.#settings = iconButton(ui, "room-settings", "more", "liveSettings");
    this.#settings.onclick = () => this.#room && showRoomSettings(ui, this.#room);
    this.#list = new LiveList(ui);
    this.#hearts = new Hearts(ui);
    this.#composer = new LiveComposer(ui, this.#hearts.button, () => this.#list.showNewest());
    this.#announcer = new Announcer(ui);
    const head = element(
      "div",
      { class: "talk-head", part: "header" },
      element("div", { class: "talk-title" }, this.#title),
      this.#viewers,
      this.#settings,
      element("slot", { name: "header" }),
    );
    const parts = [head, this.#pin, this.#idle, this.#list.node, this.#hearts.layer];
    const pane = element("div", { id: "talk", class: "talk live" }, parts, this.#composer.node);
    pane.append(this.#announcer.node);
    this.#frame = new Frame(ui, pane);
    this.#frame.drawIdle(null);
    ui.atEnd(() => this.#room?.close());
  }

  /** @param {Problem | null} problem */
  showProblem(problem) {
    // A guest who waits for a closed room has a socket only now and then.
    if (problem?.code === "lost" && this.#room?.state === "closed") return;
    // The usual text of a lost connection invites the user to go on writing.
    const cannotWrite = problem?.code === "lost" && this.#room?.restriction !== "";
    this.#frame.showProblem(cannotWrite ? { ...problem, code: "no_socket" } : problem);
  }

  /** Draw in one of the next frames. A hidden tab has no frames, and so draws nothing. */
  drawSoon() {
    this.#follow(this.#ui.host.channel ?? "");
    if (this.#isDue) return;
    this.#isDue = true;
    const draw = () => {
      this.#isDue = false;
      this.#drawnAt = performance.now();
      if (!this.#ui.signal.aborted) this.#draw();
    };
    this.#ui.later(() => requestAnimationFrame(draw), this.#drawnAt + STEP_MS - performance.now());
  }

  /** @param {string} id */
  async #follow(id) {
    if (id === this.#id) return;
    const ui = this.#ui;
    this.#id = id;
    this.#room?.close();
    this.#take(null);
    ui.closeDialogs();
    const room = id ? await loaded(ui, ui.chat.watch(id)).catch(ui.tell) : null;
    if (!room) return;
    if (id !== this.#id || this.#room || ui.signal.aborted) return room.close();
    this.#take(room);
    this.drawSoon();
  }

  /** @param {LiveRoom | null} room */
  #take(room) {
    this.#room = room;
    for (const part of [this.#list, this.#composer, this.#hearts, this.#announcer]) part.show(room);
  }

  #draw() {
    const [ui, room] = [this.#ui, this.#room];
    const messages = room?.messages ?? [];
    // While the socket is away, the last messages stay.
    const isShown = room?.state === "watching" || (room?.state === "entering" && room.viewers > 0);
    const isRead = room?.state === "closed" && room.isHost;
    const idle = isRead ? "liveClosedForHost" : (IDLE_TEXTS[room?.state ?? ""] ?? "connecting");
    this.#idle.className = isRead ? "live-closed muted small" : "idle";
    setText(this.#idle, isShown ? "" : ui.say(idle));
    this.#idle.hidden = isShown;
    this.#composer.node.hidden = this.#viewers.hidden = !isShown;
    this.#list.node.hidden = !isShown && !isRead;
    setText(this.#title, isShown ? room.title : ui.say("liveChat"));
    const count = room?.viewers ?? 0;
    setText(this.#viewers, ui.say("liveViewers", { number: this.#numbers.format(count) }));
    this.#settings.hidden = !room || !(isShown || isRead) || !hasSettings(ui, room);
    this.#hearts.draw();
    this.#drawPin();
    this.#composer.draw();
    this.#list.draw(messages);
    this.#announcer.take(messages);
  }

  #drawPin() {
    const [ui, room] = [this.#ui, this.#room];
    const pin = room?.pins.reduce(
      (newest, one) => (one.sequence > newest.sequence ? one : newest),
      room.pins[0],
    );
    const name = room && pin ? senderName(ui, room, pin.sender) : "";
    const shown = JSON.stringify([pin?.id, pin?.payload, name, room?.isHost]);
    if (shown === this.#pinned) return;
    this.#pinned = shown;
    this.#pin.hidden = !pin;
    if (!room || !pin) return this.#pin.replaceChildren();
    const more = iconButton(ui, "pinned-actions", "more", "liveActions");
    more.onclick = () => showLiveMenu(ui, more, room, pin);
    this.#pin.replaceChildren(
      element("span", { role: "img", "aria-label": ui.say("pinned") }, icon("pin")),
      element(
        "p",
        { tabindex: 0 },
        element("strong", {}, element("bdi", {}, name)),
        " ",
        contentOf(ui, pin, true),
      ),
      room.isHost ? more : "",
    );
  }
}

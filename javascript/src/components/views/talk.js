// The pane of the open conversation. It decides what is open, what is loaded and what is read.

import { PERSON } from "../../client/message.js";
import { retain } from "../../client/react/holder.js";
import { hasDetails, openDetails, prepareDetails } from "../dialogs/details_on_demand.js";
import { showIfChanged } from "../drawing.js";
import { face, nameOf } from "../faces.js";
import { lastSeenText } from "../inbox/last_seen.js";
import { loaded, onDemand } from "../loading.js";
import { messageActions } from "../messages/actions.js";
import { MessageList, messagesOf } from "../messages/message_list.js";
import { pinsBar } from "../messages/pins.js";
import { nameFor, typingIn } from "../messages/summaries.js";
import { barrierOf } from "../permissions.js";
import { problemOf } from "../texts/formats.js";
import { drawThreadsBar } from "../threads/bar.js";
import { Composer } from "../writing/composer.js";
import { Reading } from "./reading.js";
import { Scroller } from "./scroller.js";
import { watchVisibility } from "./visibility.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message } from "../../client/message.js" */
/** @import { Thread } from "../../client/threads/thread.js" */
/** @import { Context } from "../context.js" */
/** @import { InboxView } from "./inbox_view.js" */

/** @typedef {{focus?: boolean, root?: number}} Opening `root` is the sequence of a thread. */

const LOAD_AGAIN_MS = 5_000;
/** @type {WeakSet<Conversation | Thread>} An element shows these. A further one needs a fork. */
const taken = new WeakSet();
const withExtras = onDemand(() => import("../extras/index.js"));

export class Talk {
  /** @type {Conversation | null} */
  open = null;
  /** @type {Thread | null} A thread of the open conversation. It shows in place of the messages. */
  thread = null;
  /** How often the user has opened or left a conversation. A late answer opens nothing after that. */
  choices = 0;
  /** @type {Set<string>} The numbers of forwarded messages whose outcome only a toast can show. */
  forwarded = new Set();
  #ui;
  #inbox;
  #composer;
  #scroller;
  #list;
  #drawPins;
  #isSeen;
  /** @type {Reading | null} */
  #reading = null;
  /** @type {(() => void)[]} */
  #releases = [];
  #jumps = 0;
  #unseen = 0;
  /** @type {Conversation | Thread | null} The conversation or thread for which a page is on its way. */
  #extending = null;
  /** @type {(() => void) | undefined} */
  #drawExtras;

  /**
   * The shadow root has the `talkLayout`. `inbox` is the view with the list, or null.
   * @param {Context} ui
   * @param {InboxView | null} inbox
   */
  constructor(ui, inbox) {
    const { part } = ui;
    this.#ui = ui;
    this.#inbox = inbox;
    this.#composer = new Composer(ui, (/** @type {Conversation | Thread} */ place) =>
      place === this.#shown ? this.toEnd() : ui.redraw(),
    );
    this.#scroller = new Scroller(part("scroll"), part("messages"));
    this.#list = new MessageList(ui, part("messages"), messageActions(ui, this, this.#composer));
    this.#drawPins = pinsBar(
      ui,
      part("pins"),
      ui.guarded((/** @type {number} */ sequence) => this.jump(sequence)),
    );
    this.#isSeen = watchVisibility(ui, part("typing")); // This line stands right below the newest message.
    this.#connectButtons();
    this.#watchMessages();
    part("scroll").addEventListener("scroll", () => {
      if (this.#scroller.takeScroll()) this.draw();
      else this.#extend();
      this.#reading?.markSoon();
    });
    const sizes = new ResizeObserver(() => this.draw());
    sizes.observe(part("scroll"));
    // An app's own content can grow after its drawing.
    const growth = new ResizeObserver(() => this.#scroller.keepEnd());
    growth.observe(part("messages"));
    ui.listen(document, "fullscreenchange", ui.redraw);
    ui.listen(ui.root, "focusin", () => this.loadExtras());
    ui.atEnd(() => {
      sizes.disconnect();
      growth.disconnect();
      this.#hold();
    });
  }

  get hasInbox() {
    return this.#inbox !== null;
  }

  /** The open conversation for a send, which ends the jump of only this element. */
  get sender() {
    return this.thread ? this.open : /** @type {Conversation | undefined} */ (this.#ui.place);
  }

  get #shown() {
    return this.thread ?? this.open;
  }

  /** Load the parts that the first view does not need. */
  loadExtras() {
    withExtras(({ addExtras }) => (this.#drawExtras ??= addExtras(this.#ui, this))).catch(
      console.warn,
    );
  }

  #connectButtons() {
    const ui = this.#ui;
    /**
     * @param {string} id
     * @param {() => unknown} work
     */
    const onClick = (id, work) => ui.part(id).addEventListener("click", ui.guarded(work));
    const mayGoBack = () => ui.emit("back", { conversation: this.open, thread: this.thread }, true);
    onClick("back", () => mayGoBack() && this.leave());
    onClick("close-thread", () => mayGoBack() && this.closeThread());
    onClick("follow", () => this.thread?.follow(!this.thread.isFollowed));
    onClick("threads", async () => {
      const { open } = this;
      await (await loaded(ui, import("../threads/followed.js"))).offerFollowed(ui, this, open);
    });
    onClick("newest", () => this.toEnd());
    onClick("show-details", () => this.open && openDetails(ui, this.open, this.#inbox));
  }

  #watchMessages() {
    const ui = this.#ui;
    /** @param {Message} message */
    const isForShown = ({ threadRoot }) => threadRoot === (this.thread?.sequence ?? 0);
    ui.on("message", ({ conversation, message }) => {
      const isNews =
        message.sender !== ui.chat.uid && conversation === this.open && isForShown(message);
      if (isNews && !this.#scroller.isFollowing) this.#unseen += 1;
    });
    ui.on("sent", ({ conversation, message }) => {
      if (this.forwarded.delete(message.number))
        ui.toast(ui.say("forwarded", { name: nameOf(ui, conversation) }));
    });
    ui.on("failed", ({ conversation, message }) => {
      const error = message.problem;
      const isOpen = conversation === this.open;
      const isForwarded = this.forwarded.delete(message.number);
      if (!error || !(isOpen || this.#inbox || isForwarded)) return;
      const { code, hint } = error;
      // Only the developer can cure an error that has a hint.
      if (hint) {
        console.warn(`zmqim: ${code}: ${error.message}. ${hint}`);
        ui.emit("error", { error, code, hint });
      }
      if (isOpen && isForShown(message)) return;
      const problem = problemOf(ui, error, ui.chat.files?.bytesMax);
      ui.toast(`${nameOf(ui, conversation)} · ${ui.say("failed", { problem })}`, "bad");
    });
  }

  // ---- what is open ----

  /**
   * Open a conversation as the user's choice.
   * @param {Conversation} conversation
   * @param {Opening} [options]
   */
  choose(conversation, options) {
    this.choices += 1;
    return this.show(conversation, options);
  }

  /**
   * @param {Thread} thread
   * @param {Opening} [options]
   */
  chooseThread({ conversation, sequence }, options) {
    return this.choose(conversation, { ...options, root: sequence });
  }

  /**
   * Open a conversation, or its thread with the sequence `root`. Resolve when its messages show.
   * @param {Conversation} conversation
   * @param {Opening} [options]
   */
  async show(conversation, { focus = true, root = 0 } = {}) {
    const ui = this.#ui;
    if (ui.signal.aborted) return;
    this.thread = root ? conversation.thread(root) : null;
    this.open = conversation;
    this.#hold(conversation, this.thread);
    const place = this.thread ?? conversation;
    const opened = place.open();
    const own = (ui.place = taken.has(place) ? place.fork() : place);
    taken.add(own);
    this.#releases.push(() => (own === place ? taken.delete(own) : own.showNewest()));
    this.#reading = new Reading(ui, own, this.#scroller, this.#isSeen);
    this.#composer.open(conversation, this.thread);
    this.#follow();
    // On a phone, the keyboard would cover the messages.
    const coversMessages = this.#inbox?.isNarrow || matchMedia("(pointer: coarse)").matches;
    if (focus) ui.part(coversMessages ? "talk-name" : "text").focus();
    ui.emit("open", { conversation, thread: this.thread });
    prepareDetails();
    this.loadExtras();
    await opened;
  }

  /** Return to the conversation, at the root of the thread. */
  closeThread() {
    if (!this.thread) return;
    const { conversation, sequence } = this.thread;
    const opened = this.choose(conversation);
    this.draw(this.#messageAt(sequence));
    return opened;
  }

  leave() {
    const ui = this.#ui;
    const hadFocus = ui.part("talk").contains(ui.root.activeElement);
    const left = this.open;
    this.choices += 1;
    this.open = this.thread = null;
    this.#hold();
    this.#composer.close();
    this.#list.clear();
    ui.redraw();
    if (hadFocus) this.#inbox?.focusRow(left);
    ui.emit("open", { conversation: null, thread: null });
  }

  /**
   * Keep these open, and let go of the earlier ones. Another element may still show those.
   * @param {...(Conversation | Thread | null)} places
   */
  #hold(...places) {
    this.#reading?.end();
    this.#reading = null;
    for (const dialog of this.#ui.root.querySelectorAll("dialog")) {
      if (dialog.matches(".menu, .viewer, .threads, .reactor-names")) dialog.close();
    }
    const earlier = this.#releases;
    this.#ui.place = undefined;
    this.#releases = places.filter((one) => one !== null).map(retain);
    for (const release of earlier) release();
  }

  /** @param {string} text */
  insertText(text) {
    if (this.open) this.#composer.insertText(text);
  }

  // ---- moving in the messages ----

  takeMove() {
    this.#scroller.restore();
  }

  /** Go to the newest message as the user's choice, also past unread ones. */
  toEnd() {
    this.#reading?.takeMove();
    this.#ui.place?.showNewest(); // This also ends a jump that is on its way.
    this.#follow();
  }

  #follow() {
    const { place } = this.#ui;
    if (place?.hasNewer) place.showNewest();
    this.#scroller.toEnd();
    this.#ui.redraw();
  }

  /** @param {number} sequence */
  #messageAt(sequence) {
    return messagesOf(this.#ui.place).find((one) => one.sequence === sequence);
  }

  /** Load a page if the view is near an end of the loaded messages. */
  async #extend() {
    const { place } = this.#ui;
    const wanted = place?.isLoaded && this.#extending !== place && this.#scroller.wantedOf(place);
    if (!wanted) return;
    this.#extending = place;
    const end = () => this.#extending === place && (this.#extending = null);
    try {
      await (wanted === "older" ? place.loadOlder() : place.loadNewer());
      end();
    } catch (error) {
      this.#ui.tell(error);
      this.#ui.later(end, LOAD_AGAIN_MS);
    }
  }

  /**
   * Show a message of the open conversation in its place, however old it is. A reply opens its thread.
   * @param {number} sequence
   */
  async jump(sequence) {
    const { open: conversation, thread } = this;
    if (!conversation) return;
    const number = ++this.#jumps;
    const before = this.#shown;
    const isShownRoot = sequence === thread?.sequence && !this.#ui.place?.hasOlder;
    const target = isShownRoot ? thread : await conversation.threads?.locate(sequence);
    if (before !== this.#shown || number !== this.#jumps) return;
    const place = target ?? conversation;
    if (place !== before)
      this.choose(conversation, { focus: false, root: target?.sequence }).catch(this.#ui.tell);
    const own = this.#ui.place;
    if (own && !isShownRoot) await this.#reading?.during(own.jumpTo(sequence));
    if (place !== this.#shown || number !== this.#jumps) return;
    const message = this.#messageAt(sequence);
    if (!message) this.#ui.toast(this.#ui.say("gone"));
    this.draw(message);
    this.#list.highlight(message);
  }

  // ---- drawing ----

  /**
   * Draw the pane. The message `target` comes into view.
   * @param {Message} [target]
   */
  draw(target) {
    const { open, thread } = this;
    const ui = this.#ui;
    if (ui.signal.aborted) return;
    ui.part("talk").hidden = !open;
    ui.part("panes").toggleAttribute("data-open", Boolean(open));
    if (!open) return;
    this.#drawBars(open);
    // The parts around the messages come first, because they decide the height of the view.
    this.#composer.draw();
    const messages = messagesOf(ui.place);
    const { hasNewer } = ui.place ?? open;
    const reading = this.#reading;
    /** @type {(start: number, end: number) => void} */
    const paint = (start, end) => {
      this.#list.draw(open, thread, messages, { start, end, divider: reading?.divider ?? 0 });
    };
    if (target) reading?.takeMove();
    this.#scroller.draw(messages, { hasNewer, target }, paint);
    const divider = reading?.divider;
    const unread = reading?.settle(messages);
    if (unread || divider !== reading?.divider) {
      this.#scroller.draw(messages, { hasNewer, target: unread, atTop: true }, paint);
    }
    if (unread) reading?.settle(messages);
    const { isFollowing } = this.#scroller;
    if (isFollowing) this.#unseen = 0;
    ui.part("newest").hidden = isFollowing;
    const count = thread ? thread.isUnread && this.#unseen : open.unread;
    ui.part("newest").textContent = count ? ui.say("newMessages", { count }) : ui.say("toNewest");
    this.#extend();
  }

  /** @param {Conversation} open */
  #drawBars(open) {
    const { thread } = this;
    const ui = this.#ui;
    const { part, say, chat } = ui;
    part("talk").toggleAttribute("data-thread", thread !== null);
    part("talk-name").textContent = thread ? say("thread") : nameOf(ui, open);
    part("talk-about").textContent = thread ? nameOf(ui, open) : about(ui, open);
    showIfChanged(part("talk-face"), face(ui, open));
    part("add-members").hidden = !this.#inbox?.mayAddTo(open);
    part("show-details").hidden = !this.#inbox && !hasDetails(ui, open);
    // A mute ends, so the user can go on with a draft.
    const isClosed = !["", "youAreMuted"].includes(barrierOf(ui, open));
    part("composer").hidden = isClosed || (thread !== null && !chat.hasThreads);
    part("close-thread").hidden = !thread;
    part("follow").hidden = !thread?.isFollowed && !(thread?.root && chat.hasThreads);
    part("follow").textContent = say(thread?.isFollowed ? "unfollow" : "follow");
    part("typing").textContent = typingIn(ui, open);
    drawThreadsBar(ui, part("threads"), thread ? undefined : open.threads);
    this.#drawPins(open.pins);
    this.#drawExtras?.();
  }
}

/**
 * @param {Context} ui
 * @param {Conversation} conversation
 */
function about(ui, { type, id, members, isOnline, lastSeen, onlineUids, isDisbanded }) {
  if (isOnline) return ui.say("online");
  if (isDisbanded) return ui.say("disbanded");
  if (type === PERSON) return ui.host.people?.aboutOf?.(id) || lastSeenText(ui, lastSeen);
  const names = ui.listed(members.map(({ uid }) => nameFor(ui, uid, ui.chat.uid)));
  return onlineUids.length
    ? ui.say("membersOnline", { count: onlineUids.length + 1, names })
    : names;
}

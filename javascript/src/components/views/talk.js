// @ts-nocheck
// The pane of the open conversation. It decides what is open, what is loaded and what is read.

import { PERSON } from "../../client/message.js";
import { retain } from "../../client/react/holder.js";
import { hasDetails, showDetails } from "../dialogs/details.js";
import { showIfChanged } from "../drawing.js";
import { face, nameOf } from "../faces.js";
import { lastSeenText } from "../inbox/last_seen.js";
import { messageActions } from "../messages/actions.js";
import { MessageList, messagesOf } from "../messages/message_list.js";
import { pinsBar } from "../messages/pins.js";
import { nameFor, typingIn } from "../messages/summaries.js";
import { problemOf } from "../texts/formats.js";
import { drawThreadsBar, showFollowed } from "../threads/followed.js";
import { Composer } from "../writing/composer.js";
import { Scroller } from "./scroller.js";
import { watchVisibility } from "./visibility.js";

const LOAD_AGAIN_MS = 5_000;

export class Talk {
  /** @type {import("../../client/conversation.js").Conversation | null} */
  open = null;
  /** @type {import("../../client/threads.js").Thread | null} It shows in place of the messages. */
  thread = null;
  /** How often the user has opened or left a conversation. A late answer opens nothing after that. */
  choices = 0;
  #ui;
  #inbox;
  #composer;
  #scroller;
  #list;
  #drawPins;
  #isSeen;
  #releases = [];
  #jumps = 0;
  #unseen = 0;
  /** The conversation or thread for which a page is on its way. */
  #extending = null;

  /** The shadow root has the `talkLayout`. `inbox` is the view with the list, or null. */
  constructor(ui, inbox) {
    const { part } = ui;
    this.#ui = ui;
    this.#inbox = inbox;
    this.#composer = new Composer(ui, (place) =>
      place === this.#shown ? this.#toEnd() : ui.redraw(),
    );
    this.#scroller = new Scroller(part("scroll"), part("messages"));
    this.#list = new MessageList(ui, part("messages"), messageActions(ui, this, this.#composer));
    this.#drawPins = pinsBar(
      ui,
      part("pins"),
      ui.guarded((sequence) => this.jump(sequence)),
    );
    this.#isSeen = watchVisibility(ui, part("typing")); // This line stands right below the newest message.
    this.#connectButtons();
    this.#watchMessages();
    part("scroll").addEventListener("scroll", () =>
      this.#scroller.takeScroll() ? this.draw() : this.#extend(),
    );
    const sizes = new ResizeObserver(() => this.draw());
    sizes.observe(part("scroll"));
    // An app's own content can grow after its drawing.
    const growth = new ResizeObserver(() => this.#scroller.keepEnd());
    growth.observe(part("messages"));
    ui.listen(document, "fullscreenchange", ui.redraw);
    ui.atEnd(() => {
      sizes.disconnect();
      growth.disconnect();
      this.#hold();
    });
  }

  get hasInbox() {
    return this.#inbox !== null;
  }

  get #shown() {
    return this.thread ?? this.open;
  }

  #connectButtons() {
    const ui = this.#ui;
    const onClick = (id, work) => ui.part(id).addEventListener("click", ui.guarded(work));
    const mayGoBack = () => ui.emit("back", { conversation: this.open, thread: this.thread }, true);
    onClick("back", () => mayGoBack() && this.leave());
    onClick("close-thread", () => mayGoBack() && this.closeThread());
    onClick("follow", () => this.thread.follow(!this.thread.isFollowed));
    onClick("threads", () =>
      showFollowed(
        ui,
        this.open,
        ui.guarded((thread) => this.chooseThread(thread)),
      ),
    );
    onClick("newest", () => this.#toEnd());
    onClick("show-details", () => showDetails(ui, this.open, this.#inbox));
  }

  #watchMessages() {
    const ui = this.#ui;
    const isForShown = ({ threadRoot }) => threadRoot === (this.thread?.sequence ?? 0);
    ui.on("message", ({ conversation, message }) => {
      const isNews =
        message.sender !== ui.chat.uid && conversation === this.open && isForShown(message);
      if (isNews && !this.#scroller.isFollowing) this.#unseen += 1;
    });
    ui.on("failed", ({ conversation, message }) => {
      if (conversation === this.open ? isForShown(message) : !this.#inbox) return;
      const problem = problemOf(ui, message.problem, ui.chat.files?.bytesMax);
      ui.toast(`${nameOf(ui, conversation)} · ${ui.say("failed", { problem })}`, "bad");
    });
  }

  // ---- what is open ----

  /** Open a conversation as the user's choice. */
  choose(conversation, options) {
    this.choices += 1;
    return this.show(conversation, options);
  }

  chooseThread({ conversation, sequence }, options) {
    return this.choose(conversation, { ...options, root: sequence });
  }

  /** Open a conversation, or its thread with the sequence `root`. Resolve when its messages show. */
  async show(conversation, { focus = true, root = 0 } = {}) {
    const ui = this.#ui;
    if (ui.signal.aborted) return;
    this.thread = root ? conversation.thread(root) : null;
    this.open = conversation;
    this.#hold(conversation, this.thread);
    const loaded = this.#shown.open();
    this.#composer.open(conversation, this.thread);
    this.#toEnd();
    // On a phone, the keyboard would cover the messages.
    const coversMessages = this.#inbox?.isNarrow || matchMedia("(pointer: coarse)").matches;
    if (focus) ui.part(coversMessages ? "talk-name" : "text").focus();
    ui.emit("open", { conversation, thread: this.thread });
    await loaded;
  }

  /** Return to the conversation, at the root of the thread. */
  closeThread() {
    const { sequence } = this.thread;
    const loaded = this.choose(this.open);
    this.draw(this.#messageAt(sequence));
    return loaded;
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

  /** Keep these open, and let go of the earlier ones. Another element may still show those. */
  #hold(...places) {
    this.#ui.root.querySelector(".menu, .viewer, .threads")?.close();
    const earlier = this.#releases;
    this.#releases = places.filter(Boolean).map(retain);
    for (const release of earlier) release();
  }

  insertText(text) {
    if (this.open) this.#composer.insertText(text);
  }

  // ---- moving in the messages ----

  takeMove() {
    this.#scroller.restore();
  }

  #toEnd() {
    if (this.#shown.hasNewer) this.#shown.showNewest();
    this.#scroller.toEnd();
    this.#ui.redraw();
  }

  #messageAt(sequence) {
    return messagesOf(this.open, this.thread).find((one) => one.sequence === sequence);
  }

  /** Load a page if the view is near an end of the loaded messages. */
  async #extend() {
    const place = this.#shown;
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

  /** Show a message of the open conversation in its place, however old it is. A reply opens its thread. */
  async jump(sequence) {
    const { open: conversation, thread } = this;
    const number = ++this.#jumps;
    const before = this.#shown;
    const isShownRoot = sequence === thread?.sequence && !thread.hasOlder;
    const target = isShownRoot ? thread : await conversation.threads?.locate(sequence);
    if (before !== this.#shown || number !== this.#jumps) return;
    const place = target ?? conversation;
    if (place !== before)
      this.choose(conversation, { focus: false, root: target?.sequence }).catch(this.#ui.tell);
    if (!isShownRoot) await place.jumpTo(sequence);
    if (place !== this.#shown || number !== this.#jumps) return;
    const message = this.#messageAt(sequence);
    if (!message) this.#ui.toast(this.#ui.say("gone"));
    this.draw(message);
    this.#list.highlight(message);
  }

  // ---- drawing ----

  /** Draw the pane. The message `target` comes into view. */
  draw(target = null) {
    const { open, thread } = this;
    const ui = this.#ui;
    if (ui.signal.aborted) return;
    ui.part("talk").hidden = !open;
    ui.part("panes").toggleAttribute("data-open", Boolean(open));
    if (!open) return;
    this.#drawBars();
    // The parts around the messages come first, because they decide the height of the view.
    this.#composer.draw();
    const messages = messagesOf(open, thread);
    const paint = (start, end) => this.#list.draw(open, thread, messages, start, end);
    this.#scroller.draw(messages, { hasNewer: this.#shown.hasNewer, target }, paint);
    const { isFollowing } = this.#scroller;
    if (isFollowing) this.#unseen = 0;
    ui.part("newest").hidden = isFollowing;
    ui.part("newest").textContent = this.#unseen
      ? ui.say("newMessages", { count: this.#unseen })
      : ui.say("toNewest");
    if (isFollowing && this.#isSeen()) this.#shown.markRead();
    this.#extend();
  }

  #drawBars() {
    const { open, thread } = this;
    const ui = this.#ui;
    const { part, say, chat } = ui;
    part("talk").toggleAttribute("data-thread", thread !== null);
    part("talk-name").textContent = thread ? say("thread") : nameOf(ui, open);
    part("talk-about").textContent = thread ? nameOf(ui, open) : about(ui, open);
    showIfChanged(part("talk-face"), face(ui, open));
    part("add-members").hidden = !this.#inbox?.mayAddTo(open);
    part("show-details").hidden = !this.#inbox && !hasDetails(ui, open);
    part("composer").hidden = open.isDisbanded || (thread !== null && !chat.hasThreads);
    part("close-thread").hidden = !thread;
    part("follow").hidden = !thread?.isFollowed && !(thread?.root && chat.hasThreads);
    part("follow").textContent = say(thread?.isFollowed ? "unfollow" : "follow");
    part("typing").textContent = typingIn(ui, open);
    drawThreadsBar(ui, part("threads"), thread ? null : open.threads);
    this.#drawPins(open.pins);
  }
}

function about(ui, { type, id, members, isOnline, lastSeen, onlineUids, isDisbanded }) {
  if (isOnline) return ui.say("online");
  if (isDisbanded) return ui.say("disbanded");
  if (type === PERSON) return ui.host.people?.aboutOf?.(id) || lastSeenText(ui, lastSeen);
  const names = ui.listed(members.map(({ uid }) => nameFor(ui, uid, ui.chat.uid)));
  return onlineUids.length
    ? ui.say("membersOnline", { count: onlineUids.length + 1, names })
    : names;
}

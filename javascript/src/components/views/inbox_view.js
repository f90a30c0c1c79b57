// The view of <zmqim-chat>: the list with its search, beside the open conversation.

import { PERSON } from "../../client/message.js";
import { element } from "../../elements.js";
import { groupButtons, memberControls, roleIn } from "../community/group_controls.js";
import { addMembers, startConversation } from "../community/new_members.js";
import { watchNotices } from "../community/notices.js";
import { communityDialogs } from "../community/on_demand.js";
import { iconButton, showIfChanged } from "../drawing.js";
import { face } from "../faces.js";
import { ConversationList } from "../inbox/conversation_list.js";
import { readFoundNames } from "../inbox/found_names.js";
import { hasProfile, showProfile } from "../inbox/profile.js";
import { connectSearch } from "../inbox/search.js";
import { loaded } from "../loading.js";
import { knownRules, mayWrite } from "../permissions.js";
import { NARROW_PX_MAX } from "../styles/inbox.js";
import { Frame } from "./frame.js";
import { Talk } from "./talk.js";
import { talkLayout } from "./talk_layout.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Channel } from "../../client/message.js" */
/** @import { Context } from "../context.js" */
/** @import { Member } from "../dialogs/details.js" */
/** @import { Act } from "../dialogs/panel.js" */
/** @import { Problem } from "../elements/problems.js" */
/** @import { RowButton } from "../inbox/conversation_list.js" */

/** @typedef {{open: Conversation, root?: number}} Place */

export class InboxView {
  #ui;
  #frame;
  #list;
  #clearSearch;
  #wasReady = false;
  /** @type {(() => void)[]} The calls of the app that wait until the client is ready. */
  #waiting = [];

  /**
   * `place` is what an earlier view of the same user had open.
   * @param {Context} ui
   * @param {Place | null} [place]
   */
  constructor(ui, place) {
    const { part, guarded } = ui;
    this.#ui = ui;
    this.#frame = new Frame(ui, listLayout(ui), talkLayout(ui));
    const talk = (this.talk = new Talk(ui, this));
    this.#list = new ConversationList(
      ui,
      part("conversations"),
      guarded((/** @type {Conversation} */ one) => talk.choose(one)),
      guarded(async (/** @type {RowButton} */ row) => {
        (await loaded(ui, import("../inbox/row_menu.js"))).showRowMenu(ui, this, row);
      }),
    );
    const showHit = guarded(this.#showHit.bind(this));
    const { searchAgain, clear } = connectSearch(ui, part("search"), part("hits"), showHit);
    this.#clearSearch = clear;
    ui.on("event", ({ type, data: { kind } }) => {
      if (type === "message_updated" && kind !== "reaction" && kind !== "pin") searchAgain();
    });
    part("new-chat").addEventListener(
      "click",
      guarded(() => startConversation(ui, talk)),
    );
    part("add-members").addEventListener(
      "click",
      guarded(() => talk.open && addMembers(ui, talk.open)),
    );
    part("change-name").addEventListener(
      "click",
      guarded(() => showProfile(ui)),
    );
    watchNotices(ui, () => true);
    if (place) this.#showWhenReady(place);
  }

  /** @param {Place} place */
  #showWhenReady({ open, root }) {
    this.#whenReady().then(this.#ui.guarded(() => this.talk.show(open, { focus: false, root })));
  }

  /** @returns {Place | null} */
  get place() {
    const { open, thread } = this.talk;
    return open && { open, root: thread?.sequence };
  }

  get isNarrow() {
    return this.#ui.part("panes").clientWidth <= NARROW_PX_MAX;
  }

  /** @param {Problem | null} problem */
  showProblem(problem) {
    this.#frame.showProblem(problem);
  }

  takeMove() {
    this.talk.takeMove();
  }

  /** @param {Conversation | null} conversation */
  focusRow(conversation) {
    this.#list.focus(conversation);
  }

  /** @param {Conversation} group */
  mayAddTo(group) {
    const isForAll = knownRules.get(group)?.rights.add === "member" && mayWrite(this.#ui, group);
    return isForAll || roleIn(this.#ui, group) !== "member";
  }

  /**
   * @param {Conversation} group
   * @param {Act} act
   */
  groupButtons(group, act) {
    return groupButtons(this.#ui, group, act);
  }

  /**
   * @param {Conversation} group
   * @param {Member} member
   * @param {Act} act
   */
  memberControls(group, member, act) {
    return memberControls(this.#ui, group, member, act);
  }

  /** @param {Conversation} conversation */
  async markUnread(conversation) {
    // An open conversation would count as read again at once.
    if (conversation === this.talk.open) this.talk.leave();
    await conversation.markUnread();
  }

  async deleteOpen() {
    const conversation = this.talk.open;
    this.talk.leave();
    await conversation?.delete();
  }

  /**
   * @param {Channel | null} channel
   * @param {{thread?: number, message?: number, focus?: boolean}} options
   */
  async open(channel, { thread = 0, message = 0, focus = false }) {
    const { talk } = this;
    if (!channel) return talk.leave();
    if (!this.#ui.isReady) await this.#whenReady();
    const conversation = this.#ui.chat.conversation(channel);
    if (conversation === talk.open && talk.thread && !thread && !message) return talk.closeThread();
    // An app's first view must not keep a group closed that the user is just creating.
    if (talk.open) talk.choices += 1;
    const before = talk.choices;
    await talk.show(conversation, { focus, root: thread });
    if (message && talk.choices === before) await talk.jump(message);
  }

  /** @param {string} code */
  async join(code) {
    if (!this.#ui.isReady) await this.#whenReady();
    const before = this.talk.choices;
    const { openLink } = await communityDialogs(this.#ui);
    const group = await openLink(this.#ui, code);
    if (group && this.talk.choices === before) await this.talk.choose(group);
  }

  /** @returns {Promise<void>} */
  #whenReady() {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /**
   * @param {Conversation} conversation
   * @param {number} [sequence]
   */
  async #showHit(conversation, sequence) {
    const { talk } = this;
    if (conversation !== talk.open || !sequence)
      await talk.choose(conversation, { focus: !sequence });
    if (conversation === talk.open && sequence) await talk.jump(sequence);
  }

  draw() {
    const ui = this.#ui;
    const { chat, part, isReady } = ui;
    const { talk } = this;
    if (isReady && !this.#wasReady) {
      readFoundNames(ui);
      // A long press on a row must work before any conversation opens.
      if (matchMedia("(any-pointer: coarse)").matches) talk.loadExtras();
    }
    this.#wasReady = isReady;
    if (isReady) for (const resume of this.#waiting.splice(0)) resume();
    const { isLoggedOut } = ui;
    if (isLoggedOut && this.place) {
      this.#showWhenReady(this.place);
      return talk.leave();
    }
    if (talk.open?.isGone) {
      ui.toast(ui.say("left", { name: talk.open.title }));
      return talk.leave();
    }
    this.#frame.drawIdle(talk.open ? null : "chooseChat");
    talk.draw();
    const conversations = isLoggedOut ? [] : chat.conversations;
    if (isLoggedOut) this.#clearSearch();
    part("search").hidden = isLoggedOut;
    this.#list.draw(conversations, talk.open);
    part("no-chats").hidden = !isReady || conversations.length > 0;
    const hasLoggedIn = !isLoggedOut && (isReady || chat.features.length > 0);
    part("new-chat").hidden = !hasLoggedIn;
    part("change-name").hidden = !hasLoggedIn || !hasProfile(ui);
    if (isLoggedOut) for (const id of ["own-face", "own-name"]) part(id).replaceChildren();
    if (!chat.uid || isLoggedOut) return;
    showIfChanged(part("own-face"), face(ui, { type: PERSON, id: chat.uid }));
    part("own-name").textContent = ui.personName(chat.uid);
  }
}

/** @param {Context} ui */
function listLayout(ui) {
  const search = {
    id: "search",
    type: "search",
    maxlength: 200,
    autocomplete: "off",
    placeholder: ui.say("search"),
  };
  return element(
    "div",
    { class: "people", part: "list", role: "group", "aria-label": ui.say("conversations") },
    element(
      "div",
      { class: "me", part: "account" },
      element("span", { id: "own-face" }),
      element(
        "div",
        { class: "me-name" },
        element(
          "slot",
          { name: "account" },
          element("strong", { id: "own-name", class: "truncate" }),
        ),
      ),
      iconButton(ui, "change-name", "edit", "changeName"),
      iconButton(ui, "new-chat", "plus", "newChat"),
    ),
    element(
      "div",
      { class: "search" },
      element("input", { ...search, "aria-label": ui.say("search") }),
    ),
    element("div", { id: "hits", hidden: true }),
    element("p", { id: "no-chats", class: "empty small", hidden: true }, ui.say("noChats")),
    element("ul", { id: "conversations" }),
    element("slot", { name: "footer" }),
  );
}

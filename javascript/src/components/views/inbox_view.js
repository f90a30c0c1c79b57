// @ts-nocheck
// The view of <zmqim-chat>: the list with its search, beside the open conversation.

import { PERSON } from "../../client/message.js";
import { element } from "../../elements.js";
import { groupButtons, memberControls, roleIn } from "../community/group_controls.js";
import { openLink } from "../community/joining.js";
import { addMembers, startConversation } from "../community/new_members.js";
import { watchNotices } from "../community/notices.js";
import { iconButton, showIfChanged } from "../drawing.js";
import { face } from "../faces.js";
import { ConversationList } from "../inbox/conversation_list.js";
import { hasProfile, showProfile } from "../inbox/profile.js";
import { connectSearch } from "../inbox/search.js";
import { NARROW_PX_MAX } from "../styles/inbox.js";
import { Frame } from "./frame.js";
import { Talk } from "./talk.js";
import { talkLayout } from "./talk_layout.js";

export class InboxView {
  #ui;
  #frame;
  #list;
  /** The calls of the app that wait until the client is ready. */
  #waiting = [];

  /** `place` is what an earlier view of the same user had open. */
  constructor(ui, place) {
    const { part, guarded } = ui;
    this.#ui = ui;
    this.#frame = new Frame(ui, listLayout(ui), talkLayout(ui));
    const talk = (this.talk = new Talk(ui, this));
    this.#list = new ConversationList(
      ui,
      part("conversations"),
      guarded((one) => talk.choose(one)),
    );
    const showHit = guarded((conversation, message) => this.#showHit(conversation, message));
    const searchAgain = connectSearch(ui, part("search"), part("hits"), showHit);
    ui.on("event", ({ type, data: { kind } }) => {
      if (type === "message_updated" && kind !== "reaction" && kind !== "pin") searchAgain();
    });
    part("new-chat").addEventListener(
      "click",
      guarded(() => startConversation(ui, talk)),
    );
    part("add-members").addEventListener(
      "click",
      guarded(() => addMembers(ui, talk.open)),
    );
    part("change-name").addEventListener(
      "click",
      guarded(() => showProfile(ui)),
    );
    watchNotices(ui, () => true);
    if (place)
      this.#whenReady().then(
        guarded(() => talk.show(place.open, { focus: false, root: place.root })),
      );
  }

  get place() {
    const { open, thread } = this.talk;
    return open && { open, root: thread?.sequence };
  }

  get isNarrow() {
    return this.#ui.part("panes").clientWidth <= NARROW_PX_MAX;
  }

  showProblem(problem) {
    this.#frame.showProblem(problem);
  }

  takeMove() {
    this.talk.takeMove();
  }

  focusRow(conversation) {
    this.#list.focus(conversation);
  }

  mayAddTo(group) {
    return roleIn(this.#ui, group) !== "member";
  }

  groupButtons(group, act) {
    return groupButtons(this.#ui, group, act);
  }

  memberControls(group, member, act) {
    return memberControls(this.#ui, group, member, act);
  }

  async deleteOpen() {
    const conversation = this.talk.open;
    this.talk.leave();
    await conversation.delete();
  }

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

  async join(code) {
    if (!this.#ui.isReady) await this.#whenReady();
    const before = this.talk.choices;
    const group = await openLink(this.#ui, code);
    if (group && this.talk.choices === before) await this.talk.choose(group);
  }

  #whenReady() {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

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
    if (isReady) for (const resume of this.#waiting.splice(0)) resume();
    if (talk.open?.isGone) {
      ui.toast(ui.say("left", { name: talk.open.title }));
      return talk.leave();
    }
    this.#frame.drawIdle(talk.open ? null : "chooseChat");
    talk.draw();
    const { conversations } = chat;
    this.#list.draw(conversations, talk.open);
    part("no-chats").hidden = !isReady || conversations.length > 0;
    const hasLoggedIn = isReady || chat.features.length > 0;
    part("new-chat").hidden = !hasLoggedIn;
    part("change-name").hidden = !hasLoggedIn || !hasProfile(ui);
    if (!chat.uid) return;
    showIfChanged(part("own-face"), face(ui, { type: PERSON, id: chat.uid }));
    part("own-name").textContent = ui.personName(chat.uid);
  }
}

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

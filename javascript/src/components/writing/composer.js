// @ts-nocheck
// The field in which a person writes: a new message, a reply, the caption of a picture, or the new
// text of an own message.

import { watchFiles } from "../files/intake.js";
import { picturePayload } from "../files/pictures.js";
import { mayEdit } from "../messages/menu.js";
import { describe, isNotice, nameFor, wordsOf } from "../messages/summaries.js";
import { Drafts } from "./drafts.js";
import { isComposing } from "./keys.js";
import { MemberOffers } from "./member_offers.js";
import { mentionsAfterEdit, mentionsIn, uidsMentionedBy } from "./mentions.js";
import { Recorder } from "./recorder.js";
import { isPicture, Tray } from "./tray.js";

export class Composer {
  #ui;
  #field;
  #drafts;
  #sent;
  #conversation = null;
  /** The conversation, or its thread, that gets the messages. */
  #place = null;
  /** The message that the person answers or edits: { message, isEdit }, or null. */
  #subject = null;
  #offers;
  #tray;
  #recorder;

  /** `sent(place)` is called after each new message. */
  constructor(ui, sent) {
    this.#ui = ui;
    this.#field = ui.part("text");
    this.#drafts = new Drafts(ui.chat);
    this.#offers = new MemberOffers(ui, this.#field, ui.part("offers"), (uids) => {
      if (!this.#subject?.isEdit) this.#drafts.setMentioned(this.#place, uids);
    });
    this.#tray = new Tray(ui, ui.part("tray"), () => this.#focus());
    this.#recorder = new Recorder(ui, () => this.draw());
    this.#sent = sent;
    const submit = ui.guarded((event) => this.#submit(event));
    this.#ui.part("composer").addEventListener("submit", submit);
    this.#ui.part("end-subject").addEventListener("click", () => this.#begin(null));
    this.#field.addEventListener("input", () => {
      if (this.#subject?.isEdit) return;
      this.#drafts.set(this.#place, this.#field.value);
      if (this.#field.value) this.#conversation.typing();
    });
    this.#field.addEventListener("keydown", (event) => {
      if (isComposing(event) || this.#offers.takeKey(event)) return;
      if (event.key === "Enter" && !event.shiftKey) submit(event);
      if (event.key === "ArrowUp") this.#editLast(event);
      if (event.key === "Escape" && this.#subject) {
        event.preventDefault();
        this.#begin(null);
      }
    });
    watchFiles(
      this.#ui,
      ui.guarded((files) => this.#takeFiles(files)),
    );
  }

  /** Show the draft of a conversation, or of its thread. */
  open(conversation, thread) {
    const place = thread ?? conversation;
    this.#conversation = conversation;
    this.#place = place;
    this.#tray.open(place);
    this.#recorder.open(place);
    this.#show(null);
  }

  close() {
    this.#recorder.open(null);
  }

  reply(message) {
    this.#begin({ message, isEdit: false });
  }

  /** Put the text of a message into the field. The draft comes back afterwards. */
  edit(message) {
    this.#begin({ message, isEdit: true });
  }

  /** Write a text at the caret, as if the user had typed it. */
  insertText(text) {
    this.#field.setRangeText(text, this.#field.selectionStart, this.#field.selectionEnd, "end");
    this.#field.focus();
    this.#field.dispatchEvent(new Event("input"));
  }

  /** Arrow Up in an empty field edits the user's last message. */
  #editLast(event) {
    if (
      this.#field.value ||
      this.#subject ||
      event.altKey ||
      event.ctrlKey ||
      event.metaKey ||
      event.shiftKey
    )
      return;
    const { chat } = this.#ui;
    const last = this.#place.messages.findLast((one) => one.sender === chat.uid && !isNotice(one));
    if (this.#place.hasNewer || !last || !mayEdit(chat, last)) return;
    event.preventDefault();
    this.edit(last);
  }

  /** Draw the parts above the field. Messages and members can change while the person writes. */
  draw() {
    const { message, isEdit } = this.#subject ?? {};
    this.#offers.draw();
    if (isEdit || this.#ui.part("composer").hidden) this.#recorder.stop();
    const showsNote = this.#showsNote;
    this.#ui.part("note").hidden = this.#ui.part("drop-note").hidden = !showsNote;
    this.#field.hidden = showsNote;
    // Without [files], a picture still fits into its message.
    const hasFiles = Boolean(this.#ui.chat.files);
    this.#ui.part("add-file").hidden = showsNote || !hasFiles;
    this.#ui.part("add-picture").hidden = showsNote || hasFiles;
    this.#ui.part("record").hidden = showsNote || isEdit || !hasFiles;
    this.#ui.part("tray").hidden = isEdit || showsNote || this.#tray.files.length === 0;
    const invitation = this.#place === this.#conversation ? "writeHere" : "replyInThread";
    this.#field.placeholder = this.#ui.say(
      (isEdit ? message.file : this.#tray.files.some(isPicture)) ? "addCaption" : invitation,
    );
    this.#ui.part("subject").hidden = !message;
    this.#ui.part("subject-text").textContent = message
      ? describe(this.#ui, message, this.#ui.chat.uid)
      : "";
    if (!message) return;
    const name = nameFor(this.#ui, message.sender, this.#ui.chat.uid);
    this.#ui.part("subject-title").textContent = this.#ui.say(isEdit ? "editing" : "replyTo", {
      name,
    });
  }

  get #showsNote() {
    return this.#recorder.hasNote && !this.#subject?.isEdit;
  }

  #focus() {
    this.draw();
    this.#field.focus();
  }

  #begin(subject) {
    this.#show(subject);
    this.#field.focus();
  }

  #show(subject) {
    this.#subject = subject;
    this.#offers.open(
      this.#conversation,
      subject?.isEdit ? uidsMentionedBy(subject.message) : this.#drafts.mentioned(this.#place),
    );
    this.#field.value = subject?.isEdit ? wordsOf(subject.message) : this.#drafts.get(this.#place);
    this.draw();
  }

  #submit(event) {
    event.preventDefault();
    if (this.#showsNote) return this.#sendNote();
    this.#field.focus();
    const content = this.#field.value.trim();
    if (this.#subject?.isEdit) {
      return (content || this.#subject.message.file) && this.#save(this.#subject, content);
    }
    const place = this.#place;
    const files = this.#tray.take();
    if (!content && !files.length) return;
    const replyTo = this.#subject?.message;
    const mention = mentionsIn(this.#ui, content, this.#offers.members);
    const isCaption = files.some(isPicture);
    this.#drafts.set(place, "");
    this.#drafts.setMentioned(place, []);
    this.#show(null);
    if (content && !isCaption) place.send(content, { replyTo, mention });
    this.#sendFiles(files, replyTo, isCaption ? captionFields(content, mention) : {}).catch(
      this.#ui.tell,
    );
    this.#sent(place);
  }

  async #sendNote() {
    const place = this.#place;
    const replyTo = this.#subject?.message;
    this.#show(null);
    const file = await this.#recorder.take();
    if (!file.size) return this.#ui.toast(this.#ui.say("emptyNote"), "bad");
    place.sendFile(file, { replyTo });
    this.#sent(place);
  }

  /** Store an edit. If the server refuses it, the new text stays in the field. */
  async #save(subject, content) {
    if (this.#field.readOnly) return;
    const { message } = subject;
    const before = wordsOf(message);
    const mention = mentionsAfterEdit(this.#ui, message, before, content, this.#offers.members);
    this.#field.readOnly = true;
    try {
      if (content !== before) await this.#conversation.edit(message, content, { mention });
      if (this.#subject === subject) this.#show(null);
    } finally {
      this.#field.readOnly = false;
    }
  }

  /** A picture waits for its caption, and the files that come with it wait too. */
  #takeFiles(files) {
    if (this.#tray.files.length || files.some(isPicture)) {
      this.#tray.add(files);
      this.#focus();
      return;
    }
    const replyTo = this.#subject?.isEdit ? undefined : this.#subject?.message;
    if (replyTo) this.#show(null);
    return this.#sendFiles(files, replyTo);
  }

  /** The first picture gets the fields of the `caption`. */
  async #sendFiles(files, replyTo, caption = {}) {
    const place = this.#place; // Another one may be open when a picture is ready.
    const first = files.findIndex(isPicture);
    for (const [index, file] of files.entries()) {
      const fields = index === first ? caption : {};
      if (this.#ui.chat.files) place.sendFile(file, { replyTo, fields });
      else {
        const payload = await picturePayload(file, fields).catch(() =>
          this.#ui.toast(this.#ui.say("onlyPictures"), "bad"),
        );
        if (payload) place.send(payload, { replyTo });
        else if (fields.content) this.#giveBack(place, fields.content);
      }
      this.#sent(place);
    }
  }

  /** Put the caption of a picture that was not sent in front of the draft. */
  #giveBack(place, text) {
    this.#drafts.set(place, `${text} ${this.#drafts.get(place)}`.trim());
    if (place === this.#place && !this.#subject?.isEdit) this.#show(this.#subject);
  }
}

/** A caption has the same fields as a text. */
function captionFields(content, mention) {
  if (!mention.length) return content ? { content } : {};
  return { content, mention: mention === "all" ? { all: 1 } : { uids: mention } };
}

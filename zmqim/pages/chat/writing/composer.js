// The field in which a person writes: a new message, a reply, the caption of a picture, or the new
// text of an own message.

import { toast } from "../../elements.js";
import { describe, nameFor, wordsOf } from "../conversation_list.js";
import { watchFiles } from "../files/intake.js";
import { picturePayload } from "../files/pictures.js";
import { say } from "../texts.js";
import { chat } from "../user_calls.js";
import { isComposing } from "./keys.js";
import { MemberOffers } from "./member_offers.js";
import { mentionsIn } from "./mentions.js";
import { Recorder } from "./recorder.js";
import { isPicture, Tray } from "./tray.js";

const part = (name) => document.getElementById(name);
const field = part("text");

function draftKey(place) {
  const { type, id } = place.conversation ?? place;
  return place.conversation ? `draft thread ${place.sequence} ${type} ${id}` : `draft ${type} ${id}`;
}

export class Composer {
  #me;
  #sent;
  #conversation = null;
  /** The conversation, or its thread, that gets the messages. */
  #place = null;
  /** The message that the person answers or edits: { message, isEdit }, or null. */
  #subject = null;
  #offers = new MemberOffers(field, part("offers"));
  #tray = new Tray(part("tray"), () => this.#focus());
  #recorder = new Recorder(() => this.draw());

  /** `sent(place)` is called after each new message. */
  constructor(me, sent) {
    this.#me = me;
    this.#sent = sent;
    part("composer").addEventListener("submit", (event) => this.#submit(event));
    part("end-subject").addEventListener("click", () => this.#begin(null));
    field.addEventListener("input", () => {
      if (this.#subject?.isEdit) return;
      sessionStorage.setItem(draftKey(this.#place), field.value);
      if (field.value) this.#conversation.typing();
    });
    field.addEventListener("keydown", (event) => {
      if (isComposing(event) || this.#offers.takeKey(event)) return;
      if (event.key === "Enter" && !event.shiftKey) this.#submit(event);
      if (event.key === "Escape") this.#begin(null);
    });
    watchFiles((files) => this.#takeFiles(files));
  }

  /** Show the draft of a conversation, or of its thread. */
  open(conversation, thread) {
    const place = thread ?? conversation;
    this.#conversation = conversation;
    this.#place = place;
    this.#offers.open(conversation);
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

  /** Draw the parts above the field. Messages and members can change while the person writes. */
  draw() {
    const { message, isEdit } = this.#subject ?? {};
    this.#offers.draw();
    if (isEdit || part("composer").hidden) this.#recorder.stop();
    const showsNote = this.#showsNote;
    part("note").hidden = part("drop-note").hidden = !showsNote;
    field.hidden = part("add-file").hidden = showsNote;
    part("record").hidden = showsNote || isEdit || !chat.files;
    part("tray").hidden = isEdit || showsNote || this.#tray.files.length === 0;
    const invitation = this.#place === this.#conversation ? "writeHere" : "replyInThread";
    field.placeholder = say((isEdit ? message.file : this.#tray.files.some(isPicture)) ? "addCaption" : invitation);
    part("subject").hidden = !message;
    part("subject-text").textContent = message ? describe(message, this.#me) : "";
    if (!message) return;
    const name = nameFor(message.sender, this.#me);
    part("subject-title").textContent = say(isEdit ? "editing" : "replyTo", { name });
  }

  get #showsNote() {
    return this.#recorder.hasNote && !this.#subject?.isEdit;
  }

  #focus() {
    this.draw();
    field.focus();
  }

  #begin(subject) {
    this.#show(subject);
    field.focus();
  }

  #show(subject) {
    this.#subject = subject;
    field.value = subject?.isEdit ? wordsOf(subject.message) : sessionStorage.getItem(draftKey(this.#place)) ?? "";
    this.draw();
  }

  #submit(event) {
    event.preventDefault();
    if (this.#showsNote) return this.#sendNote();
    field.focus();
    const content = field.value.trim();
    if (this.#subject?.isEdit) {
      if (content || this.#subject.message.file) this.#save(this.#subject, content);
      return;
    }
    const place = this.#place;
    const files = this.#tray.take();
    if (!content && !files.length) return;
    const replyTo = this.#subject?.message;
    const mention = mentionsIn(content, this.#conversation.members);
    const isCaption = files.some(isPicture);
    sessionStorage.removeItem(draftKey(place));
    this.#show(null);
    if (content && !isCaption) place.send(content, { replyTo, mention });
    this.#sendFiles(files, replyTo, isCaption ? captionFields(content, mention) : {});
    this.#sent(place);
  }

  async #sendNote() {
    const place = this.#place;
    const replyTo = this.#subject?.message;
    this.#show(null);
    const file = await this.#recorder.take();
    if (!file.size) return toast(say("emptyNote"), "bad");
    place.sendFile(file, { replyTo });
    this.#sent(place);
  }

  /** Store an edit. If the server refuses it, the new text stays in the field. */
  async #save(subject, content) {
    if (field.readOnly) return;
    const { message } = subject;
    field.readOnly = true;
    try {
      if (content !== wordsOf(message)) await this.#conversation.edit(message, content);
      if (this.#subject === subject) this.#show(null);
    } finally {
      field.readOnly = false;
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
    this.#sendFiles(files, replyTo);
  }

  /** The first picture gets the fields of the `caption`. */
  async #sendFiles(files, replyTo, caption = {}) {
    const place = this.#place; // Another one may be open when a picture is ready.
    const first = files.findIndex(isPicture);
    for (const [index, file] of files.entries()) {
      const fields = index === first ? caption : {};
      if (chat.files) place.sendFile(file, { replyTo, fields });
      else {
        const payload = await picturePayload(file, fields).catch(() => toast(say("onlyPictures"), "bad"));
        if (payload) place.send(payload, { replyTo });
        else if (fields.content) this.#giveBack(place, fields.content);
      }
      this.#sent(place);
    }
  }

  /** Put the caption of a picture that was not sent in front of the draft. */
  #giveBack(place, text) {
    const key = draftKey(place);
    sessionStorage.setItem(key, `${text} ${sessionStorage.getItem(key) ?? ""}`.trim());
    if (place === this.#place && !this.#subject?.isEdit) this.#show(this.#subject);
  }
}

/** A caption has the same fields as a text. */
function captionFields(content, mention) {
  if (!mention.length) return content ? { content } : {};
  return { content, mention: mention === "all" ? { all: 1 } : { uids: mention } };
}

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
const draftKey = ({ type, id }) => `draft ${type} ${id}`;

export class Composer {
  #me;
  #sent;
  #conversation = null;
  /** The message that the person answers or edits: { message, isEdit }, or null. */
  #subject = null;
  #offers = new MemberOffers(field, part("offers"));
  #tray = new Tray(part("tray"), () => this.#focus());
  #recorder = new Recorder(() => this.draw());

  /** `sent(conversation)` is called after each new message. */
  constructor(me, sent) {
    this.#me = me;
    this.#sent = sent;
    part("composer").addEventListener("submit", (event) => this.#submit(event));
    part("end-subject").addEventListener("click", () => this.#begin(null));
    field.addEventListener("input", () => {
      if (this.#subject?.isEdit) return;
      sessionStorage.setItem(draftKey(this.#conversation), field.value);
      if (field.value) this.#conversation.typing();
    });
    field.addEventListener("keydown", (event) => {
      if (isComposing(event) || this.#offers.takeKey(event)) return;
      if (event.key === "Enter" && !event.shiftKey) this.#submit(event);
      if (event.key === "Escape") this.#begin(null);
    });
    watchFiles((files) => this.#takeFiles(files));
  }

  /** Show the draft of a conversation. */
  open(conversation) {
    this.#conversation = conversation;
    this.#offers.open(conversation);
    this.#tray.open(conversation);
    this.#recorder.open(conversation);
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
    field.placeholder = say((isEdit ? message.file : this.#tray.files.some(isPicture)) ? "addCaption" : "writeHere");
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
    field.value = subject?.isEdit ? wordsOf(subject.message) : sessionStorage.getItem(draftKey(this.#conversation)) ?? "";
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
    const conversation = this.#conversation;
    const files = this.#tray.take();
    if (!content && !files.length) return;
    const replyTo = this.#subject?.message;
    const mention = mentionsIn(content, conversation.members);
    const isCaption = files.some(isPicture);
    sessionStorage.removeItem(draftKey(conversation));
    this.#show(null);
    if (content && !isCaption) conversation.send(content, { replyTo, mention });
    this.#sendFiles(files, replyTo, isCaption ? captionFields(content, mention) : {});
    this.#sent(conversation);
  }

  async #sendNote() {
    const conversation = this.#conversation;
    const replyTo = this.#subject?.message;
    this.#show(null);
    const file = await this.#recorder.take();
    if (!file.size) return toast(say("emptyNote"), "bad");
    conversation.sendFile(file, { replyTo });
    this.#sent(conversation);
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
    const conversation = this.#conversation; // Another one may be open when a picture is ready.
    const first = files.findIndex(isPicture);
    for (const [index, file] of files.entries()) {
      const fields = index === first ? caption : {};
      if (chat.files) conversation.sendFile(file, { replyTo, fields });
      else {
        const payload = await picturePayload(file, fields).catch(() => toast(say("onlyPictures"), "bad"));
        if (payload) conversation.send(payload, { replyTo });
        else if (fields.content) this.#giveBack(conversation, fields.content);
      }
      this.#sent(conversation);
    }
  }

  /** Put the caption of a picture that was not sent in front of the draft. */
  #giveBack(conversation, text) {
    const key = draftKey(conversation);
    sessionStorage.setItem(key, `${text} ${sessionStorage.getItem(key) ?? ""}`.trim());
    if (conversation === this.#conversation && !this.#subject?.isEdit) this.#show(this.#subject);
  }
}

/** A caption has the same fields as a text. */
function captionFields(content, mention) {
  if (!mention.length) return content ? { content } : {};
  return { content, mention: mention === "all" ? { all: 1 } : { uids: mention } };
}

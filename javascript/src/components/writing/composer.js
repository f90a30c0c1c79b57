// The field in which a person writes: a new message, a reply, the caption of a file, or the new
// text of an own message.

import { pickEmoji } from "../emoji/index.js";
import { watchFiles } from "../files/intake.js";
import { loaded } from "../loading.js";
import { mayEdit } from "../messages/menu.js";
import { describe, isNotice, nameFor, wordsOf } from "../messages/summaries.js";
import { mayWrite } from "../permissions.js";
import { Drafts } from "./drafts.js";
import { growing } from "./growth.js";
import { isComposing } from "./keys.js";
import { MemberOffers } from "./member_offers.js";
import { mentionsAfterEdit, mentionsIn, uidsMentionedBy } from "./mentions.js";
import { isPicture, Tray } from "./tray.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { Message, Payload } from "../../client/message.js" */
/** @import { Thread } from "../../client/threads/thread.js" */
/** @import { Context } from "../context.js" */
/** @import { Place } from "./drafts.js" */
/** @import { Member } from "./mentions.js" */
/** @import { Recorder } from "./recorder.js" */

/** @typedef {{message: Message, text: string, taken: Member[]}} Edit */

export class Composer {
  #ui;
  #field;
  #fit;
  #drafts;
  #sent;
  /** @type {{conversation: Conversation, place: Place} | null} `place` gets the messages. */
  #open = null;
  /** @type {Message | null} The own message whose text stands in the field. */
  #edited = null;
  /** @type {Map<Place, Edit>} An unfinished edit waits while another place is open. */
  #edits = new Map();
  /** @type {Member[]} The people whom the edit mentions. */
  #editTaken = [];
  #offers;
  #tray;
  /** @type {Recorder | null} */
  #recorder = null;
  #hasPreloaded = false;

  /**
   * @param {Context} ui
   * @param {(place: Place) => unknown} sent Is called after each new message.
   */
  constructor(ui, sent) {
    const { part, guarded } = ui;
    this.#ui = ui;
    this.#field = /** @type {HTMLTextAreaElement} */ (part("text"));
    this.#fit = growing(ui, this.#field, part("composer"));
    this.#drafts = new Drafts(ui.chat);
    this.#offers = new MemberOffers(ui, this.#field, part("offers"), (taken) => {
      if (this.#edited) this.#editTaken = taken;
      else if (this.#open) this.#drafts.setMentioned(this.#open.place, taken);
    });
    this.#tray = new Tray(ui, part("tray"), () => this.#focus());
    this.#sent = sent;
    const submit = guarded((/** @type {Event} */ event) => this.#submit(event));
    /** @type {(id: string, work: () => unknown) => void} */
    const onClick = (id, work) => part(id).addEventListener("click", guarded(work));
    part("composer").addEventListener("submit", submit);
    onClick("end-subject", () => this.#endSubject());
    onClick("record", async () => (await this.#loadRecorder()).start());
    onClick("add-emoji", () => pickEmoji(ui, part("add-emoji"), (one) => this.insertText(one)));
    this.#field.addEventListener("input", () => {
      this.#fit();
      if (!this.#open || this.#edited) return;
      this.#drafts.set(this.#open.place, this.#field.value);
      if (this.#field.value) this.#open.conversation.typing();
    });
    this.#field.addEventListener("keydown", (event) => {
      if (isComposing(event) || this.#offers.takeKey(event)) return;
      if (sends(event)) submit(event);
      if (event.key === "ArrowUp") this.#editLast(event);
      if (event.key === "Escape" && this.#subject) {
        event.preventDefault();
        this.#endSubject();
      }
    });
    ui.listen(
      window,
      "beforeunload",
      (event) => (this.#edited || this.#edits.size) && event.preventDefault(),
    );
    watchFiles(ui, (files) => {
      this.#tray.add(files);
      this.#focus();
    });
  }

  /**
   * Show the draft of a conversation, or of its thread.
   * @param {Conversation} conversation
   * @param {Thread | null} thread
   */
  open(conversation, thread) {
    const place = thread ?? conversation;
    this.#keepEdit();
    this.#open = { conversation, place };
    this.#tray.open(place);
    this.#recorder?.open(place);
    const kept = this.#edits.get(place);
    this.#edits.delete(place);
    if (kept && !kept.message.isDeleted) this.#show(kept.message, kept);
    else this.#show(null);
  }

  /** @param {Place} place Return this element's object for it. A send ends only that one's jump. */
  #sender(place) {
    return (place === this.#open?.place && this.#ui.place) || place;
  }

  #keepEdit() {
    const message = this.#edited;
    // An edit that is on its way to the server is finished.
    if (!this.#open || !message || this.#field.readOnly) return;
    this.#edits.set(this.#open.place, { message, text: this.#field.value, taken: this.#editTaken });
  }

  close() {
    this.#keepEdit();
    this.#open = null;
    this.#recorder?.open(null);
  }

  /** @param {Message} [message] Let the draft answer this message, or none. */
  reply(message) {
    if (this.#open) this.#drafts.setAnswered(this.#open.place, message);
    this.#begin(null);
  }

  /** @param {Message} message Put its text into the field. The draft comes back afterwards. */
  edit(message) {
    this.#begin(message);
  }

  /** @param {string} text Write it at the caret, as if the user had typed it. */
  insertText(text) {
    this.#field.setRangeText(text, this.#field.selectionStart, this.#field.selectionEnd, "end");
    this.#field.focus();
    this.#field.dispatchEvent(new Event("input"));
  }

  /** @param {KeyboardEvent} event Arrow Up in an empty field edits the user's last message. */
  #editLast(event) {
    const hasModifier = event.altKey || event.ctrlKey || event.metaKey || event.shiftKey;
    const isEmpty = !this.#field.value && !this.#subject && !this.#tray.files.length;
    if (!this.#open || !isEmpty || hasModifier) return;
    const { chat } = this.#ui;
    const { messages, hasNewer } = this.#sender(this.#open.place);
    const last = messages.findLast((one) => one.sender === chat.uid && !isNotice(one));
    const writes = mayWrite(this.#ui, this.#open.conversation);
    if (hasNewer || !last || !writes || !mayEdit(chat, last)) return;
    event.preventDefault();
    this.edit(last);
  }

  /** Draw the parts above the field. Messages and members can change while the person writes. */
  draw() {
    if (!this.#open) return;
    const { part, say, chat } = this.#ui;
    const { conversation, place } = this.#open;
    const isEdit = this.#edited !== null;
    this.#offers.draw();
    if (isEdit || part("composer").hidden) this.#recorder?.stop();
    const showsNote = this.#showsNote;
    part("note").hidden = part("drop-note").hidden = !showsNote;
    this.#field.hidden = part("add-emoji").hidden = showsNote;
    const writes = mayWrite(this.#ui, conversation);
    part("send").hidden = !writes;
    const takesFiles = writes && !showsNote && !isEdit;
    const hasWaiting = this.#tray.files.length > 0;
    part("add-file").hidden = part("record").hidden = !takesFiles || !chat.files;
    // Without [files], a picture still fits into its message.
    part("add-picture").hidden = !takesFiles || Boolean(chat.files);
    part("tray").hidden = !takesFiles || !hasWaiting;
    const invitation = place === conversation ? "writeHere" : "replyInThread";
    const isCaption = this.#edited ? this.#edited.file : hasWaiting;
    this.#field.placeholder = say(isCaption ? "addCaption" : invitation);
    this.#drawSubject(conversation, place);
    this.#preload();
  }

  /**
   * @param {Conversation} conversation
   * @param {Place} place
   */
  #drawSubject(conversation, place) {
    const ui = this.#ui;
    const subject = this.#subject;
    // After a reload, an old message may be beyond the loaded ones.
    const answered =
      subject &&
      (conversation.find(subject.sequence) ??
        this.#sender(place).messages.find(({ id }) => id === subject.id));
    const message = this.#edited ?? answered;
    const text = message ? describe(ui, message, ui.chat.uid) : ui.say("earlier");
    ui.part("subject").hidden = !subject;
    ui.part("subject-text").textContent = subject ? text : "";
    if (!subject) return;
    const name = nameFor(ui, subject.sender, ui.chat.uid);
    ui.part("subject-title").textContent = ui.say(this.#edited ? "editing" : "replyTo", { name });
  }

  /** The message that the person edits or answers. */
  get #subject() {
    return this.#edited ?? (this.#open && this.#drafts.answered(this.#open.place));
  }

  get #showsNote() {
    return Boolean(this.#recorder?.hasNote) && !this.#edited;
  }

  /** Voice notes and pictures must work without a network, so their code comes before its use. */
  #preload() {
    const { chat, isReady } = this.#ui;
    if (this.#hasPreloaded || !isReady || chat.state !== "online") return;
    this.#hasPreloaded = true;
    (chat.files ? this.#loadRecorder() : import("../files/pictures.js")).catch(() => {});
  }

  async #loadRecorder() {
    const { Recorder } = await loaded(this.#ui, import("./recorder.js"));
    this.#recorder ??= new Recorder(this.#ui, () => this.draw());
    this.#recorder.open(this.#open?.place ?? null);
    return this.#recorder;
  }

  #focus() {
    this.draw();
    this.#field.focus();
  }

  #endSubject() {
    if (this.#edited) this.#begin(null);
    else this.reply();
  }

  /** @param {Message | null} edited */
  #begin(edited) {
    this.#show(edited);
    this.#field.focus();
  }

  /**
   * @param {Message | null} edited Show the text of this message, or else the draft.
   * @param {Edit} [kept] What the person has made of that text so far.
   */
  #show(edited, kept) {
    if (!this.#open) return;
    const { conversation, place } = this.#open;
    this.#edited = edited;
    if (edited) this.#editTaken = kept?.taken ?? uidsMentionedBy(edited).map((uid) => ({ uid }));
    this.#offers.open(conversation, edited ? this.#editTaken : this.#drafts.mentioned(place));
    this.#field.value = kept?.text ?? (edited ? wordsOf(edited) : this.#drafts.get(place));
    this.draw();
    this.#fit();
  }

  /** @param {Event} event */
  #submit(event) {
    event.preventDefault();
    if (!this.#open) return;
    const { conversation, place } = this.#open;
    if (this.#showsNote)
      return this.#recorder?.send(this.#sender(place), this.#drafts, () => this.#sent(place));
    this.#field.focus();
    const content = this.#field.value.trim();
    const edited = this.#edited;
    if (edited) return (content || edited.file) && this.#save(conversation, edited, content);
    const files = this.#tray.take();
    if (!content && !files.length) return;
    const replyTo = this.#drafts.answered(place);
    const mention = mentionsIn(this.#ui, content, this.#offers.members);
    this.#drafts.clear(place);
    this.#show(null);
    if (files.length)
      return this.#sendFiles(place, files, replyTo, captionFields(content, mention));
    this.#sender(place).send(content, { replyTo, mention });
    this.#sent(place);
  }

  /**
   * Store an edit. If the server refuses it, the new text stays in the field.
   * @param {Conversation} conversation
   * @param {Message} message
   * @param {string} content
   */
  async #save(conversation, message, content) {
    if (this.#field.readOnly) return;
    const before = wordsOf(message);
    const mention = mentionsAfterEdit(this.#ui, message, before, content, this.#offers.members);
    this.#field.readOnly = true;
    try {
      if (content !== before) await conversation.edit(message, content, { mention });
      if (this.#edited === message) this.#show(null);
    } finally {
      this.#field.readOnly = false;
    }
  }

  /**
   * The first picture gets the fields of the `caption`, or else the first file.
   * @param {Place} place
   * @param {File[]} files
   * @param {Message | undefined} replyTo
   * @param {Caption} caption
   */
  async #sendFiles(place, files, replyTo, caption) {
    const first = Math.max(0, files.findIndex(isPicture));
    for (const [index, file] of files.entries()) {
      const fields = index === first ? caption : {};
      if (this.#ui.chat.files) this.#sender(place).sendFile(file, { replyTo, fields });
      else {
        const payload = await this.#shrunk(file, fields).catch(this.#ui.tell);
        if (payload) this.#sender(place).send(payload, { replyTo });
        else if (fields.content) this.#giveBack(place, fields.content, replyTo);
      }
      this.#sent(place);
    }
  }

  /**
   * Return the payload that has a picture inside, or nothing if the browser cannot read it.
   * @param {File} file
   * @param {Payload} fields
   */
  async #shrunk(file, fields) {
    const ui = this.#ui;
    const { picturePayload } = await loaded(ui, import("../files/pictures.js"));
    return picturePayload(file, fields).catch(() => ui.toast(ui.say("onlyPictures"), "bad"));
  }

  /**
   * Put the caption of a picture that was not sent in front of the draft.
   * @param {Place} place
   * @param {string} text
   * @param {Message} [replyTo]
   */
  #giveBack(place, text, replyTo) {
    this.#drafts.set(place, `${text} ${this.#drafts.get(place)}`.trim());
    this.#drafts.setAnswered(place, this.#drafts.answered(place) ?? replyTo);
    if (place === this.#open?.place && !this.#edited) this.#show(null);
  }
}

/**
 * True for the key that sends. A phone has no Shift+Enter, so there Enter makes a line.
 * @param {KeyboardEvent} event
 */
const sends = ({ key, shiftKey, ctrlKey, metaKey }) =>
  key === "Enter" && !shiftKey && (ctrlKey || metaKey || !matchMedia("(pointer: coarse)").matches);

/** @typedef {{content?: string, mention?: {all: 1} | {uids: string[]}}} Caption */

/**
 * A caption has the same fields as a text.
 * @param {string} content
 * @param {string[] | "all"} mention
 * @returns {Caption}
 */
function captionFields(content, mention) {
  if (!mention.length) return content ? { content } : {};
  return { content, mention: mention === "all" ? { all: 1 } : { uids: mention } };
}

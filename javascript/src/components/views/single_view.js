// The view of <zmqim-conversation>. It shows the conversation that the attributes name.

import { GROUP } from "../../client/message.js";
import { watchNotices } from "../community/notices.js";
import { Frame } from "./frame.js";
import { Talk } from "./talk.js";
import { talkLayout } from "./talk_layout.js";

/** @import { Conversation } from "../../client/conversation.js" */
/** @import { ChatError } from "../../client/errors.js" */
/** @import { Context } from "../context.js" */
/** @import { Problem } from "../elements/problems.js" */

export class SingleView {
  #ui;
  #frame;
  /** @type {Conversation | null} */
  #wanted = null;
  /**
   * After a refusal: whether the user's list had the conversation then. Otherwise null.
   * @type {boolean | null}
   */
  #wasListed = null;

  /** @param {Context} ui */
  constructor(ui) {
    this.#ui = ui;
    this.#frame = new Frame(ui, talkLayout(ui));
    this.talk = new Talk(ui, null);
    // Requests to join are for <zmqim-chat>, which can answer them.
    watchNotices(
      ui,
      (/** @type {Record<string, unknown>} */ data) =>
        data.kind !== "requests" && data.channel_id === this.#wanted?.id,
    );
  }

  /** @param {Problem | null} problem */
  showProblem(problem) {
    this.#frame.showProblem(problem);
  }

  takeMove() {
    this.talk.takeMove();
  }

  draw() {
    const { host, chat, isReady } = this.#ui;
    const wanted =
      isReady && host.channel
        ? chat.conversation({ id: host.channel, type: host.type ?? GROUP })
        : null;
    // A backend may add the user only after the page has loaded.
    const hasJoined = this.#wasListed === false && this.#isListed;
    if (wanted !== this.#wanted || hasJoined) this.#show(wanted);
    else if (this.talk.open?.isGone) this.#refuse();
    this.talk.draw();
    this.#frame.drawIdle(this.talk.open ? null : this.#wanted ? "notMember" : "");
  }

  get #isListed() {
    const wanted = this.#wanted;
    return wanted !== null && !wanted.isGone && this.#ui.chat.conversations.includes(wanted);
  }

  /** @param {Conversation | null} wanted */
  async #show(wanted) {
    this.#wanted = wanted;
    this.#wasListed = null;
    if (!wanted) return this.talk.leave();
    try {
      await this.talk.show(wanted, { focus: false });
    } catch (thrown) {
      const error = /** @type {ChatError} */ (thrown);
      if (wanted !== this.#wanted || error.code === "ended" || this.#ui.signal.aborted) return;
      const hint =
        "Check the attributes channel and type, and let your backend add the user to the channel.";
      console.error(`zmqim: cannot open ${wanted.id}: ${error.message}. ${hint}`);
      this.#ui.emit("error", { error, code: error.code, hint });
      this.#refuse();
    }
  }

  #refuse() {
    this.#wasListed = this.#isListed;
    this.talk.leave();
  }
}

// <zmqim-conversation>: one conversation, for the page of an order, a ticket or an assistant.

import { GROUP } from "../../client/message.js";
import { retain } from "../../client/react/holder.js";
import { liveView } from "../live/on_demand.js";
import { CONTROLS } from "../styles/controls.js";
import { MESSAGE_STYLE } from "../styles/messages.js";
import { TALK_STYLE } from "../styles/talk.js";
import { THEME } from "../styles/theme.js";
import { SingleView } from "../views/single_view.js";
import { TalkElement } from "./talk_element.js";

/** @import { Context } from "../context.js" */

/**
 * One conversation, for the page of an order, a ticket or an assistant. For a group, your backend
 * must make the user a member.
 *
 * With `watch`, the element shows a live room. Without a token, or if `token-url` answers 401, it
 * watches as a guest. Hosts moderate in a message's menu and in the room's settings.
 *
 * The room's list holds still while the reader scrolls up, points at it, or has a menu open. Only
 * pinned texts and those of hosts get links. Pictures and files show as a word, and a click on the
 * word opens a host's file. The element renders five times a second, and not at all in a hidden
 * tab. A screen reader gets at most one message in five seconds.
 * @slot login - Stands in place of the message field for the guest of a live room.
 * @csspart message - Each message of a live room.
 * @csspart host-message - Each message of a host.
 * @csspart pinned - The pinned message of a live room.
 * @csspart viewers - The number of viewers.
 * @csspart heart - The button that sends a heart.
 */
export class ConversationElement extends TalkElement {
  static observedAttributes = [...TalkElement.observedAttributes, "channel", "type", "watch"];
  static styles = [THEME, CONTROLS, TALK_STYLE, MESSAGE_STYLE];

  constructor() {
    super();
    /**
     * The id of a group or a live room, or the uid of the other person.
     * @attr channel
     * @type {string | undefined}
     */
    this.channel;
    /**
     * The channel type: 1 for a direct chat, 2 (default) for a group, and 9 for a live room.
     * @attr type
     * @type {number | undefined}
     */
    this.type;
    /**
     * Watch `channel` as a live room.
     * @attr watch
     * @type {boolean | undefined}
     */
    this.watch;
  }

  /**
   * @protected
   * @param {Context} ui
   * @returns {import("./client_element.js").View}
   */
  createView(ui) {
    if (this.watch) return liveView(ui);
    if (!ui.isReady) openBesideList(ui);
    return new SingleView(ui);
  }
}

/**
 * The view waits for the user's list. Reading the messages at the same time saves a round trip.
 * @param {Context} ui
 */
function openBesideList(ui) {
  function open() {
    const { channel: id, type = GROUP } = ui.host;
    if (!id || ui.isReady) return;
    const conversation = ui.chat.conversation({ id, type });
    const release = retain(conversation);
    conversation.open().catch(() => {}); // The view opens it too, and reports a failure.
    ui.chat.ready.catch(() => {}).then(() => setTimeout(release));
  }
  // The client outdates all earlier reads when it gets this event.
  const stop = ui.on("event", ({ type }) => {
    if (type !== "message_updates.ready") return;
    stop();
    ui.later(open, 0);
  });
}

TalkElement.addAttributes(ConversationElement, { channel: String, type: Number, watch: Boolean });

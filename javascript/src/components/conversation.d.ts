import { TalkElement } from "./elements/types.js";

/** `<zmqim-conversation>`: one conversation. */
export class ConversationElement extends TalkElement {
  /** The id of a group, or the uid of the other person. */
  channel?: string;
  /** 1 for a person, 2 (default) for a group. */
  type?: number;
}

declare global {
  interface HTMLElementTagNameMap {
    "zmqim-conversation": ConversationElement;
  }
}

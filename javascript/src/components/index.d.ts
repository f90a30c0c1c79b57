import type { Channel } from "zmqim";
import { TalkElement } from "./elements/types.js";

export { BadgeElement } from "./badge.js";
export { ConversationElement } from "./conversation.js";
export type { ElementEvents, People, Renderer, Texts } from "./elements/types.js";

/** `<zmqim-chat>`: the list of conversations and the open one. */
export class ChatElement extends TalkElement {
  findPeople?: (
    words: string,
  ) => Promise<{ uid: string; name?: string }[]> | { uid: string; name?: string }[];
  /** Return the address of the app's page that calls `join(code)`. */
  inviteAddress?: (code: string) => string;
  /** With this function, the profile has the button "Log out". */
  logOut?: () => unknown;
  /** True while the element shows the list or the conversation, but not both. */
  readonly isNarrow: boolean;
  /** Show a conversation, or with null the list. `thread` and `message` are sequences. */
  open(
    channel: Channel | null,
    options?: { thread?: number; message?: number; focus?: boolean },
  ): Promise<void>;
  /** Show the group of an invite link, and let the user join it. */
  join(code: string): Promise<void>;
}

declare global {
  interface HTMLElementTagNameMap {
    "zmqim-chat": ChatElement;
  }
}

// The types of the elements that JavaScript cannot declare. tsc makes the others.

import type { Chat, Conversation, Message, Payload } from "zmqim";
import type { Thread } from "zmqim/threads";
import type { BadgeElement } from "./badge_element.js";
import type { ChatElement } from "./chat_element.js";
import type { ConversationElement } from "./conversation_element.js";

/** A text is a string, or has a string for each plural form of its `{count}`. */
export type Texts = Record<string, string | Partial<Record<Intl.LDMLPluralRule, string>>>;

/**
 * Return the content of a message, or nothing for the usual content. With `watch`, `conversation`
 * is the live room, here and in `MessageMenu`.
 */
export type Renderer = (
  message: Message,
  place: { chat: Chat; conversation: Conversation },
) => Node | null | undefined;

/** What the app knows of its users. An empty result leaves the answer to the element. */
export interface People {
  nameOf?(uid: string): string | undefined;
  /** The line below the name of a person who is offline. */
  aboutOf?(uid: string): string | undefined;
  /** A short form of the uid, for mentions and the search. */
  handleOf?(uid: string): string | undefined;
  /** The uid for a typed name that the user does not know yet. */
  uidFor?(name: string): string | undefined;
  /** False keeps a person out of the offers of "New chat". */
  isOffered?(uid: string): boolean;
}

/** An entry of a message's menu. The built-in entries "react" and "readers" have only a name. */
export interface MenuEntry {
  name?: string;
  text?: string;
  run?: () => unknown;
}

/** Return the entries of a message's menu. It gets the built-in ones. */
export type MessageMenu = (
  entries: MenuEntry[],
  about: { message: Message; conversation: Conversation },
) => MenuEntry[] | undefined;

export interface ElementEvents {
  "zmqim-open": CustomEvent<{ conversation: Conversation | null; thread: Thread | null }>;
  "zmqim-unread": CustomEvent<{ count: number }>;
  "zmqim-error": CustomEvent<{ error: Error; code: string; hint: string }>;
  "zmqim-link": CustomEvent<{ href: string }>;
  "zmqim-back": CustomEvent<{ conversation: Conversation; thread: Thread | null }>;
  "zmqim-reconnect": CustomEvent<object>;
  "zmqim-added": CustomEvent<{ conversation: Conversation; uids: string[]; notice: Payload }>;
  "zmqim-erased": CustomEvent<object>;
}

declare global {
  interface GlobalEventHandlersEventMap extends ElementEvents {}
  interface HTMLElementTagNameMap {
    "zmqim-badge": BadgeElement;
    "zmqim-chat": ChatElement;
    "zmqim-conversation": ConversationElement;
  }
}

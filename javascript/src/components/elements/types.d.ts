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

/** Your app's own facts about its users. After an empty result, the element uses its own. */
export interface People {
  /** A name in place of the profile's name. */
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

/** What a chat is about, such as a listing or an order. The card shows each text as plain text. */
export interface Subject {
  title: string;
  /** A second line, such as the price. */
  text?: string;
  /** The `http(s)` address or the path of a picture. */
  picture?: string;
  /** The `http(s)` address or the path that a click opens in a new tab. */
  link?: string;
}

/** An entry of a message's menu. The built-in entries "react" and "readers" have only a name. */
export interface MenuEntry {
  name?: string;
  text?: string;
  run?: () => unknown;
}

/**
 * Gets the built-in entries of a message's menu, and returns the entries to show. The built-in
 * names are `react`, `reply`, `thread`, `copy`, `reactors`, `forward`, `pin`, `edit`, `recall`,
 * `report` and `readers`. A live room has `pin`, `delete`, `mute`, `ban`, `report` and `block`.
 * Removing an entry takes no permission from the user.
 */
export type MessageMenu = (
  entries: MenuEntry[],
  about: { message: Message; conversation: Conversation },
) => MenuEntry[] | undefined;

/** All events bubble. The type of each event shows its `detail`. */
export interface ElementEvents {
  /** Another conversation or thread shows. `conversation` is null for the list. */
  "zmqim-open": CustomEvent<{ conversation: Conversation | null; thread: Thread | null }>;
  /** The number of unread messages has changed. */
  "zmqim-unread": CustomEvent<{ count: number }>;
  /** Something has failed. */
  "zmqim-error": CustomEvent<{ error: Error; code: string; hint: string }>;
  /** The user clicks a link in a message, or the subject card. `preventDefault()` cancels this. */
  "zmqim-link": CustomEvent<{ href: string }>;
  /** The user clicks a name, and the person's card is about to open. `preventDefault()` cancels this. */
  "zmqim-person": CustomEvent<{ uid: string }>;
  /** The user clicks a back arrow. `preventDefault()` cancels this. */
  "zmqim-back": CustomEvent<{ conversation: Conversation; thread: Thread | null }>;
  /** The user clicks "Try again" after a rejected login. `preventDefault()` cancels this. */
  "zmqim-reconnect": CustomEvent<object>;
  /** The element is about to send a notice about new members. `preventDefault()` cancels this. */
  "zmqim-added": CustomEvent<{ conversation: Conversation; uids: string[]; notice: Payload }>;
  /**
   * The user has deleted the account, and the element is about to say so. `preventDefault()`
   * cancels this.
   */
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

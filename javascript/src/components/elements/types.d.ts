// The types that all elements share.

import type { Chat, Conversation, Message, Options, Payload } from "zmqim";
import type { Thread } from "zmqim/threads";

/** A text is a string, or has a string for each plural form of its `{count}`. */
export type Texts = Record<string, string | Partial<Record<Intl.LDMLPluralRule, string>>>;

/** Return the content of a message, or nothing for the usual content. */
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

export class ClientElement extends HTMLElement {
  address?: string;
  uid?: string;
  deviceFlag?: number;
  /** Null says that nobody is logged in. */
  token?: () => string | null | Promise<string | null>;
  /** The address that answers with the user's token. */
  tokenUrl?: string;
  /** The page's title begins with the number of unread messages. */
  titleCount?: boolean;
  /** A hidden tab plays a sound for a new message. */
  sound?: boolean;
  /** Further options of the client, such as `offline`. */
  options?: Partial<Options>;
  /** The client in use. Set it to share a client of your own. */
  get chat(): Chat | null;
  set chat(chat: Chat | null | undefined);
  theme?: "light" | "dark" | "auto";
  texts?: Texts;
}

export class TalkElement extends ClientElement {
  readonly conversation: Conversation | null;
  /** By the `type` of a payload. */
  renderers?: Record<number, Renderer>;
  /** Draws Markdown in place of the built-in renderer. */
  markdown?: (text: string, message: Message) => Node;
  /** By default only streamed answers are Markdown. */
  usesMarkdown?: (message: Message) => boolean | undefined;
  people?: People;
  /** The browser's Back button leaves a conversation, a thread or a picture. */
  backButton?: boolean;
  messageMenu?: MessageMenu;
  /** Write a text into the message field, at the caret. */
  insertText(text: string): void;
}

declare global {
  interface GlobalEventHandlersEventMap extends ElementEvents {}
}

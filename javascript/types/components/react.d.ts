// The types of the elements in JSX. `import "zmqim/components/react"` also registers the elements.

import type { DetailedHTMLProps, HTMLAttributes } from "react";
import type { BadgeElement, ChatElement, ConversationElement } from "./index.js";

export * from "./index.js";

type Methods = "open" | "join" | "insertText";
type OwnNames<Kind> = Exclude<
  keyof Kind,
  keyof HTMLElement | Methods | "conversation" | "isNarrow"
>;
/** React 19 passes `onzmqim-open` to `addEventListener("zmqim-open")`. */
type Listeners = {
  [Name in keyof HTMLElementEventMap as Name extends `zmqim-${string}` ? `on${Name}` : never]?: (
    event: HTMLElementEventMap[Name],
  ) => void;
};
type Props<Kind> = DetailedHTMLProps<HTMLAttributes<Kind>, Kind> &
  Listeners & { [Name in OwnNames<Kind>]?: Kind[Name] | undefined };

declare module "react" {
  namespace JSX {
    interface IntrinsicElements {
      "zmqim-chat": Props<ChatElement>;
      "zmqim-conversation": Props<ConversationElement>;
      "zmqim-badge": Props<BadgeElement>;
    }
  }
}

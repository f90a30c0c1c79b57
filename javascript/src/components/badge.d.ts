import { ClientElement } from "./elements/types.js";

/** `<zmqim-badge>`: the number of unread messages. */
export class BadgeElement extends ClientElement {}

declare global {
  interface HTMLElementTagNameMap {
    "zmqim-badge": BadgeElement;
  }
}

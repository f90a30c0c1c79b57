export class BadgeElement extends ClientElement {
    /**
     * @protected
     * @param {Context} ui
     */
    protected createView(ui: Context): {
        draw(): void;
    };
}
import { ClientElement } from "./client_element.js";
import type { Context } from "../context.js";

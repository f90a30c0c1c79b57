/**
 * @param {ConstructorParameters<typeof Admin>} given
 * @returns {Admin}
 */
export function adminOf(api: import("../network/api.js").Api, channel: import("../message.js").Channel): Admin;
export function loadShapes(): Promise<typeof import("../community/shapes.js")>;
import type { Admin } from "./admin.js";

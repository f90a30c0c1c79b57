/**
 * @param {ConstructorParameters<typeof Admin>} given
 * @returns {Admin}
 */
export function adminOf(api: import("../network/api.js").Api, channel: import("../message.js").Channel): Admin;
import type { Admin } from "./admin.js";

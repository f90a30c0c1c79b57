// Few users manage a group, so the code of these calls loads with the first one.

/** @import { Admin } from "./admin.js" */

/** @type {(keyof Admin)[]} */
const CALLS = [
  "createLink",
  "links",
  "revokeLink",
  "requests",
  "decide",
  "setRules",
  "mute",
  "reports",
  "resolve",
  "audit",
];

export const loadShapes = () => import("../community/shapes.js");

/**
 * @param {ConstructorParameters<typeof Admin>} given
 * @returns {Admin}
 */
export function adminOf(...given) {
  /** @type {any} */
  const admin = {};
  for (const name of CALLS) {
    admin[name] = async (/** @type {unknown[]} */ ...values) =>
      /** @type {any} */ (new (await import("./admin.js")).Admin(...given))[name](...values);
  }
  return admin;
}

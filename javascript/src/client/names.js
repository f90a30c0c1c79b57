// Cleans the names that users choose. The server has the same rules in zmqim/base/formats/names.py.

const NAME_LENGTH_MAX = 255;
const ENDING_LENGTH = 16;
/** Characters that break a line, or turn the text around them. */
const CONTROL = /[\p{Cc}\p{Cs}\u2028-\u202e\u2066-\u2069]/gu;

/** @param {string} text A name or an id. */
export const plainLine = (text) => text.replace(CONTROL, "");

/**
 * Return an id as a name for people: on one line, and without the prefix of the user's tenant.
 * @param {string} id
 * @param {{tenantPrefix: string}} api
 */
export const shortId = (id, { tenantPrefix }) =>
  plainLine((id.startsWith(tenantPrefix) && id.slice(tenantPrefix.length)) || id);

/**
 * Return a name without folders, and without characters that hide its true ending.
 * @param {string} given
 */
export function plainFileName(given) {
  const last = plainLine(given.split(/[/\\]/).at(-1) ?? "");
  const letters = [...last.replace(/\p{Bidi_Control}/gu, "").trim()];
  const surplus = Math.max(0, letters.length - NAME_LENGTH_MAX);
  letters.splice(NAME_LENGTH_MAX - ENDING_LENGTH, surplus);
  return letters.some((one) => one !== ".") ? letters.join("") : "";
}

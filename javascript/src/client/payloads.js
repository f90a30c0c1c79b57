// Payloads of messages: JSON in base64, as the apps of WuKongIM write them.

/**
 * Return a payload as the HTTP API wants it.
 * @param {object} payload
 */
export const encoded = (payload) => btoa(unescape(encodeURIComponent(JSON.stringify(payload))));

/**
 * Return the bytes of a base64 payload.
 * @param {string} payload
 */
export const bytesOf = (payload) => Uint8Array.from(atob(payload), (sign) => sign.charCodeAt(0));

/**
 * Return the JSON in a base64 payload, or an object without a type if there is no JSON in it.
 * @param {string} payload
 */
export function decoded(payload) {
  try {
    // Hermes long had no TextDecoder. The other way reads only valid UTF-8.
    const text = globalThis.TextDecoder
      ? new TextDecoder().decode(bytesOf(payload))
      : decodeURIComponent(escape(atob(payload)));
    return JSON.parse(text) ?? {};
  } catch {
    return {};
  }
}

// Tells the keys of an input method from those that are meant for the page.

const INPUT_METHOD_KEY = 229;

/**
 * True if a key belongs to an input method, such as the Enter that confirms a Chinese word. Safari
 * reports this key after the composition has ended, so only the key code tells.
 * @param {KeyboardEvent} event
 */
export const isComposing = (event) => event.isComposing || event.keyCode === INPUT_METHOD_KEY;

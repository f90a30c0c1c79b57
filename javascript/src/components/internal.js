// What the page /chat/ uses beside the elements. It may change in any release.

export { ask, field } from "./dialogs/dialogs.js";
export { TEXTS } from "./texts/chat.js";
export { INBOX_TEXTS } from "./texts/inbox.js";
export { isComposing } from "./writing/keys.js";

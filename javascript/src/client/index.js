// The client of zmqim, for browsers, Node.js and React Native. See docs/build/javascript.md.

export { Chat } from "./chat.js";
export { Conversation } from "./conversation.js";
export { ChatError } from "./errors.js";
export { GROUP, Message, PERSON, SYSTEM_UID } from "./message.js";
export { finishLogouts } from "./network/logouts.js";

/** @typedef {import("./chat.js").Options} Options */
/** @typedef {import("./community/shapes.js").Link} Link */
/** @typedef {import("./community/shapes.js").Report} Report */
/** @typedef {import("./community/shapes.js").Rules} Rules */
/** @typedef {import("./files/shapes.js").Attachment} Attachment */
/** @typedef {import("./live/live_room.js").LiveRoom} LiveRoom */
/** @typedef {import("./network/transfer.js").Source} Source */
/** @typedef {import("./message.js").Button} Button */
/** @typedef {import("./message.js").Channel} Channel */
/** @typedef {import("./message.js").Lane} Lane */
/** @typedef {import("./message.js").Stream} Stream */
/** @typedef {import("./message.js").Payload} Payload */
/** @typedef {import("./state/members.js").Member} Member */
/** @typedef {import("./state/members.js").Role} Role */
/** @typedef {import("./state/people.js").Profile} Profile */

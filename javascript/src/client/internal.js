// What the gateway's own pages use beside the client's entry points. It may change in any release.

export { attachmentIn, fileIdIn, stringOf } from "./files/shapes.js";
export { PERSON, randomDigits } from "./message.js";
export { jsonOf } from "./network/api.js";
export { postFile } from "./network/transfer.js";
export { UserStore } from "./offline/user_store.js";
export { bytesOf, decoded, encoded } from "./payloads.js";
export { sleep, within } from "./tasks.js";

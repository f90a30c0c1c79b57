export { jsonOf } from "./network/api.js";
export { postFile } from "./network/transfer.js";
export { UserStore } from "./offline/user_store.js";
export { attachmentIn, fileIdIn, stringOf } from "./files/shapes.js";
export { PERSON, randomDigits } from "./message.js";
export { bytesOf, decoded, encoded } from "./payloads.js";
export { sleep, within } from "./tasks.js";

/** @typedef {import("../message.js").Json} Json */
/**
 * Return the SDK's `messageUploadTaskCallback`. The tasks run one after the other.
 * @param {import("../wukong.js").Sdk} wk
 * @param {import("../network/api.js").Api} api
 * @returns {(message: Json) => object}
 */
export function uploadHook({ WKSDK, MessageTask, MessageStatus, TaskStatus }: import("../wukong.js").Sdk, api: import("../network/api.js").Api): (message: Json) => object;
export type Json = import("../message.js").Json;

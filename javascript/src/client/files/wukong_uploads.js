// The upload hook of wukongimjssdk.

import { asChatError } from "../errors.js";

/** @typedef {import("../message.js").Json} Json */

/**
 * Return the SDK's `messageUploadTaskCallback`. The tasks run one after the other.
 * @param {import("../wukong.js").Sdk} wk
 * @param {import("../network/api.js").Api} api
 * @returns {(message: Json) => object}
 */
export function uploadHook({ WKSDK, MessageTask, MessageStatus, TaskStatus }, api) {
  const { sendingQueues } = WKSDK.shared().chatManager;
  let last = Promise.resolve();

  class Upload extends MessageTask {
    /** @type {import("../errors.js").ChatError | null} */
    problem = null;
    #packet;
    #share = 0;
    /** @type {AbortController | null} Null unless the task waits or runs. */
    #ending = null;

    /** @param {Json} message */
    constructor(message) {
      super(message);
      // At each connect the SDK sends its whole queue, also the messages that have no file yet.
      this.#packet = sendingQueues.get(message.clientSeq);
      sendingQueues.delete(message.clientSeq);
    }

    start() {
      if (this.#ending || this.status === TaskStatus.success) return;
      const { signal } = (this.#ending = new AbortController());
      this.problem = null;
      this.message.status = MessageStatus.Wait;
      const run = last.then(() => this.#run(signal));
      last = run.catch(console.error); // An error of the app's listener must not stop later tasks.
      this.#report(TaskStatus.wait);
    }

    cancel() {
      if (!this.#ending) return;
      this.#ending.abort();
      this.#end(TaskStatus.cancel);
    }

    progress() {
      return this.#share;
    }

    /** @param {AbortSignal} signal */
    async #run(signal) {
      const { content, channel, clientMsgNo, clientSeq } = this.message;
      const { file } = content;
      const query = {
        channel_id: channel.channelID,
        channel_type: channel.channelType,
        client_msg_no: clientMsgNo,
        name: file.name || "file",
      };
      const onProgress = (/** @type {number} */ share) => {
        this.#share = share;
        if (!signal.aborted) this.#report(TaskStatus.processing);
      };
      const stored = await api
        .upload("/file/upload", query, { file, signal, onProgress })
        .catch(asChatError);
      if (signal.aborted) return;
      if (stored instanceof Error) {
        this.problem = asChatError(stored);
        return this.#end(TaskStatus.fail);
      }
      content.remoteUrl = stored.url;
      Reflect.set(content, "url", stored.url); // The app's own class may have only a getter.
      if (stored.width && !content.width)
        Object.assign(content, { width: stored.width, height: stored.height });
      sendingQueues.set(clientSeq, this.#packet);
      this.#end(TaskStatus.success);
    }

    /** @param {number} status */
    #end(status) {
      this.#ending = null;
      if (status !== TaskStatus.success) this.message.status = MessageStatus.Fail;
      this.#report(status);
    }

    /** @param {number} status */
    #report(status) {
      this.status = status;
      this.update();
    }
  }

  return (message) => new Upload(message);
}

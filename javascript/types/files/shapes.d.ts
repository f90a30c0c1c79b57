/**
 * @param {Payload} payload Any client may have written it.
 * @returns {Attachment | null}
 */
export function attachmentIn(payload: Payload): Attachment | null;
export const PICTURE: number;
export const GIF: number;
export const VOICE: number;
export const VIDEO: number;
export const FILE: number;
/** @type {Map<unknown, Attachment["kind"]>} */
export const KINDS: Map<unknown, Attachment["kind"]>;
export function stringOf(value: unknown): string;
export function fileIdIn(url: unknown): string;
export type Payload = import("../message.js").Payload;
/**
 * The file of a message, as its sender describes it. Each number is 0 if it is unknown.
 */
export type Attachment = {
    /**
     * The payload has WuKongIM's `type` 2 (or 3
     * for a GIF), 4, 5 or 8.
     */
    kind: "picture" | "audio" | "video" | "file";
    /**
     * For `Chat.fileAddress` and `Chat.download`. Empty during the upload.
     */
    url: string;
    /**
     * The url of a video's still picture.
     */
    cover: string;
    name: string;
    /**
     * `Conversation.edit` with a string changes it.
     */
    caption: string;
    /**
     * In bytes.
     */
    size: number;
    width: number;
    height: number;
    /**
     * The duration of audio or video.
     */
    seconds: number;
};

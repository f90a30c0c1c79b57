/**
 * Return the length, the size and a still picture, or null if nothing here can play the file.
 * @param {Blob} file
 */
export function measure(file: Blob): Promise<{
    width: number;
    height: number;
    seconds: number;
    cover: Blob | null;
    isSound: boolean;
} | null>;
/**
 * Add the results of `measure` to a payload.
 * @param {import("../message.js").Payload} payload
 * @param {boolean} isVoice
 * @param {NonNullable<Awaited<ReturnType<typeof measure>>>} media
 * @param {(cover: Blob) => Promise<{url: string} | null>} storeCover
 */
export function describe(payload: import("../message.js").Payload, isVoice: boolean, { width, height, seconds, cover }: NonNullable<Awaited<ReturnType<typeof measure>>>, storeCover: (cover: Blob) => Promise<{
    url: string;
} | null>): Promise<void>;

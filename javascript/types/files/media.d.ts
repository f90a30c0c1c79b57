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

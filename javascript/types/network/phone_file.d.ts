/**
 * Return the bytes, or null if the file is too large or cannot be read so.
 * @param {import("./transfer.js").FileAddress} file
 */
export function openPhoneFile({ uri, type, size }: import("./transfer.js").FileAddress): Promise<{
    size: number;
    type: string;
    slice(start?: number, end?: number, contentType?: string): Blob;
    /** The memory is free only when each view is closed, or at a late garbage collection. */
    close: () => void;
} | null>;

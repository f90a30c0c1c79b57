/**
 * @param {string} url
 * @param {Record<string, string>} login The header that has the token or key.
 * @param {Transfer} transfer
 */
export function postFile(url: string, login: Record<string, string>, { file, signal, onProgress }: Transfer): Promise<Response>;
/**
 * React Native reads a file at an address by itself.
 */
export type FileAddress = {
    uri: string;
    name?: string;
    type?: string;
    size?: number;
};
export type Source = (Blob & {
    name?: string;
}) | FileAddress;
export type Transfer = {
    file: Source;
    signal?: AbortSignal | undefined;
    /**
     * Gets the sent share, from 0 to 1.
     */
    onProgress?: ((share: number) => void) | undefined;
    /**
     * The addresses of the file's resumable uploads.
     */
    places?: Record<string, string> | undefined;
    /**
     * Runs when `places` has a new address.
     */
    onPlace?: (() => void) | undefined;
};
export type Poster = (url: string, headers: Record<string, string>, transfer: Required<Omit<Transfer, "places" | "onPlace">>) => Promise<Response>;

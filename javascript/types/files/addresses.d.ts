export class Addresses {
    /** @param {import("../network/api.js").Api} api */
    constructor(api: import("../network/api.js").Api, changed?: () => void);
    /**
     * Return an address without asking the server, or null for an unsafe url.
     * @param {string} url
     * @param {Variant} [variant]
     */
    plain(url: string, { thumbnail, download }?: Variant, query?: string): string | null;
    /**
     * Return the address, "" while its signature is missing, or null if there is no address.
     * @param {string} url
     * @param {Variant} [variant]
     */
    known(url: string, variant?: Variant): string | null;
    signWanted: () => Promise<void>;
    #private;
}
/**
 * `thumbnail` chooses a picture's small version. `download` makes a browser save the file.
 */
export type Variant = {
    thumbnail?: boolean;
    download?: boolean;
};
export type Signature = {
    query: string | null;
    renewAt: number;
    endsAt: number;
};

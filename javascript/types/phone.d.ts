/** @typedef {import("./chat.js").Chat} Chat */
/** @typedef {import("./session.js").Lifecycle} Lifecycle */
/**
 * @typedef {object} AppState React Native's `AppState`.
 * @property {string | null | undefined} currentState
 * @property {(name: "change", listener: (state: string) => void) => {remove(): void}} addEventListener
 */
/**
 * @typedef {object} NetInfo The default export of the package netinfo.
 * @property {(listener: (state: {type: string, isConnected: boolean | null}) => void) => () => void} addEventListener
 */
/**
 * @typedef {object} Asset A file as the usual pickers describe it.
 * @property {string} [uri]
 * @property {string | null} [name]
 * @property {string | null} [fileName]
 * @property {string | null} [type]
 * @property {string | null} [mimeType]
 * @property {number | null} [size]
 * @property {number | null} [fileSize]
 * @property {Blob} [file] Expo's pickers give it in a browser.
 */
/**
 * @typedef {object} Device The fields of /me/notifications/register.
 * @property {"fcm" | "apns" | "webhook"} service
 * @property {string} token
 * @property {string} [app]
 * @property {boolean} [sandbox]
 * @property {boolean} [is_fid]
 * @property {string} [language]
 */
/**
 * Return the option `lifecycle` for React Native.
 * @param {AppState} appState
 * @param {NetInfo} [netInfo] With it, the client connects as soon as there is a new network.
 * @returns {Lifecycle}
 */
export function appLifecycle(appState: AppState, netInfo?: NetInfo): Lifecycle;
/**
 * Return the option `lifecycle` for a page. On a phone or tablet, a hidden page then sleeps.
 * @returns {Lifecycle}
 */
export function pageLifecycle(): Lifecycle;
/**
 * Return the file for `sendFile` or `setAvatar`.
 * @param {Asset} asset
 * @returns {import("./network/transfer.js").Source}
 */
export function pickedFile({ file, uri, name, fileName, type, mimeType, size, fileSize }: Asset): import("./network/transfer.js").Source;
/**
 * Register the phone for notifications, as soon as the chat is online. A logout on the server ends
 * a registration, so each later connection renews it.
 * @param {Chat} chat
 * @param {Device} device
 * @returns {Promise<{unregister(): Promise<void>}>}
 */
export function registerDevice(chat: Chat, device: Device): Promise<{
    unregister(): Promise<void>;
}>;
export type Chat = import("./chat.js").Chat;
export type Lifecycle = import("./session.js").Lifecycle;
/**
 * React Native's `AppState`.
 */
export type AppState = {
    currentState: string | null | undefined;
    addEventListener: (name: "change", listener: (state: string) => void) => {
        remove(): void;
    };
};
/**
 * The default export of the package netinfo.
 */
export type NetInfo = {
    addEventListener: (listener: (state: {
        type: string;
        isConnected: boolean | null;
    }) => void) => () => void;
};
/**
 * A file as the usual pickers describe it.
 */
export type Asset = {
    uri?: string | undefined;
    name?: string | null | undefined;
    fileName?: string | null | undefined;
    type?: string | null | undefined;
    mimeType?: string | null | undefined;
    size?: number | null | undefined;
    fileSize?: number | null | undefined;
    /**
     * Expo's pickers give it in a browser.
     */
    file?: Blob | undefined;
};
/**
 * The fields of /me/notifications/register.
 */
export type Device = {
    service: "fcm" | "apns" | "webhook";
    token: string;
    app?: string | undefined;
    sandbox?: boolean | undefined;
    is_fid?: boolean | undefined;
    language?: string | undefined;
};

/**
 * Give a chat to the hooks below this component. With options, the provider starts the chat after
 * the first drawing, and closes it at the end. With `chat`, the app does both.
 * @param {(Options | {chat: Chat}) & {children?: import("react").ReactNode}} props
 * @returns {import("react").ReactElement}
 */
export function ChatProvider({ children, ...source }: (Options | {
    chat: Chat;
}) & {
    children?: import("react").ReactNode;
}): import("react").ReactElement;
/**
 * Return the user and the state of the connection.
 * @returns {ChatSnapshot}
 */
export function useChat(): ChatSnapshot;
/**
 * Return the list: pinned conversations first, then the newest.
 * @returns {readonly LineSnapshot[]}
 */
export function useConversations(): readonly LineSnapshot[];
/**
 * Keep a conversation open while the component shows it. Return null until the chat is ready.
 * @param {import("../index.js").Channel | null | undefined} channel
 * @param {{markRead?: boolean}} [options] `markRead` marks messages while the user can see them.
 * @returns {ConversationSnapshot | null}
 */
export function useConversation(channel: import("../index.js").Channel | null | undefined, { markRead }?: {
    markRead?: boolean;
}): ConversationSnapshot | null;
/**
 * Keep a thread and its conversation open while the component shows the thread.
 * @param {import("../index.js").Channel | null | undefined} channel
 * @param {number | null | undefined} root The sequence of the root.
 * @param {{markRead?: boolean}} [options] `markRead` marks replies while the user can see them.
 * @returns {ThreadSnapshot | null}
 */
export function useThread(channel: import("../index.js").Channel | null | undefined, root: number | null | undefined, { markRead }?: {
    markRead?: boolean;
}): ThreadSnapshot | null;
/**
 * Watch a live room while the component shows it. Return null until the room's code has loaded.
 * A failed load throws, as that of `lazy` does.
 * @param {string | null | undefined} id
 * @returns {LiveRoomSnapshot | null}
 */
export function useLiveRoom(id: string | null | undefined): LiveRoomSnapshot | null;
/**
 * Return a safe address for a file: "" while it is not known yet, and null if there is none.
 * @param {string | undefined} url The `url` or `cover` of `message.file`.
 * @param {import("../files/addresses.js").Variant} [variant]
 * @returns {string | null}
 */
export function useFileAddress(url: string | undefined, variant?: import("../files/addresses.js").Variant): string | null;
/**
 * Return a copy of any value of the chat. The component draws again only if the value differs.
 * @template Value
 * @param {(chat: Chat) => Value} select Returns plain values, arrays and objects.
 * @param {Value} fallback The value on a server, and until the chat has started.
 * @returns {Value}
 */
export function useChatValue<Value>(select: (chat: Chat) => Value, fallback: Value): Value;
export type Chat = import("../index.js").Chat;
export type ChatError = import("../index.js").ChatError;
export type Conversation = import("../index.js").Conversation;
export type Options = import("../index.js").Options;
export type ChatSnapshot = import("./snapshots.js").ChatSnapshot;
export type LineSnapshot = import("./snapshots.js").LineSnapshot;
export type LiveRoomSnapshot = import("./snapshots.js").LiveRoomSnapshot;
export type MessageSnapshot = import("./snapshots.js").MessageSnapshot;
export type ConversationSnapshot = import("./snapshots.js").HistorySnapshot & {
    readonly problem: ChatError | null;
};
export type ThreadSnapshot = import("./snapshots.js").RepliesSnapshot & {
    readonly problem: ChatError | null;
};
export type Place = Conversation | import("../threads.js").Thread;

/** @typedef {import("./threads/thread.js").Thread} Thread */
/** @typedef {import("./threads/thread_list.js").ThreadList} ThreadList */
/**
 * The value for the option `threads`.
 * @type {import("./session.js").NewRoom}
 */
export const threads: import("./session.js").NewRoom;
export type Thread = import("./threads/thread.js").Thread;
export type ThreadList = import("./threads/thread_list.js").ThreadList;

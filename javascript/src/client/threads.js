// The entry point zmqim/threads. Without it, a client shows each reply among the other messages.

import { ThreadedRoom } from "./threads/threaded_room.js";

/** @typedef {import("./threads/thread.js").Thread} Thread */
/** @typedef {import("./threads/thread_list.js").ThreadList} ThreadList */

/**
 * The value for the option `threads`.
 * @type {import("./session.js").NewRoom}
 */
export const threads = (session, channel) => new ThreadedRoom(session, channel);

export class ThreadedRoom extends Room {
    /** The user lacks the roots below this sequence. Their replies stand in the conversation. */
    firstRoot: number;
    /** @type {Badges} */
    badges: Badges;
    /** @type {ThreadMarks} */
    threadMarks: ThreadMarks;
    /** @type {ThreadList} */
    threadList: ThreadList;
    /** The history asks for each page with these fields. */
    get filter(): {
        roots_only: boolean;
        deleted_to_seq: any;
    };
    /**
     * @param {Message[]} messages
     * @returns {Message[]} Those that the conversation shows.
     */
    rootsOf(messages: Message[]): Message[];
    /** @param {number} root */
    repliesTo(root: number): Replies;
    /** @param {Message} message Return true for a reply that only its thread shows. */
    folds({ threadRoot, sequence, isDeleted }: Message): boolean;
    /** Note that the timeline is about to drop its messages. */
    takeRestart(): void;
    /**
     * @param {Json} found A page of the history.
     * @param {boolean} [isNewest] The history reads that page whenever messages may be missing.
     */
    takePage(found: Json, isNewest?: boolean): void;
    /**
     * Return the end of the next page of roots if replies can lie before that page, or else 0.
     * @param {number} last The end of an excerpt.
     * @returns {Promise<number>}
     */
    endOfRootsAfter(last: number): Promise<number>;
    /**
     * @param {string} path
     * @param {object} body
     */
    read(path: string, body: object): Promise<any>;
    /**
     * Read messages into the timeline, and return the answer.
     * @param {string} path
     * @param {object} body
     * @param {(found: Json) => Json[]} rowsIn
     * @returns {Promise<Json>}
     */
    readMessages(path: string, body: object, rowsIn?: (found: Json) => Json[]): Promise<Json>;
    #private;
}
export type Json = import("../message.js").Json;
export type Message = import("../message.js").Message;
import { Room } from "../state/room.js";
import { Badges } from "./badges.js";
import { ThreadMarks } from "./thread_marks.js";
import { ThreadList } from "./thread_list.js";
import { Replies } from "./replies.js";

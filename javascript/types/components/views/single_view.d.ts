/** @import { Conversation } from "../../conversation.js" */
/** @import { ChatError } from "../../errors.js" */
/** @import { Context } from "../context.js" */
/** @import { Problem } from "../elements/problems.js" */
export class SingleView {
    /** @param {Context} ui */
    constructor(ui: Context);
    talk: Talk;
    /** @param {Problem | null} problem */
    showProblem(problem: Problem | null): void;
    takeMove(): void;
    draw(): void;
    #private;
}
import { Talk } from "./talk.js";
import type { Problem } from "../elements/problems.js";
import type { Context } from "../context.js";

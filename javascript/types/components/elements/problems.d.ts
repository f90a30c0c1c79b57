/**
 * Call `tell(problem)` when the cause changes: with null for none.
 * @param {Context} ui
 * @param {(problem: Problem | null) => void} tell
 */
export function watchProblems(ui: Context, tell: (problem: Problem | null) => void): void;
export type Problem = {
    error: (Error & {
        hint?: string;
    }) | null;
    code: string;
    hint: string;
};
import type { Context } from "../context.js";

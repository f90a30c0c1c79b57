/**
 * Return null for a call that the server refused or could not serve.
 * @param {unknown} error
 */
export function nullIfRefused(error: unknown): null;
export function isLongLimit({ code, retryAfter }: {
    code: string;
    retryAfter: number;
}): boolean;
export class ChatError extends Error {
    /**
     * @param {string} code
     * @param {string} message
     * @param {{status?: number, reason?: number, hint?: string, retry_after?: number}} [details]
     */
    constructor(code: string, message: string, { status, reason, hint, retry_after }?: {
        status?: number;
        reason?: number;
        hint?: string;
        retry_after?: number;
    });
    /** A word for programs, such as "last_owner". */
    code: string;
    /** The HTTP status, or 0 if no answer came. */
    status: number;
    /** The reason code of a refusal over the socket, or 0. */
    reason: number;
    hint: string;
    /** After "limit_reached": the seconds until the same request fits. Otherwise 0. */
    retryAfter: number;
    /** True if the same call may work in a moment. */
    isTemporary: boolean;
}
export function asChatError(error: unknown): ChatError;
export function hasEnded(): ChatError;
export function storageFailed(error: unknown): ChatError;

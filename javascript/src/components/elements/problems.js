// Finds out why a client has no connection. A browser reports a wrong address, a missing
// cors_origins and a lost network with the same error, so this module asks further.

/** @import { Chat } from "../../client/chat.js" */
/** @import { ChatError } from "../../client/errors.js" */
/** @import { Context } from "../context.js" */

/** @typedef {{error: (Error & {hint?: string}) | null, code: string, hint: string}} Problem */

/** A shorter loss is not worth a word. */
const LOST_SHOWN_AFTER_MS = 1_000;
const ANSWER_MS_MAX = 5_000;
/** @type {Record<string, string>} */
const HINTS = {
  login_failed:
    "Check the token, and uid and deviceFlag. A JWT must fit the table [jwt] of the topology.",
  no_token: "The token function returns no string, or token-url answers 401 or 403.",
  no_uid:
    "Check what the token function returns. For a token that is no JWT, set the attribute uid.",
  not_zmqim: "Set the attribute address to the gateway's HTTP listener that has me or me_only.",
  no_listener: "Add a ws:// or wss:// listener to the gateway.",
  no_secure_listener:
    "Add a wss:// listener, or let the ws:// listener advertise the wss:// address of your proxy.",
  no_socket:
    "Check the listener's advertise and certificate, and connect-src of the page's content policy.",
};

/**
 * Call `tell(problem)` when the cause changes: with null for none.
 * @param {Context} ui
 * @param {(problem: Problem | null) => void} tell
 */
export function watchProblems(ui, tell) {
  const { chat } = ui;
  let wasOnline = false;
  let isChecking = false;
  /** @type {Problem | null} */
  let told = null;

  /** @param {Problem | null} problem */
  function take(problem) {
    if (ui.signal.aborted || problem?.code === told?.code) return;
    told = problem;
    tell(problem);
  }

  async function checkLoss() {
    const problem = chat.state === "lost" && (await causeOf(chat, wasOnline, ui.signal));
    isChecking = false;
    if (problem && chat.state === "lost") take(problem);
  }

  function check() {
    wasOnline ||= chat.state === "online";
    if (chat.state === "online") take(null);
    else if (chat.state === "ended") take(chat.problem ? described(chat.problem) : CLOSED);
    else if (chat.state === "lost" && !isChecking) {
      isChecking = true;
      ui.later(checkLoss, LOST_SHOWN_AFTER_MS);
    }
  }

  ui.on("state", check);
  check();
}

const CLOSED = { error: null, code: "closed", hint: "" };

/** @param {ChatError} error */
function described(error) {
  const code = error.status === 404 ? "not_zmqim" : error.code || "refused";
  return { error, code, hint: HINTS[code] ?? error.hint };
}

/**
 * @param {Chat} chat
 * @param {boolean} wasOnline
 * @param {AbortSignal} signal
 */
async function causeOf({ problem: error, meAddress }, wasOnline, signal) {
  if (!error) return null;
  const lost = { error, code: "lost", hint: "The client connects again by itself." };
  if (wasOnline && (error.code === "unreachable" || !navigator.onLine)) return lost;
  if (error.code !== "unreachable" && error.code !== "no_socket") return described(error);
  /**
   * @param {string} path
   * @param {RequestInit} [options]
   */
  const ask = (path, options) => probe(new URL(path, `${meAddress}/`), options, signal);
  // Without CORS the page cannot read the answer, but learns that there is one.
  const isThere = Boolean(await ask("client/index.js", { mode: "no-cors" }));
  if (error.code === "no_socket")
    return isThere && (await ask("../readyz"))?.status !== 503 ? described(error) : lost;
  if (!isThere) {
    const hint =
      "Check the attribute address, that the gateway runs, and connect-src of the page's content policy.";
    return {
      error,
      code: "unreachable",
      hint: navigator.onLine ? hint : `The browser says that it is offline. ${hint}`,
    };
  }
  if (await ask("route")) return lost; // The gateway has just come back.
  const hint = `Add "${location.origin}" to cors_origins of the gateway's listener. If it is there, check the attribute address.`;
  return { error, code: "no_cors", hint };
}

/**
 * Return the answer, or null if the page gets none.
 * @param {URL} url
 * @param {RequestInit | undefined} options
 * @param {AbortSignal} signal
 */
function probe(url, options, signal) {
  const ending = new AbortController();
  for (const one of [signal, AbortSignal.timeout(ANSWER_MS_MAX)])
    one.addEventListener("abort", () => ending.abort(), { signal: ending.signal });
  if (signal.aborted) ending.abort();
  return fetch(url, { ...options, cache: "no-store", signal: ending.signal }).catch(() => null);
}

// Calls the HTTP API with the key of this tab, and keeps the list of calls, which a page can show.
//
// A link such as /chat/#key=… brings the key. This module moves it from the address into
// sessionStorage, so that nobody copies the key together with the address.

import { textsOf } from "./words.js";

const say = textsOf({
  unreachable: ["The gateway of this page does not answer ({why})", "此页面的网关没有响应（{why}）"],
  notTheApi: [
    "Another server than zmqim answered {path}, with status {status}. Let your proxy pass all paths on to the gateway.",
    "响应 {path} 的不是 zmqim，状态码为 {status}。请让代理把所有路径转发给网关。",
  ],
  impossibleKey: ["An API key cannot have such characters.", "API 密钥不能包含这些字符。"],
});

/** The address of the API. The pages can also lie below a path of a reverse proxy. */
export const API = new URL(".", import.meta.url);
const CALLS_MAX = 200;
const SECONDS_MAX = 20;
/** No answer, or what a gateway or its proxy answers during an outage. */
const AWAY = [0, 502, 503, 504];
const KEY = "api-key";

/** The last calls, oldest first: { method, path, body, status, answer, ms }. Body and answer are the
 * texts as they were sent, because JSON.parse would change the digits of large numbers. */
export const calls = [];
/** Sends the event "call" when `calls` has a new call. */
export const callEvents = new EventTarget();
let askForKey = null;

takeKey();
// If a link differs from the address of this tab only after the #, the browser loads nothing.
addEventListener("hashchange", () => takeKey() && location.reload());

/** Move the key out of the address. Return true if the address had one. */
function takeKey() {
  const given = new URLSearchParams(location.hash.slice(1));
  if (!given.has("key")) return false;
  sessionStorage.setItem(KEY, given.get("key"));
  given.delete("key");
  const rest = given.toString();
  history.replaceState(null, "", location.pathname + location.search + (rest && `#${rest}`));
  return true;
}

/** A refusal of the API, or a gateway that cannot be reached (`status` 0). */
export class Refusal extends Error {
  constructor(status, { message, msg = message, code = "", hint = "", reason = 0 }) {
    super(msg);
    Object.assign(this, { status, code, hint, reason });
  }
}

/** True if the cluster could not answer a call, but may do so soon. */
export const isAway = (error) => error instanceof Refusal && AWAY.includes(error.status);

export const currentKey = () => sessionStorage.getItem(KEY) ?? "";
export const keepKey = (key) => sessionStorage.setItem(KEY, key);
export const forgetKey = () => sessionStorage.removeItem(KEY);

/** Let `ask` get another key when the API refuses the present one. login.js does this. */
export function onMissingKey(ask) {
  askForKey = ask;
}

/** Add a call to the list. */
export function record(made) {
  calls.push(made);
  if (calls.length > CALLS_MAX) calls.shift();
  callEvents.dispatchEvent(new CustomEvent("call", { detail: made }));
}

/** GET `path` without a body, or POST an object to it. Return the JSON, or throw a `Refusal`.
 * `takeHeaders` gets the headers of the answer. */
export async function call(path, body = null, takeHeaders = null) {
  for (;;) {
    const key = currentKey();
    try {
      return await callOnce(path, body, key, "", takeHeaders);
    } catch (refusal) {
      if (!(refusal instanceof Refusal && refusal.code === "no_key" && askForKey)) throw refusal;
      if (currentKey() === key) await askForKey(key !== "");
    }
  }
}

/** The same with a given key, and without asking for another one. A call under /me/ has a user's
 * access token in place of the key. */
export async function callOnce(path, body, key, accessToken = "", takeHeaders = null) {
  // `fetch` would refuse such a header with the same error as for a gateway that is down.
  if (/[^ -\xff]/.test(key)) throw new Refusal(401, { msg: say("impossibleKey"), code: "no_key" });
  const method = body === null ? "GET" : "POST";
  const made = { method, path, body: body && JSON.stringify(body), status: 0, answer: "", ms: 0 };
  const headers = key ? { token: key } : {};
  if (accessToken) headers.authorization = `Bearer ${accessToken}`;
  const began = performance.now();
  let isJson = false;
  try {
    const answer = await fetch(new URL(path.replace(/^\//, ""), API), {
      method,
      headers,
      body: made.body,
      signal: AbortSignal.timeout(1000 * SECONDS_MAX),
    });
    made.status = answer.status;
    made.answer = await answer.text();
    takeHeaders?.(answer.headers);
    isJson = answer.headers.get("content-type")?.includes("json");
  } catch (error) {
    throw new Refusal(0, { msg: say("unreachable", { why: error.message }), code: "unreachable" });
  } finally {
    made.ms = Math.round(performance.now() - began);
    record(made);
  }
  const { status } = made;
  if (!isJson) {
    const text = AWAY.includes(status) ? "unreachable" : "notTheApi";
    throw new Refusal(status, { msg: say(text, { path, status, why: status }) });
  }
  const found = JSON.parse(made.answer);
  if (status >= 400) throw new Refusal(status, found);
  return found;
}

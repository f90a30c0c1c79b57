// The bar that says why the chat has no connection.

import { callEvents, callOnce } from "../../calls.js";
import { element, toast } from "../../elements.js";
import { allowLogin, become, demoUid, isDemo } from "../login/person.js";
import { say } from "../texts.js";
import { chat } from "../user_calls.js";

const LOST_SHOWN_AFTER_MS = 1_000;
const ENDS = { banned: "banned", logged_out: "elsewhere" };
const WRONG_SETUPS = { no_listener: "noListener", no_secure_listener: "noSecureListener" };

/** Say so if the first login waits for the server. Return what `login` gives. */
export async function showWaiting(bar, login) {
  function show({ detail: { status } }) {
    bar.textContent = say("waitingForServer");
    bar.hidden = status !== 0;
  }
  callEvents.addEventListener("call", show);
  try {
    return await login;
  } finally {
    callEvents.removeEventListener("call", show);
    bar.hidden = true;
  }
}

/** Keep the bar up to date. */
export function watchConnection(bar) {
  let timer = 0;
  function show(...content) {
    bar.replaceChildren(...content);
    bar.hidden = false;
  }
  async function showLost() {
    const text = await whyLost(chat.problem);
    timer = 0;
    if (chat.state === "lost") show(text);
  }
  chat.on("state", () => {
    const { state, problem, uid } = chat;
    if (state === "lost") timer ||= setTimeout(showLost, LOST_SHOWN_AFTER_MS);
    else if (state === "online") {
      if (!bar.hidden) toast(say("again"));
      bar.hidden = true;
    } else if (state === "ended") {
      const { code = "logged_out", message } = problem ?? {}; // The page itself has ended the chat.
      // The uid now belongs to a real user.
      if (code === "login_failed" && !isDemo(uid)) become(demoUid(uid));
      const logIn = element("button", { class: "button small", onclick: logInHere }, say("logInHere"));
      show(say(ENDS[code] ?? "loginRefused", { name: uid, why: message }), logIn);
    }
  });
}

/** Only a ready cluster shows that the address of the socket is wrong. */
async function whyLost(problem) {
  if (problem?.code !== "no_socket") return say(WRONG_SETUPS[problem?.code] ?? "lost");
  const isReady = await callOnce("/readyz", null, "").catch(() => false);
  return say(isReady ? "noSocket" : "lost", { address: problem.hint });
}

async function logInHere() {
  await allowLogin(chat.uid);
  await chat.connect();
}

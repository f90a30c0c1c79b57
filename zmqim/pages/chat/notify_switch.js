// The switch for notifications. It says why if the browser or the server cannot have them.

import { Notifications } from "../client/notifications.js";
import { toast } from "../elements.js";
import { say } from "./texts.js";
import { chat } from "./user_calls.js";

const PROBLEMS = {
  unsupported: "pushUnsupported", notifications_off: "pushOff", denied: "pushDenied", no_push_service: "noPushService",
};

/** An iPhone or iPad gives Web Push only to a page on its Home Screen. Only its browsers have
 * `navigator.standalone` and no Web Push. */
const needsHomeScreen = () => navigator.standalone === false && isSecureContext && !window.PushManager;

/** Connect the checkbox and its `hint`, and return the notifications. A click on one calls
 * `open(conversation, sequence)`. */
export function connectSwitch(box, hint, open) {
  const page = `${location.pathname}#${new URLSearchParams({ as: chat.uid })}`;
  const icon = new URL("./icons/192.png", import.meta.url).href;
  const notifications = new Notifications(chat, { open, page, icon });
  hint.hidden = !needsHomeScreen();
  box.disabled = needsHomeScreen();
  const isBusy = () => box.ariaBusy === "true";
  function draw() {
    if (!isBusy()) box.checked = notifications.state === "on";
  }
  box.addEventListener("click", (event) => isBusy() && event.preventDefault());
  box.addEventListener("change", async () => {
    box.ariaBusy = "true";
    try {
      await (box.checked ? notifications.subscribe() : notifications.unsubscribe());
    } catch ({ code, message }) {
      toast(code in PROBLEMS ? say(PROBLEMS[code]) : message, "bad");
    }
    box.ariaBusy = "false";
    draw();
  });
  notifications.ready.then(draw, draw);
  chat.on("change", draw);
  return notifications;
}

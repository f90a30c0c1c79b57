// Few pages have a live room, so its view loads on demand.

import { element } from "../../elements.js";
import { loaded } from "../loading.js";

/** @import { Context } from "../context.js" */
/** @import { View } from "../elements/client_element.js" */
/** @import { Problem } from "../elements/problems.js" */

/**
 * Return a view that becomes that of a live room.
 * @param {Context} ui
 */
export function liveView(ui) {
  const idle = element("p", { class: "idle", role: "status" }, ui.say("connecting"));
  /** @type {Problem | null} */
  let problem = null;
  /** @type {View} */
  const view = { draw() {}, showProblem: (one) => (problem = one) };
  ui.mount(idle);
  loaded(ui, import("./view.js")).then(
    ({ showLiveRoom }) => {
      if (ui.signal.aborted) return;
      idle.remove();
      Object.assign(view, showLiveRoom(ui)).showProblem(problem);
    },
    (error) => (idle.textContent = error.message),
  );
  return view;
}

// What an element does to the page around it, if its attributes allow it. This loads on demand.

import { followBackButton } from "./back_button.js";
import { followSound } from "./sound.js";
import { followTitle } from "./title.js";

/** @import { Context } from "../context.js" */
/** @import { View } from "../elements/client_element.js" */

/**
 * @param {Context} ui
 * @param {View} view
 */
export function followPage(ui, view) {
  if (ui.signal.aborted) return;
  const updates = [followTitle(ui), followSound(ui)];
  if (view.talk) updates.push(followBackButton(ui, view, view.talk));
  const update = () => updates.forEach((one) => one());
  const attributes = new MutationObserver(update);
  attributes.observe(ui.host, { attributes: true });
  ui.atEnd(() => attributes.disconnect());
  ui.on("change", update);
  ui.chat.ready.then(() => ui.signal.aborted || update()).catch(() => {});
  update();
}

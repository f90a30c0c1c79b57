// Opens the gallery, which loads with the first picture of a page.

import { loaded, onDemand } from "../loading.js";

/** @import { Message } from "../../client/message.js" */
/** @import { Context } from "../context.js" */

const withGallery = onDemand(() => import("./gallery.js"));

/** Load the gallery now, because the network may be gone at the click. */
export const prepareViewer = () => void withGallery(() => {}).catch(console.warn);

/**
 * Show the picture of a message. `preview` is the picture in its bubble.
 * @param {Context} ui
 * @param {Message} message
 * @param {HTMLImageElement} preview
 */
export function showViewer(ui, message, preview) {
  const showing = withGallery(
    ({ Gallery }) => preview.isConnected && new Gallery(ui, message, preview),
  );
  loaded(ui, showing).catch(ui.tell);
}

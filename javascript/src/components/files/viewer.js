// @ts-nocheck
// Shows a picture on the whole screen. A tap on it switches between the whole picture and a large
// one that scrolls.

import { fileIdIn } from "../../client/files/shapes.js";
import { element, icon } from "../../elements.js";
import { wordsOf } from "../messages/summaries.js";

/** Show the picture of a message. `preview` is the picture in its bubble. */
export function showViewer(ui, message, preview) {
  const { url } = message.file;
  const name = ui.personName(message.sender);
  const label = ui.say("pictureOf", { name });
  const image = copyOf(preview, label);
  const zoom = element(
    "button",
    { class: "viewer-picture", "aria-label": ui.say("zoom"), "aria-pressed": "false" },
    image,
  );
  const caption = element("p", { class: "viewer-caption", dir: "auto", tabindex: 0 });
  const download = element(
    "a",
    { class: "icon-button", "aria-label": ui.say("download"), download: true },
    icon("download"),
  );
  const close = {
    class: "icon-button",
    "aria-label": ui.say("close"),
    autofocus: true,
    onclick: () => viewer.close(),
  };
  const viewer = element(
    "dialog",
    { class: "viewer", "aria-label": label },
    element(
      "div",
      { class: "viewer-head" },
      element("strong", { class: "truncate" }, name),
      download,
      element("button", close, icon("close")),
    ),
    zoom,
    caption,
  );
  // The preview stays if the browser cannot show the original, as most cannot with HEIC.
  const original = element("img", { alt: label, onload: () => image.replaceWith(original) });

  function draw() {
    if (message.file?.url !== url) {
      viewer.close(); // The message was recalled or replaced.
      return;
    }
    caption.textContent = wordsOf(message);
    caption.hidden = !caption.textContent;
    const address = ui.chat.fileAddress(url, { download: true });
    download.hidden = !address;
    if (!address) return;
    download.href = address;
    if (!original.src && fileIdIn(url)) original.src = ui.chat.fileAddress(url);
  }

  zoom.addEventListener("click", () => (zoom.ariaPressed = String(zoom.ariaPressed === "false")));
  const stop = ui.on("change", draw);
  viewer.addEventListener("close", () => {
    stop();
    viewer.remove();
  });
  ui.showDialog(viewer);
  draw();
}

/** A canvas needs no second download, for which the network or the signature may be gone. */
function copyOf(preview, label) {
  const { naturalWidth: width, naturalHeight: height, src } = preview;
  if (!width) return element("img", { alt: label, src });
  const canvas = element("canvas", { width, height, role: "img", "aria-label": label });
  canvas.getContext("2d").drawImage(preview, 0, 0);
  return canvas;
}

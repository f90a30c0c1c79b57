// The three ways in which a person gives an element files: pick, paste and drop.

/** @import { Context } from "../context.js" */

/**
 * During an edit or a voice note, the composer has no button for files, and takes none.
 * @param {Context} ui
 */
const takesFiles = ({ part }) =>
  Boolean(part("add-file").offsetParent ?? part("add-picture").offsetParent);

/**
 * Call `take(files)` with each list of files.
 * @param {Context} ui
 * @param {(files: File[]) => void} take
 */
export function watchFiles(ui, take) {
  const field = /** @type {HTMLInputElement} */ (ui.part("file"));
  /** @param {string} accept */
  const pick = (accept) => Object.assign(field, { accept }).click();
  ui.part("add-file").addEventListener("click", () => pick(""));
  ui.part("add-picture").addEventListener("click", () => pick("image/*"));
  field.addEventListener("change", () => {
    take([...(field.files ?? [])]);
    field.value = "";
  });
  ui.part("text").addEventListener("paste", (event) => {
    if (!event.clipboardData || !takesFiles(ui)) return;
    const { files, types } = event.clipboardData;
    // An office program adds a picture of the copied text.
    if (!files.length || (types.includes("text/plain") && types.includes("text/html"))) return;
    event.preventDefault();
    take([...files]);
  });
  watchDrops(ui, take);
}

/**
 * @param {Context} ui
 * @param {(files: File[]) => void} take
 */
function watchDrops(ui, take) {
  const canSend = () => takesFiles(ui) && !ui.root.querySelector("dialog[open]");
  let isFromPage = false;
  ui.listen(window, "dragstart", () => (isFromPage = true));
  ui.listen(window, "dragend", () => (isFromPage = false));
  for (const name of ["dragenter", "dragover", "drop"]) {
    ui.listen(ui.host, name, (event) => {
      if (isFromPage || !event.dataTransfer.types.includes("Files")) return;
      event.preventDefault(); // Otherwise the browser would open the file.
      event.dataTransfer.dropEffect = canSend() ? "copy" : "none";
      ui.part("drop").hidden = name === "drop" || !canSend();
      if (name === "drop" && canSend()) take([...event.dataTransfer.files]);
    });
  }
  ui.listen(ui.host, "dragleave", () => (ui.part("drop").hidden = true));
}

// @ts-nocheck
// The three ways in which a person gives an element files: pick, paste and drop.

/** Call `take(files)` with each list of files. */
export function watchFiles(ui, take) {
  const pick = (accept) => Object.assign(ui.part("file"), { accept }).click();
  ui.part("add-file").addEventListener("click", () => pick(""));
  ui.part("add-picture").addEventListener("click", () => pick("image/*"));
  ui.part("file").addEventListener("change", ({ target }) => {
    take([...target.files]);
    target.value = "";
  });
  ui.part("text").addEventListener("paste", (event) => {
    const { files, types } = event.clipboardData;
    // An office program adds a picture of the copied text.
    if (!files.length || (types.includes("text/plain") && types.includes("text/html"))) return;
    event.preventDefault();
    take([...files]);
  });
  watchDrops(ui, take);
}

function watchDrops(ui, take) {
  const canSend = () =>
    ui.part("composer").offsetParent !== null && !ui.root.querySelector("dialog[open]");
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

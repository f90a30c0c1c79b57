// Reads a file of React Native as a Blob, because only a Blob has slices for a resumed upload.

/** React Native holds the whole Blob in memory, and an Android app may have only 128 MiB. */
const BLOB_BYTES_MAX = 64 * 2 ** 20;
const READ_MS_MAX = 60_000;

/**
 * Return the bytes, or null if the file is too large or cannot be read so.
 * @param {import("./transfer.js").FileAddress} file
 */
export async function openPhoneFile({ uri, type = "", size = 0 }) {
  if (size > BLOB_BYTES_MAX) return null;
  // An app may have replaced `fetch` with one that reads no `content://`.
  const request = new XMLHttpRequest();
  await new Promise((resolve) => {
    request.open("GET", uri);
    request.responseType = "blob";
    request.timeout = READ_MS_MAX;
    request.onload = request.onerror = request.ontimeout = resolve;
    request.send();
  }).catch(() => {});
  /** @type {Blob | null} */
  const whole = request.response;
  if (!whole?.size) return null;
  /** @type {(Blob & {close?: () => void})[]} */
  const views = [whole];
  return {
    size: whole.size,
    type,
    /** @type {Blob["slice"]} */
    slice(start, end, contentType) {
      const view = whole.slice(start, end, contentType);
      views.push(view);
      return view;
    },
    /** The memory is free only when each view is closed, or at a late garbage collection. */
    close: () => views.forEach((one) => one.close?.()),
  };
}

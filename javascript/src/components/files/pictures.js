// Shrinks a picture into its message, for a server without [files]. A payload has at most 64 KB.

/** @import { Payload } from "../../client/message.js" */

const URL_LENGTH_MAX = 60_000;
const SIDES = [1280, 960, 720, 540, 400, 280];
const QUALITIES = [0.8, 0.65, 0.5];

/**
 * Return the payload for a picture file, with further `fields`. Throw if the browser cannot read the
 * file.
 * @param {Blob} file
 * @param {Payload} fields
 * @returns {Promise<Payload>}
 */
export async function picturePayload(file, fields) {
  const room = URL_LENGTH_MAX - new Blob([JSON.stringify(fields)]).size;
  const picture = await createImageBitmap(file);
  for (const side of SIDES) {
    const scale = Math.min(1, side / Math.max(picture.width, picture.height));
    const canvas = document.createElement("canvas");
    canvas.width = Math.max(1, Math.round(scale * picture.width));
    canvas.height = Math.max(1, Math.round(scale * picture.height));
    const drawing = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
    drawing.fillStyle = "white"; // JPEG has no transparent places.
    drawing.fillRect(0, 0, canvas.width, canvas.height);
    drawing.drawImage(picture, 0, 0, canvas.width, canvas.height);
    for (const quality of QUALITIES) {
      const url = canvas.toDataURL("image/jpeg", quality);
      if (url.length <= room) {
        return { type: 2, url, width: canvas.width, height: canvas.height, ...fields };
      }
    }
  }
  throw new Error("the picture stays too large");
}

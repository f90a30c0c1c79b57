// Lets the browser measure audio and video. The server decodes neither.

import { within } from "../tasks.js";

const MEASURE_MS_MAX = 10_000;
/** Maximum size of a sound that is decoded for its length. When reached: the length is unknown. */
const DECODED_BYTES_MAX = 10_000_000;
const COVER_SIDE_MAX = 640;
/** A denser file without a picture is a video whose codec this browser lacks. */
const SOUND_BYTES_PER_SECOND_MAX = 48_000;

/**
 * Return the length, the size and a still picture, or null if nothing here can play the file.
 * @param {Blob} file
 */
export async function measure(file) {
  if (!globalThis.document) return null;
  const video = document.createElement("video");
  /** @param {Partial<HTMLVideoElement>} change */
  const apply = (change) =>
    within(
      MEASURE_MS_MAX,
      new Promise((resolve) => {
        video.onloadedmetadata = video.onseeked = video.onerror = resolve;
        Object.assign(video, change);
      }),
    );
  await apply({ muted: true, preload: "auto", src: URL.createObjectURL(file) });
  // A recording in pieces does not state its length. The browser learns it at the end.
  // Firefox cannot seek in its own voice notes, and would never report the end of a seek.
  if (video.duration === Infinity && video.seekable.length) await apply({ currentTime: 1e9 });
  // The first frame is often black.
  if (video.videoWidth && !video.error) await apply({ currentTime: 0.1 });
  const { videoWidth: width, videoHeight: height, duration, readyState, src } = video;
  const cover = width && readyState > video.HAVE_METADATA ? await coverOf(video) : null;
  video.removeAttribute("src");
  video.load();
  URL.revokeObjectURL(src);
  const seconds = Math.ceil(duration === Infinity ? await decodedSeconds(file) : duration) || 0;
  const isSound = !width && file.size < seconds * SOUND_BYTES_PER_SECOND_MAX;
  return readyState ? { width, height, seconds, cover, isSound } : null;
}

/** @param {Blob} file Return the length of the file's sound, or 0 if it is unknown. */
async function decodedSeconds(file) {
  if (file.size > DECODED_BYTES_MAX) return 0;
  try {
    // A low sample rate needs little memory.
    const sound = new OfflineAudioContext(1, 1, 8_000).decodeAudioData(await file.arrayBuffer());
    return (await within(MEASURE_MS_MAX, sound))?.duration ?? 0;
  } catch {
    return 0;
  }
}

/**
 * @param {HTMLVideoElement} video
 * @returns {Promise<Blob | null>}
 */
function coverOf(video) {
  const scale = Math.min(1, COVER_SIDE_MAX / Math.max(video.videoWidth, video.videoHeight));
  const canvas = document.createElement("canvas");
  canvas.width = scale * video.videoWidth;
  canvas.height = scale * video.videoHeight;
  canvas.getContext("2d")?.drawImage(video, 0, 0, canvas.width, canvas.height);
  return new Promise((resolve) => canvas.toBlob(resolve, "image/jpeg", 0.8));
}

/**
 * Add the results of `measure` to a payload.
 * @param {import("../message.js").Payload} payload
 * @param {boolean} isVoice
 * @param {NonNullable<Awaited<ReturnType<typeof measure>>>} media
 * @param {(cover: Blob) => Promise<{url: string} | null>} storeCover
 */
export async function describe(payload, isVoice, { width, height, seconds, cover }, storeCover) {
  if (isVoice) payload.timeTrad = seconds;
  else {
    const stored = cover && (await storeCover(cover));
    Object.assign(payload, { width, height, second: seconds, cover: stored?.url ?? "" });
  }
}

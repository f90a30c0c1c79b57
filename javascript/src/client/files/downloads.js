// Fetches a file for an app that needs its bytes. Pages only need addresses, so this loads on demand.

import { ChatError } from "../errors.js";
import { jsonOf } from "../network/api.js";
import { fileIdIn } from "./shapes.js";

/** @typedef {import("./addresses.js").Addresses} Addresses */
/** @typedef {import("./addresses.js").Variant} Variant */

/**
 * Wait for the address of a file.
 * @param {Addresses} addresses
 * @param {string} url
 * @param {Variant} [variant]
 */
export async function readAddress(addresses, url, variant) {
  if (addresses.known(url, variant) === "") await addresses.signWanted();
  const address = addresses.known(url, variant);
  if (address === "")
    throw new ChatError("unavailable", "the server has not signed the address", { status: 503 });
  return address;
}

/**
 * @param {Addresses} addresses
 * @param {string} url
 * @param {{thumbnail?: boolean, signal?: AbortSignal}} options
 */
export async function download(addresses, url, { thumbnail, signal }) {
  const id = fileIdIn(url);
  if (!id) throw new ChatError("foreign_file", "the url names no file of zmqim");
  const address = await readAddress(addresses, url, { thumbnail });
  if (!address)
    throw new ChatError("file_not_found", "the file is gone, or the user may not read it", {
      status: 404,
    });
  const answer = await fetch(address, { signal });
  if (!answer.ok) await jsonOf(answer, url);
  return answer;
}

/**
 * Make a call whose answer is a file.
 * @param {string} url
 * @param {string} accessToken
 */
export async function postForFile(url, accessToken) {
  const headers = { authorization: `Bearer ${accessToken}` };
  const answer = await fetch(url, { method: "POST", headers, body: "{}" });
  return answer.ok ? answer : jsonOf(answer, url);
}

// node tus_driver.mjs FILE KEY UID URL STOP_AT: the unmodified tus-js-client sends FILE up to the
// offset STOP_AT, or with 0 to its end. URL is the endpoint, or the address of an upload.
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { Upload } from "tus-js-client";

const [path, token, uid, url, stopAt] = process.argv.slice(2);
const seen = {};
const report = (more) => console.log(JSON.stringify({ url: upload.url, ...seen, ...more }));
const upload = new Upload(readFileSync(path), {
  [url.includes("?") ? "uploadUrl" : "endpoint"]: url,
  headers: { token },
  chunkSize: 1_000_000,
  metadata: { channel_id: "tus", channel_type: 2, client_msg_no: "1", from_uid: uid, filename: basename(path) },
  onChunkComplete(size, offset) {
    seen.began_at ??= offset - size;
    if (offset === Number(stopAt)) upload.abort().then(report);
  },
  onSuccess: async () => report({ file: await (await fetch(upload.url, { headers: { token } })).json() }),
});
upload.start();

// The unmodified JavaScript SDK, in the version that the first argument of the process names.
import { register } from "node:module";

const FILES_OF_OLD = ["model", "proto", "task", "index"];

async function load(version) {
  if (version !== "1.0.4") return import("wukongimjssdk");
  register("./sdk_hooks.mjs", import.meta.url);
  const parts = FILES_OF_OLD.map((file) => import(`wukongimjssdk-1.0.4/lib/${file}.js`));
  return Object.assign({}, ...(await Promise.all(parts)));
}

export const version = process.argv[2];
export const model = await load(version);
export const sdk = model.default.shared();

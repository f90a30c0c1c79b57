// Fills dist/ for `npm pack`: the client at the top, and the elements in dist/components/.

import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";

rmSync("dist", { recursive: true, force: true });
cpSync("src/client", "dist", { recursive: true });
cpSync("src/components", "dist/components", { recursive: true });
cpSync("types", "dist", { recursive: true });
cpSync("../LICENSE", "dist/LICENSE");
for (const name of ["elements.js", "highlights.js", "icons.js"]) {
  cpSync(`src/${name}`, `dist/${name}`);
}

// The client has no folder of its own here, because apps name files such as dist/worker.js.
for (const name of readdirSync("dist/components", { recursive: true })) {
  if (!name.endsWith(".js")) continue;
  const path = `dist/components/${name}`;
  writeFileSync(path, readFileSync(path, "utf8").replaceAll("../client/", "../"));
}

// Checks the types, and writes the declarations into types/. With --check, only compares.
//
// The declarations are committed, because an install from git runs no compiler.

import { spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { posix } from "node:path";

const passes = (program, ...words) => spawnSync(program, words, { stdio: "inherit" }).status === 0;

/** Add the declarations that the elements' entry points need. The client lies at the top of `folder`. */
function addElements(folder) {
  const all = mkdtempSync(`${tmpdir()}/zmqim-elements-`);
  const emitting = ["--noEmit", "false", "--emitDeclarationOnly", "--outDir", all];
  const isRight = passes("tsc", "-p", "tsconfig.components.json", ...emitting);
  const entries = ["index", "badge", "conversation", "react"].map(
    (name) => `components/${name}.d.ts`,
  );
  const needed = new Set(isRight ? entries : []);
  for (const path of needed) {
    const text = readFileSync(`${existsSync(`src/${path}`) ? "src" : all}/${path}`, "utf8");
    for (const [, name] of text.matchAll(/(?:from |import\()"(\.[^"]+)\.js"/g)) {
      const other = posix.join(posix.dirname(path), `${name}.d.ts`);
      if (!other.startsWith("client/")) needed.add(other);
    }
    mkdirSync(posix.dirname(`${folder}/${path}`), { recursive: true });
    writeFileSync(`${folder}/${path}`, text.replaceAll("../client/", "../"));
  }
  rmSync(all, { recursive: true });
  return isRight;
}

const fresh = mkdtempSync(`${tmpdir()}/zmqim-types-`);
if (!passes("tsc", "--outDir", fresh) || !addElements(fresh)) process.exitCode = 1;
else if (!process.argv.includes("--check")) {
  rmSync("types", { recursive: true, force: true });
  cpSync(fresh, "types", { recursive: true });
} else if (!passes("diff", "--recursive", "--brief", "types", fresh)) {
  console.error("javascript/types is outdated. Run `npm --prefix javascript run format`.");
  process.exitCode = 1;
}
rmSync(fresh, { recursive: true });

// Checks the client's types, and writes its declarations into types/. With --check, only compares.
//
// The declarations are committed, because an install from git runs no compiler.

import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";

const passes = (program, ...words) => spawnSync(program, words, { stdio: "inherit" }).status === 0;

const fresh = mkdtempSync(`${tmpdir()}/zmqim-types-`);
if (!passes("tsc", "--outDir", fresh)) process.exitCode = 1;
else if (!process.argv.includes("--check")) {
  rmSync("types", { recursive: true, force: true });
  cpSync(fresh, "types", { recursive: true });
} else if (!passes("diff", "--recursive", "--brief", "types", fresh)) {
  console.error("javascript/types is outdated. Run `npm --prefix javascript run format`.");
  process.exitCode = 1;
}
rmSync(fresh, { recursive: true });

// Builds what the gateway serves from src/ into zmqim/pages/. With --check, only compares.
//
// The result is committed, so that `pip install` needs no Node.js. All entry points share their
// code through the files in client/parts/, so a page gets one client whatever it imports. The name
// of a part has the hash of its content, and a browser keeps it for good.

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const HERE = dirname(fileURLToPath(import.meta.url));
const SOURCE = join(HERE, "src");
const PAGES = join(HERE, "../zmqim/pages");
const FOLDERS = ["client", "components"];

/** The addresses that pages import. Each has the path of its source. */
const ENTRIES = [
  ...[
    "bots",
    "index",
    "internal",
    "notifications",
    "offline",
    "phone",
    "react/index",
    "threads",
    "wukong",
  ].map((name) => `client/${name}.js`),
  ...["index", "badge", "conversation"].map((name) => `components/${name}.js`),
];
/** These files keep no state, so each has its own copy of what it imports. */
const STANDALONE = [
  "client/worker.js",
  "components/internal.js",
  "elements.js",
  "highlights.js",
  "icons.js",
];
/**
 * esbuild makes a part for each set of entry points that share a module, which would be dozens.
 * So an entry point that needs any module of a group imports the whole group, which is one part.
 */
const GROUPS = [
  ["client/index.js", "client/phone.js", "client/react/holder.js", "client/threads.js"],
  ["components/elements/badge_element.js", "components/elements/conversation_element.js"],
];
/** The number of files that a page loads before the elements show anything. */
const FIRST_FILES_MAX = 3;

/**
 * Puts the licence of each library into the built file that has its code.
 * @type {import("esbuild").Plugin}
 */
const LICENCES = {
  name: "licences",
  setup(plugin) {
    plugin.onLoad({ filter: /node_modules/, namespace: "file" }, ({ path }) => {
      const [folder, name] = /^.*node_modules.((?:@[^/\\]+.)?[^/\\]+)/.exec(path) ?? [];
      const file = readdirSync(folder).find((one) => /^licen[cs]e/i.test(one));
      if (!file) throw new Error(`${name} has no licence file.`);
      const licence = readFileSync(join(folder, file), "utf8");
      return { contents: `/*! ${name}\n\n${licence}*/\n${readFileSync(path, "utf8")}` };
    });
  },
};

/** @type {import("esbuild").BuildOptions} */
const OPTIONS = {
  absWorkingDir: SOURCE,
  outdir: PAGES,
  outbase: ".",
  chunkNames: "client/parts/[name]-[hash]",
  bundle: true,
  minify: true,
  lineLimit: 500,
  charset: "utf8",
  format: "esm",
  target: ["safari16.4", "chrome111", "firefox115"],
  external: ["react"],
  banner: { js: "// Built from javascript/src. Do not edit." },
  ignoreAnnotations: true, // `sideEffects` in package.json would drop the imports of the groups.
  legalComments: "inline",
  preserveSymlinks: true,
  metafile: true,
  write: false,
};

/**
 * Return the files that `roots` load at once, with the roots.
 * @param {Record<string, {imports: {path: string, kind: string}[]}>} graph
 * @param {string[]} roots
 */
function loadedBy(graph, roots) {
  const found = new Set(roots);
  for (const file of found) {
    for (const { path, kind } of graph[file].imports) {
      if (kind === "import-statement" && path in graph) found.add(path);
    }
  }
  return found;
}

/**
 * Return the plugin that lets each entry point import its groups.
 * @param {import("esbuild").Metafile["inputs"]} graph
 * @returns {import("esbuild").Plugin}
 */
function wholeGroups(graph) {
  const imports = Object.values(graph).flatMap((one) => one.imports);
  const lazy = imports.filter(({ kind }) => kind === "dynamic-import").map(({ path }) => path);
  /** @param {string} entry */
  const groupsOf = (entry) => {
    const needed = [...loadedBy(graph, [entry])];
    const earlier = new Set();
    return GROUPS.flatMap((roots) => {
      const own = [...loadedBy(graph, roots)].filter((file) => !earlier.has(file));
      own.forEach((file) => earlier.add(file));
      return own.some((file) => needed.includes(file)) ? roots : [];
    });
  };
  /** @param {string} entry */
  const prelude = (entry) => {
    const roots = groupsOf(entry);
    // A later group imports the first one only in part.
    const all = roots.length ? [...new Set([...GROUPS[0], ...roots])] : [];
    return all.map((root) => `import ${JSON.stringify(join(SOURCE, root))};`).join("");
  };
  return {
    name: "whole groups",
    setup(plugin) {
      plugin.onResolve({ filter: /^entry:/ }, ({ path }) => ({
        path: path.slice("entry:".length),
        namespace: "entry",
      }));
      plugin.onLoad({ filter: /./, namespace: "entry" }, ({ path }) => ({
        contents: `${prelude(path)} export * from "./${path}";`,
        resolveDir: SOURCE,
      }));
      plugin.onLoad({ filter: /./, namespace: "file" }, ({ path }) => {
        const file = relative(SOURCE, path);
        return lazy.includes(file)
          ? { contents: prelude(file) + readFileSync(path, "utf8") }
          : null;
      });
    },
  };
}

/** Return the text of each built file by its path below zmqim/pages/. */
async function built() {
  const plain = await build({ ...OPTIONS, entryPoints: ENTRIES });
  const shared = await build({
    ...OPTIONS,
    entryPoints: ENTRIES.map((path) => ({ in: `entry:${path}`, out: path.replace(/\.js$/, "") })),
    splitting: true,
    plugins: [LICENCES, wholeGroups(plain.metafile?.inputs ?? {})],
  });
  const first = loadedBy(shared.metafile?.outputs ?? {}, [
    relative(SOURCE, join(PAGES, "components/index.js")),
  ]);
  if (first.size > FIRST_FILES_MAX) {
    throw new Error(
      `The elements would load ${first.size} files at once. Another entry point or a lazy part ` +
        "shares a module with components/index.js. Add that module to GROUPS in build.js.",
    );
  }
  const standalone = await build({ ...OPTIONS, entryPoints: STANDALONE });
  const files = [shared, standalone].flatMap((one) => one.outputFiles ?? []);
  return new Map(files.map(({ path, text }) => [relative(PAGES, path), text]));
}

/** Return the paths of the files that an earlier build has written. */
function present() {
  const inFolders = FOLDERS.filter((folder) => existsSync(join(PAGES, folder))).flatMap((folder) =>
    readdirSync(join(PAGES, folder), { recursive: true, encoding: "utf8" }).map((name) =>
      join(folder, name),
    ),
  );
  return inFolders.filter((path) => path.endsWith(".js"));
}

const files = await built();
const outdated = [...new Set([...files.keys(), ...present()])].filter((path) => {
  const file = resolve(PAGES, path);
  return !existsSync(file) || readFileSync(file, "utf8") !== files.get(path);
});
if (!process.argv.includes("--check")) {
  for (const path of outdated) {
    const [file, text] = [resolve(PAGES, path), files.get(path)];
    mkdirSync(dirname(file), { recursive: true });
    if (text === undefined) rmSync(file);
    else writeFileSync(file, text);
  }
} else if (outdated.length) {
  console.error(
    `zmqim/pages/${outdated[0]} is outdated. Run \`npm --prefix javascript run build\`.`,
  );
  process.exitCode = 1;
}

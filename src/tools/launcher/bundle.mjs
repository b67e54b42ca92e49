/**
 * Builds the programs in dist/. Each one is a single file with all its modules and packages,
 * because loading hundreds of files takes a second at each start.
 *
 * Usage: node src/tools/launcher/bundle.mjs FOLDER
 */
import { copyFileSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from "node:fs";
import { SourceMap } from "node:module";
import { dirname, join, relative } from "node:path";
import process from "node:process";
import { Script } from "node:vm";

import { build } from "esbuild";

import { builtPathOf, moduleUrls } from "./built-paths.mjs";
import { keepCode } from "./run-bundle.cjs";

const root = join(import.meta.dirname, "../../..");
const [target] = process.argv.slice(2);
if (target === undefined) throw new Error("usage: node src/tools/launcher/bundle.mjs FOLDER");

/** Entry points of programs and worker threads, as paths below src/. */
const programs = [
  "master/main",
  "master/storage/wal/worker",
  "master/cluster/raft-backend/persistence/reading-worker",
  "master/placement/threads/worker",
  "master/placement/threads/what-if-worker",
  "node/server/main",
  "node/server/sqlite/worker",
  "node/library/stores/folder-worker",
  "node/library/stores/s3-worker",
  "node/devnode/main",
  "common/host/log-worker",
  "cli/main",
  "tools/demo/main",
  "tools/hooks/main",
  "tools/packaging/main",
];

/** Parameters of the function that wraps a bundle. run-bundle.cjs passes them. */
const wrapperParameters = "exports, require, module, __filename, __dirname, __places";

/**
 * These esbuild plugins replace `import.meta.url` and `__dirname` with calls of `__places` (an
 * object from run-bundle.cjs that computes these paths), so that bundled modules still find files
 * relative to their original folders.
 */
const ownUrls = moduleUrls(join(root, "src"), (file) => `__places.url(${JSON.stringify(file)})`);
const packageFolders = {
  name: "package-folders",
  setup({ onLoad }) {
    onLoad({ filter: /\/node_modules\/.*\.c?js$/ }, ({ path }) => {
      const contents = readFileSync(path, "utf8");
      if (!contents.includes("__dirname")) return undefined;
      const [, name, below] = /^.*\/node_modules\/((?:@[^/]+\/)?[^/]+)(.*)\/[^/]+$/.exec(path);
      const folder = `__places.folder(${JSON.stringify(name)}, ${JSON.stringify(below)})`;
      return { contents: contents.replaceAll("__dirname", folder), loader: "js" };
    });
  },
};

const { outputFiles, metafile } = await build({
  absWorkingDir: root,
  entryPoints: Object.fromEntries(
    programs.map((name) => [`${builtPathOf(name)}.bundle`, `src/${name}.ts`]),
  ),
  outdir: target,
  bundle: true,
  write: false,
  metafile: true,
  platform: "node",
  format: "cjs",
  target: "node26",
  supported: {
    // Otherwise, esbuild replaces each regular expression with `\p{...}` by a slow `new RegExp`.
    "regexp-unicode-property-escapes": true,
    // The AWS SDK calls `import()` for modules of Node.js, which fails in a `vm.Script`.
    "dynamic-import": false,
  },
  sourcemap: "external",
  sourcesContent: false,
  // classic-level contains native code, which cannot be bundled. The others are never loaded.
  external: ["classic-level", "@fastify/ajv-compiler", "@fastify/fast-json-stringify-compiler"],
  // ES modules always run in strict mode, so the CommonJS bundle must enable it.
  banner: { js: `(function (${wrapperParameters}) { "use strict";` },
  footer: { js: "})" },
  plugins: [ownUrls, packageFolders],
});

for (const { path, text, contents } of outputFiles) {
  mkdirSync(dirname(path), { recursive: true });
  if (path.endsWith(".map")) {
    writeFileSync(path.replace(/map$/, "lines"), lineTableOf(path, text));
    continue;
  }
  writeFileSync(path, contents);
  // Stores a first V8 code cache for the bundle.
  keepCode(path, new Script(Buffer.from(contents).toString("latin1")));
}
writeFileSync(join(target, "licenses.txt"), licensesOf(Object.keys(metafile.inputs)));
copyFileSync(join(root, "src/tools/launcher/run-bundle.cjs"), join(target, "run-bundle.js"));
writeFileSync(join(target, "package.json"), '{ "type": "commonjs" }\n');
// The entry file of each program is a stub that runs its bundle.
for (const name of programs.map(builtPathOf)) {
  const up = "../".repeat(name.split("/").length - 1);
  writeFileSync(join(target, `${name}.js`), `require("./${up}run-bundle.js").run(__filename);\n`);
}

function licensesOf(files) {
  const folders = files.map((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0]);
  const found = [...new Set(folders.filter((folder) => folder !== undefined))].sort();
  return found
    .map((folder) => {
      const { name, version, license } = JSON.parse(
        readFileSync(join(root, folder, "package.json"), "utf8"),
      );
      const file = readdirSync(join(root, folder)).find((one) =>
        /^(licen[cs]e|copying)/i.test(one),
      );
      const text = file === undefined ? "" : readFileSync(join(root, folder, file), "utf8").trim();
      return `${name} ${version}\nLicense: ${license}\n\n${text}\n`;
    })
    .concat(readFileSync(join(root, "src/node/search/words/notices.txt"), "utf8"))
    .join(`\n${"-".repeat(80)}\n`);
}

/**
 * Returns the source file and line for each line of a bundle. `readLines` in run-bundle.cjs
 * describes the format.
 */
function lineTableOf(path, text) {
  const map = JSON.parse(text);
  const lineCount = map.mappings.split(";").length;
  const sources = map.sources.map((source) => relative(root, join(dirname(path), source)));
  const numbers = new Map(map.sources.map((source, number) => [source, number]));
  const lines = new SourceMap(map);
  const found = Uint32Array.from({ length: lineCount }, (_, line) => {
    // Finds the last mapping up to column 1000, which is on an earlier line if this line has none.
    const { generatedLine, originalSource, originalLine } = lines.findEntry(line, 1000);
    if (generatedLine !== line) return 0xffffffff;
    return numbers.get(originalSource) * 2 ** 16 + originalLine + 1;
  });
  return Buffer.concat([Buffer.from(`${JSON.stringify(sources)}\n`), Buffer.from(found.buffer)]);
}

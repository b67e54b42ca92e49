/**
 * Builds `quidditch-master/data-node`: one ES module that imports its packages, and the
 * declarations of the types that it exports.
 *
 * Usage: node src/tools/launcher/library.mjs FOLDER
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";

import { build } from "esbuild";
import ts from "typescript";

import { moduleUrls } from "./built-paths.mjs";

const sources = join(import.meta.dirname, "../..");
const entry = "node/library/data-node.ts";
const [target] = process.argv.slice(2);
if (target === undefined) throw new Error("usage: node src/tools/launcher/library.mjs FOLDER");

await build({
  entryPoints: [join(sources, entry)],
  outfile: join(target, "data-node.js"),
  bundle: true,
  packages: "external",
  platform: "node",
  format: "esm",
  target: "node26",
  // The modules find the folder proto and the threads of repositories from their places in dist/.
  plugins: [moduleUrls(sources, (file) => `new URL("../${file}", import.meta.url).href`)],
});
writeFileSync(join(target, "package.json"), '{ "type": "module" }\n');

const declared = new Set([entry]);
for (const name of declared) {
  const { outputText } = ts.transpileDeclaration(readFileSync(join(sources, name), "utf8"), {});
  const path = join(target, "types", name.replace(/ts$/, "d.ts"));
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, outputText);
  for (const [, other] of outputText.matchAll(/from "(\.[^"]+)\.js"/g)) {
    declared.add(join(dirname(name), `${other}.ts`));
  }
}

/**
 * Bundles a web page into static files. Their names contain a hash of the content, so browsers can
 * cache them. Each file is also stored compressed, so the server need not compress it.
 *
 * Usage: node src/common/page/bundle.mjs SOURCE TARGET
 */
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, extname, join } from "node:path";
import process from "node:process";
import { URL } from "node:url";
import { brotliCompressSync, constants, gzipSync } from "node:zlib";

import { build } from "esbuild";

const [source, target] = process.argv.slice(2);
if (target === undefined) throw new Error("usage: node src/common/page/bundle.mjs SOURCE TARGET");

const { outputFiles } = await build({
  entryPoints: ["main.tsx", "style.css"].map((name) => join(source, name)),
  outdir: target,
  bundle: true,
  write: false,
  minify: true,
  format: "iife",
  target: "es2022",
  legalComments: "none",
  tsconfig: join(source, "tsconfig.json"),
});

rmSync(target, { recursive: true, force: true });
mkdirSync(target, { recursive: true });
let page = readFileSync(join(source, "index.html"), "utf8");
const icon = readFileSync(new URL("icon.svg", import.meta.url), "utf8");
/** Colour of the icon for each cluster health, where "" is the default icon. */
const icons = Object.entries({
  "": "#0b5cad",
  green: "#146c2e",
  yellow: "#b07800",
  red: "#b3261e",
});
const iconFiles = icons.map(([name, colour]) => ({
  path: name === "" ? "icon.svg" : `icon-${name}.svg`,
  contents: Buffer.from(icon.replace("#0b5cad", colour)),
}));
for (const { path, contents } of [...outputFiles, ...iconFiles]) {
  if (!page.includes(`@${basename(path)}@`)) continue;
  const hash = createHash("sha256").update(contents).digest("hex").slice(0, 10);
  const extension = extname(path);
  const name = `${basename(path, extension)}-${hash}${extension}`;
  put(name, contents);
  page = page.replaceAll(`@${basename(path)}@`, name);
}
if (page.includes("@")) throw new Error("index.html refers to a file that was not built");
put("index.html", Buffer.from(page));

function put(name, contents) {
  const params = { [constants.BROTLI_PARAM_SIZE_HINT]: contents.length };
  writeFileSync(join(target, name), contents);
  writeFileSync(join(target, `${name}.gz`), gzipSync(contents, { level: 9 }));
  writeFileSync(join(target, `${name}.br`), brotliCompressSync(contents, { params }));
}

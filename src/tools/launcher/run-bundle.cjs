/**
 * Runs a program of dist/: loads its bundle with the V8 code cache from the build. V8 rejects a
 * cache from another version or processor, and then compiles the bundle again. Stack traces are
 * mapped to the lines of the source files. The build writes the cache with `keepCode`.
 */
"use strict";
const { readFileSync, renameSync, writeFileSync } = require("node:fs");
const { createRequire } = require("node:module");
const { dirname, join } = require("node:path");
const { pathToFileURL } = require("node:url");
const { Script } = require("node:vm");
const { isMainThread, isMarkedAsUntransferable } = require("node:worker_threads");
const { crc32 } = require("node:zlib");

/** Runs the bundle of a program: if `entryFile` is dist/main.js, runs dist/main.bundle.js. */
exports.run = (entryFile) => {
  nameProcess();
  const path = entryFile.replace(/js$/, "bundle.js");
  const bundle = readFileSync(path);
  const cachedData = keptCode(path, bundle);
  // The bundle is ASCII, which V8 uses without a conversion.
  const script = new Script(bundle.latin1Slice(), { filename: path, cachedData });
  // Frees both files now, because the first major garbage collection may come much later. A small
  // file is in the pool of buffers, which Node.js marks.
  for (const { buffer } of cachedData === undefined ? [bundle] : [bundle, cachedData]) {
    if (!isMarkedAsUntransferable(buffer)) buffer.transfer(0);
  }
  mapStackTraces(path);
  const program = { exports: {} };
  const require = createRequire(path);
  // Original locations of the modules in a bundle: product modules are below dist/, others in their
  // packages.
  const places = {
    url: (module) => pathToFileURL(join(__dirname, module)).href,
    folder: (name, below) => join(dirname(require.resolve(`${name}/package.json`)), below),
  };
  const { exports } = program;
  script.runInThisContext()(exports, require, program, path, dirname(path), places);
};

/**
 * Gives the process the name of its program in `top`, `ps -o comm` and `ss -p`. The title must be
 * set again, because Node applies `--title` and then renames the main thread. The kernel keeps 15
 * characters of the name.
 */
function nameProcess() {
  const isTitled = process.execArgv.some((option) => option.startsWith("--title="));
  if (isTitled && isMainThread) process.title = String(process.title);
}

/** Stores the code that V8 has compiled for a bundle so far. */
exports.keepCode = (path, script) => {
  const code = script.createCachedData();
  const sum = Buffer.alloc(sumBytes);
  sum.writeUInt32LE(sumOf(readFileSync(path), code));
  const file = `${path}.${process.arch}.cache`;
  writeFileSync(`${file}.new`, Buffer.concat([code, sum]));
  renameSync(`${file}.new`, file);
};

/**
 * Returns the code cache of a bundle, or undefined if it is damaged or belongs to another bundle.
 * The checksum is necessary because V8 only checks that the cache was created for a bundle of the
 * same length. With a damaged cache, V8 would run wrong code or crash.
 */
function keptCode(path, bundle) {
  const content = contentOf(`${path}.${process.arch}.cache`);
  if (content === undefined || content.length < sumBytes) return undefined;
  const code = content.subarray(0, -sumBytes);
  return content.readUInt32LE(code.length) === sumOf(bundle, code) ? code : undefined;
}
exports.keptCode = keptCode;

const sumBytes = 4;
const sumOf = (bundle, code) => crc32(code, crc32(bundle));

function contentOf(path) {
  try {
    return readFileSync(path);
  } catch {
    return undefined;
  }
}

function mapStackTraces(path) {
  const place = new RegExp(`${RegExp.escape(path)}:(\\d+):\\d+`);
  let lines;
  const sourceOf = (line) => {
    lines ??= readLines(`${path}.lines`);
    const found = lines.places[line - 1] ?? 0;
    const source = lines.sources[found >>> 16];
    return source === undefined ? `${path}:${line}` : `${source}:${found & 0xffff}`;
  };
  Error.prepareStackTrace = (error, calls) => {
    const frames = calls.map((call) =>
      `\n    at ${call}`.replace(place, (_, line) => sourceOf(Number(line))),
    );
    return `${Error.prototype.toString.call(error)}${frames.join("")}`;
  };
}

/**
 * Reads a `.lines` file, whose first line lists the sources. After it, there is a number for each
 * line of the bundle: the index of the source in the upper 16 bits, and the line in the lower 16
 * bits.
 */
function readLines(path) {
  const content = contentOf(path) ?? Buffer.from("[]\n");
  const end = content.indexOf("\n");
  const sources = JSON.parse(content.toString("utf8", 0, end));
  return { sources, places: new Uint32Array(Uint8Array.from(content.subarray(end + 1)).buffer) };
}

/**
 * Adds the binary packages of other platforms to package-lock.json. `npm install` omits these
 * optional packages if its registry lacks them, and `npm ci` then rejects the file. The new entries
 * need no checksum: their versions are exact, and no supported platform installs them.
 * With `--check`, the script writes nothing, and fails if a package is missing.
 */
import { readFileSync, writeFileSync } from "node:fs";

const lockUrl = new URL("../../package-lock.json", import.meta.url);
const lock = JSON.parse(readFileSync(lockUrl, "utf8"));
const osNames = ["android", "darwin", "freebsd", "linux", "openharmony", "win32"];
const cpuAliases = { armv7: "arm", aarch64: "arm64" };
const cpuNames = ["arm64", "arm", "x64", "ia32", "ppc64", "riscv64", "s390x", "wasm32"];

const missing = new Map();
for (const [parent, entry] of Object.entries(lock.packages)) {
  for (const [name, version] of Object.entries(entry.optionalDependencies ?? {})) {
    const nested = `${parent}/node_modules/${name}`;
    const hoisted = `node_modules/${name}`;
    if (nested in lock.packages || hoisted in lock.packages) continue;
    missing.set(hoisted, platformEntry(name, version, entry.dev === true));
  }
}

/** Builds a lock entry. Takes the OS and the CPU from the name, as in `@esbuild/linux-x64`. */
function platformEntry(name, version, dev) {
  const words = name.split(/[/-]/);
  const os = words.filter((word) => osNames.includes(word));
  const cpu = words
    .map((word) => cpuAliases[word] ?? word)
    .filter((word) => cpuNames.includes(word));
  const isExactVersion = /^\d+\.\d+\.\d+\S*$/.test(version);
  if (!isExactVersion || os.length !== 1) {
    throw new Error(`${name}@${version} is not the build of a tool for one platform`);
  }
  return {
    version,
    ...(cpu.length === 1 ? { cpu } : {}),
    ...(dev ? { dev } : {}),
    optional: true,
    os,
  };
}

if (missing.size > 0 && process.argv.includes("--check")) {
  console.error(`package-lock.json lacks ${[...missing.keys()].join(", ")}: run npm run lock`);
  process.exit(1);
}
if (missing.size > 0) {
  const packages = Object.entries({ ...lock.packages, ...Object.fromEntries(missing) });
  packages.sort(([a], [b]) => (a < b ? -1 : 1));
  lock.packages = Object.fromEntries(packages);
  writeFileSync(lockUrl, `${JSON.stringify(lock, null, 2)}\n`);
}

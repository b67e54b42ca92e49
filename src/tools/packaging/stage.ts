/**
 * Writes the files of a package to a staging directory, and creates the tarball. Times and
 * permissions are fixed, so that builds are reproducible.
 */
import {
  chmodSync,
  copyFileSync,
  createWriteStream,
  lutimesSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";

export type StagedFile = { readonly path: string; readonly executable?: boolean } & (
  { readonly from: string } | { readonly text: string | Uint8Array } | { readonly link: string }
);

export function stage(folder: string, files: readonly StagedFile[]): void {
  for (const file of files) {
    const path = join(folder, file.path);
    mkdirSync(dirname(path), { recursive: true });
    if ("link" in file) {
      symlinkSync(file.link, path);
      continue;
    }
    if ("from" in file) copyFileSync(file.from, path);
    else writeFileSync(path, file.text);
    chmodSync(path, file.executable === true ? 0o755 : 0o644);
  }
}

/** Lists the files and symbolic links in a stable order, with paths relative to `folder`. */
export function filesBelow(folder: string, below = ""): readonly string[] {
  return readdirSync(join(folder, below), { withFileTypes: true })
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => {
      const path = join(below, entry.name);
      return entry.isDirectory() ? filesBelow(folder, path) : [path];
    });
}

export function setTimes(folder: string, seconds: number): void {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) setTimes(path, seconds);
    else lutimesSync(path, seconds, seconds);
  }
  chmodSync(folder, 0o755);
  lutimesSync(folder, seconds, seconds);
}

export interface Manifest {
  readonly version: string;
  /** An SPDX expression. */
  readonly license: string;
  readonly homepage: string;
  /** `Name <address>` */
  readonly author: string;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly files: readonly string[];
}

export function readManifest(root: string): Manifest {
  return JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as Manifest;
}

export async function makeTarball(
  path: string,
  folder: string,
  isCompressed: boolean,
): Promise<void> {
  const order = ["--sort=name", "--format=gnu", "--owner=0", "--group=0", "--numeric-owner"];
  const tar = spawn("tar", [...order, "-C", dirname(folder), "-cf", "-", basename(folder)], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const ended = once(tar, "close") as Promise<[number | null]>;
  // Uses zlib of Node.js, so that the result does not depend on the gzip program of the machine.
  await pipeline(tar.stdout, createGzip({ level: isCompressed ? 6 : 0 }), createWriteStream(path));
  const [code] = await ended;
  if (code !== 0) throw new Error(`tar exited with ${code ?? "a signal"}`);
}

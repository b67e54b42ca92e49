/**
 * A repository in a folder that several nodes share. All calls are synchronous, so a hanging mount
 * blocks only the thread of this repository, and not the thread pool of the process.
 *
 * A folder without its mount looks like a new one. So an empty folder allows only the calls of a
 * registration: listing the top level, probes, and reading or writing `format`.
 */
import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join } from "node:path";

import { errorText } from "../../../common/base/errors.js";
import { clusterOfKey, formatKey, isProbe } from "../../../common/repository/keys.js";
import {
  BadObjectError,
  type Listing,
  type ListRequest,
  type ObjectStore,
} from "../../../common/repository/object-store.js";
import { maxSealedBytes } from "../../../common/repository/sealing.js";
import { pageKeysMax, renameAttemptsMax, temporaryFileMsMax } from "./limits.js";
import { type FolderTarget, isInside, isKey } from "./targets.js";

/** ESTALE means that another client of NFS has removed the file, or that the export is gone. */
const removedCodes = ["ENOENT", "ESTALE"];

const remedies: Readonly<Record<string, string>> = {
  EACCES: "the folder must belong to the user of the data nodes, with the same ID on all machines",
  EROFS: "mount the folder for writing; with systemd, also list it in ReadWritePaths=",
  ENOSPC: "enlarge the volume, or delete snapshots",
  EDQUOT: "raise the quota, or delete snapshots",
};

/** The caller must check keys and prefixes. */
export function folderStore(target: FolderTarget): ObjectStore {
  return {
    put: (key, bytes) =>
      withRemedy(() => {
        put(target, key, bytes);
      }),
    get: (key) => withRemedy(() => get(target, key)),
    list: (request) => withRemedy(() => list(target, request)),
    delete: (key) =>
      withRemedy(() => {
        remove(target, key);
      }),
  };
}

function put(target: FolderTarget, key: string, bytes: Uint8Array): void {
  const path = checkedPath(target, key);
  if (!isOfRegistration(key)) checkMounted(target);
  const uploads = uploadsFolder(target, key);
  const temporary = join(uploads, randomUUID());
  if (fs.mkdirSync(uploads, { recursive: true }) !== undefined) syncParents(uploads, target.root);
  try {
    fs.writeFileSync(temporary, "", { flag: "wx" });
    removeLeftovers(temporary);
    fs.writeFileSync(temporary, bytes, { flush: true });
    moveIntoPlace(temporary, path, target.path);
  } catch (error) {
    fs.rmSync(temporary, { force: true });
    throw error;
  }
}

/** One folder has all temporary files of a cluster, so that old ones are easy to find. */
function uploadsFolder(target: FolderTarget, key: string): string {
  return checkedPath(target, `${clusterOfKey(key)}/.uploads`);
}

/** Compares times with that of a new file, because the file server has its own clock. */
function removeLeftovers(newFile: string): void {
  const oldestMs = fs.statSync(newFile).mtimeMs - temporaryFileMsMax;
  for (const name of fs.readdirSync(dirname(newFile))) {
    const path = join(dirname(newFile), name);
    ignoring([...removedCodes, "EBUSY"], () => {
      const stats = fs.lstatSync(path);
      if (stats.isFile() && stats.mtimeMs < oldestMs) fs.unlinkSync(path);
    });
  }
}

/** Until the file is in its folder, another node can remove that folder. */
function moveIntoPlace(temporary: string, path: string, top: string): void {
  let hasNewFolders = false;
  for (let attempt = 1; ; attempt++) {
    try {
      if (fs.mkdirSync(dirname(path), { recursive: true }) !== undefined) hasNewFolders = true;
      fs.renameSync(temporary, path);
      break;
    } catch (error) {
      if (attempt === renameAttemptsMax || !removedCodes.includes(codeOf(error))) throw error;
    }
  }
  syncParents(path, hasNewFolders ? top : dirname(path));
}

function syncParents(path: string, top: string): void {
  for (let child = path; child !== top; child = dirname(child)) {
    const descriptor = fs.openSync(dirname(child), "r");
    try {
      // Some network file systems cannot sync a folder.
      ignoring(["EINVAL", "ENOTSUP"], () => {
        fs.fsyncSync(descriptor);
      });
    } finally {
      fs.closeSync(descriptor);
    }
  }
}

function get(target: FolderTarget, key: string): Uint8Array | undefined {
  const path = checkedPath(target, key);
  const bytes = ignoring(["ENOENT"], () => {
    if (fs.statSync(path).size > maxSealedBytes) throw new BadObjectError(key, "damaged");
    return fs.readFileSync(path);
  });
  if (bytes === undefined && !isOfRegistration(key)) checkMounted(target);
  return bytes;
}

function list(target: FolderTarget, request: ListRequest): Listing {
  checkedPath(target, request.prefix);
  const keys: string[] = [];
  for (const key of walk(target.path, request)) {
    keys.push(key);
    if (keys.length === pageKeysMax) break;
  }
  if (request.prefix !== "" && !isProbe(request.prefix)) checkMounted(target);
  return { keys, next: keys.length === pageKeysMax ? keys.at(-1) : undefined };
}

/** Yields the keys after `page` in order. Like a bucket, it has no folders without objects. */
function* walk(top: string, { prefix, isShallow, page = "" }: ListRequest): Generator<string> {
  for (const key of childrenOf(top, prefix)) {
    const inside = { prefix: key, isShallow: false, page };
    if (!key.endsWith("/")) {
      if (key > page) yield key;
    } else if (isShallow) {
      if (key > page && walk(top, inside).next().done !== true) yield key;
    } else if (key > page || page.startsWith(key)) {
      yield* walk(top, inside);
    }
  }
}

function childrenOf(top: string, prefix: string): string[] {
  const folder = join(top, prefix);
  const entries = entriesOf(folder).filter(({ name }) => isKey(name));
  // A link can hide a manifest, and a sweep would then delete its chains.
  const link = entries.find((entry) => entry.isSymbolicLink());
  if (link !== undefined) {
    throw new Error(`${join(folder, link.name)} is a symbolic link; replace it with its target`);
  }
  return entries.map((entry) => `${prefix}${entry.name}${entry.isDirectory() ? "/" : ""}`).sort();
}

type Entry = Pick<fs.Dirent, "name" | "isDirectory" | "isSymbolicLink">;

/**
 * If the server sends no types, as with NFS 3, Node.js calls `lstat` for each entry. Its error for
 * an entry that another node has just deleted looks like the error for a missing folder.
 */
function entriesOf(folder: string): Entry[] {
  const typed = ignoring(removedCodes, () => fs.readdirSync(folder, { withFileTypes: true }));
  if (typed !== undefined) return typed;
  return (ignoring(["ENOENT"], () => fs.readdirSync(folder)) ?? []).flatMap((name) => {
    const stats = ignoring(["ENOENT"], () => fs.lstatSync(join(folder, name)));
    return stats === undefined ? [] : Object.assign(stats, { name });
  });
}

function remove(target: FolderTarget, key: string): void {
  const path = checkedPath(target, key);
  if (!isProbe(key)) checkMounted(target);
  if (isFormat(key)) fs.rmSync(uploadsFolder(target, key), { recursive: true, force: true });
  ignoring(["ENOENT"], () => {
    fs.unlinkSync(path);
  });
  ignoring([...removedCodes, "ENOTEMPTY", "EEXIST", "EBUSY"], () => {
    for (let folder = dirname(path); folder !== target.path; folder = dirname(folder)) {
      // A failed registration leaves no folder for the cluster.
      if (isProbe(key) && fs.readdirSync(folder).join() === ".uploads")
        fs.rmdirSync(uploadsFolder(target, key));
      fs.rmdirSync(folder);
    }
  });
}

/** Returns the path of a key. Throws if a symbolic link in it leaves the allowed folder. */
function checkedPath({ root, path: top }: FolderTarget, key: string): string {
  const realRoot = realPathOf(root);
  if (realRoot === undefined) {
    throw new Error(`the folder ${root} of path_repo does not exist; create or mount it`);
  }
  const path = join(top, key);
  for (let existing = path; ; existing = dirname(existing)) {
    const real = realPathOf(existing);
    if (real === undefined) continue;
    if (isInside(real, realRoot)) return path;
    throw new Error(
      `a symbolic link in ${existing} leaves ${root}; use its target, and list that in path_repo`,
    );
  }
}

function realPathOf(path: string): string | undefined {
  return ignoring(["ENOENT"], () => fs.realpathSync.native(path));
}

function checkMounted({ path }: FolderTarget): void {
  if (ignoring(["ENOENT"], () => fs.readdirSync(path))?.some(isKey)) return;
  throw new Error(
    `the folder ${path} is empty or missing; mount the same folder on all data nodes, or ` +
      "register the repository again if it was erased",
  );
}

function isOfRegistration(key: string): boolean {
  return isFormat(key) || isProbe(key);
}

function isFormat(key: string): boolean {
  return key === formatKey(clusterOfKey(key));
}

function ignoring<T>(codes: readonly string[], call: () => T): T | undefined {
  try {
    return call();
  } catch (error) {
    if (codes.includes(codeOf(error))) return undefined;
    throw error;
  }
}

function withRemedy<T>(call: () => T): Promise<T> {
  return Promise.resolve()
    .then(call)
    .catch((error: unknown) => {
      const remedy = remedies[codeOf(error)];
      throw remedy === undefined ? error : new Error(`${errorText(error)}; ${remedy}`);
    });
}

function codeOf(error: unknown): string {
  return (error as NodeJS.ErrnoException).code ?? "";
}

/**
 * A disk in memory that loses data like a real one. A crash keeps any subset of the 512-byte
 * sectors written since the file's last sync. Of the unsynced creations, renames and removals, it
 * keeps the first few. A test can limit the capacity, and make a chosen call fail or crash.
 */
import { dirname } from "node:path";
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import type { Random } from "../../../src/common/base/random.js";
import type {
  BackgroundDisk,
  Disk,
  FileId,
  FileStat,
  OpenMode,
} from "../../../src/master/storage/disk.js";
import { sectorBytes, Sectors } from "./sectors.js";

/** Thrown by every mutating call once `MemoryDisk.crashAt` is reached. */
export class DiskCrash extends Error {
  override readonly name = "DiskCrash";
}

/** The mutating calls: those that change something or make it durable. */
export type DiskCall =
  "create" | "write" | "sync" | "syncDirectory" | "rename" | "unlink" | "remove";

/** Fails the mutating call with the number `mutation`, counted from 1. */
export interface DiskFailure {
  readonly mutation: number;
  readonly code: "EIO" | "ENOSPC" | "EMFILE";
}

/**
 * Effect of a crash on unsynced sectors: all are `lost`, all are `kept`, the first ones survive
 * (`torn`), the last ones survive (`reordered`), or `any` subset does. In the last three cases, a
 * random prefix of the unsynced directory changes survives.
 */
export type CrashStyle = "lost" | "kept" | "torn" | "reordered" | "any";

export const crashStyles: readonly CrashStyle[] = ["lost", "kept", "torn", "reordered", "any"];

interface Inode {
  /** Content that reads return. */
  readonly current: Sectors;
  /** Content that survives any crash. */
  readonly durable: Sectors;
  /** Offsets of sectors written since the last sync. */
  readonly dirty: Set<number>;
}

interface OpenFile {
  readonly path: string;
  readonly inode: Inode;
  readonly syncsEachWrite: boolean;
}

type DirectoryChange =
  | { readonly kind: "createFile"; readonly path: string; readonly inode: Inode }
  | { readonly kind: "createDirectory"; readonly path: string }
  | { readonly kind: "unlink"; readonly path: string }
  | { readonly kind: "rename"; readonly from: string; readonly to: string };

/** Files and directories by path. */
interface Tree {
  readonly files: Map<string, Inode>;
  readonly directories: Set<string>;
}

export class MemoryDisk implements Disk {
  /** The asynchronous interface. All its calls except `pread` take effect one microtask later. */
  readonly background: BackgroundDisk;
  /** Number of mutating calls so far. */
  mutations = 0;
  /** Number of the first mutating call that throws `DiskCrash`. All later ones throw it too. */
  crashAt: number | undefined;
  failure: DiskFailure | undefined;
  /** Fails the next file sync. As in Linux, a later sync does not retry its sectors. */
  failNextSync = false;
  /** Limit for all files together. */
  capacityBytes: number = 2 ** 40;
  /** Called before each mutating call. */
  onMutation: ((call: DiskCall, path: string) => void) | undefined;
  /** Offsets of the sectors that fail with EIO when read, by path. */
  readonly unreadableSectors: Map<string, Set<number>> = new Map<string, Set<number>>();
  /** The entries that calls see. Those of `#durableTree` survive any crash. */
  #currentTree: Tree = { files: new Map(), directories: new Set(["/"]) };
  #durableTree: Tree = { files: new Map(), directories: new Set(["/"]) };
  #unsyncedChanges: DirectoryChange[] = [];
  readonly #openFiles = new Map<FileId, OpenFile>();
  #nextFileId = 3; // A file descriptor. 0 to 2 are the standard streams.

  constructor() {
    this.background = {
      open: asAsync(() => this.open.bind(this)),
      close: asAsync(() => this.close.bind(this)),
      pread: (file, target, position) => Promise.resolve(this.pread(file, target, position)),
      pwrite: asAsync(() => this.pwrite.bind(this)),
      fdatasync: asAsync(() => this.fdatasync.bind(this)),
      syncDirectory: asAsync(() => this.syncDirectory.bind(this)),
      rename: asAsync(() => this.rename.bind(this)),
      unlink: asAsync(() => this.unlink.bind(this)),
      remove: asAsync(() => this.remove.bind(this)),
    };
  }

  open(path: string, mode: OpenMode): FileId {
    let inode = this.#currentTree.files.get(path);
    if (mode === "create") {
      if (inode !== undefined) throw systemError("EEXIST", path);
      if (!this.#currentTree.directories.has(dirname(path))) throw systemError("ENOENT", path);
      this.#beginMutation("create", path);
      inode = { current: new Sectors(), durable: new Sectors(), dirty: new Set() };
      this.#changeDirectory({ kind: "createFile", path, inode });
    }
    if (inode === undefined) throw systemError("ENOENT", path);
    const file = this.#nextFileId++;
    this.#openFiles.set(file, { path, inode, syncsEachWrite: mode === "durable" });
    return file;
  }

  close(file: FileId): void {
    assert(this.#openFiles.delete(file), "only open files are closed");
  }

  get openFileCount(): number {
    return this.#openFiles.size;
  }

  pread(file: FileId, target: Uint8Array, position: number): number {
    const { path, inode } = this.#requireOpenFile(file);
    for (const offset of this.unreadableSectors.get(path) ?? []) {
      const overlaps = offset < position + target.byteLength && position < offset + sectorBytes;
      if (overlaps) throw systemError("EIO", path);
    }
    return inode.current.read(target, position);
  }

  pwrite(file: FileId, source: Uint8Array, position: number): void {
    const { inode, path, syncsEachWrite } = this.#requireOpenFile(file);
    try {
      this.#beginMutation("write", path);
    } catch (error) {
      // A failed write still writes its first half, rounded down to whole sectors.
      if (!(error instanceof DiskCrash)) {
        const half = Math.floor(source.byteLength / 2);
        writeUnsynced(inode, source.subarray(0, half - (half % sectorBytes)), position);
      }
      throw error;
    }
    const growthBytes = position + source.byteLength - inode.current.byteLength;
    if (growthBytes > 0 && growthBytes > this.freeBytes()) throw systemError("ENOSPC", path);
    writeUnsynced(inode, source, position);
    if (syncsEachWrite) this.fdatasync(file);
  }

  fdatasync(file: FileId): void {
    const { inode, path } = this.#requireOpenFile(file);
    try {
      this.#beginMutation("sync", path);
    } catch (error) {
      // As in Linux, a later sync does not retry the sectors of a failed one.
      if (!(error instanceof DiskCrash)) inode.dirty.clear();
      throw error;
    }
    if (this.failNextSync) {
      this.failNextSync = false;
      inode.dirty.clear();
      throw systemError("EIO", path);
    }
    inode.durable.grow(inode.current.byteLength);
    for (const at of inode.dirty) inode.durable.copySector(at, inode.current);
    inode.dirty.clear();
  }

  syncDirectory(path: string): void {
    this.#beginMutation("syncDirectory", path);
    const isInDirectory = (change: DirectoryChange): boolean =>
      dirname(change.kind === "rename" ? change.to : change.path) === path;
    for (const change of this.#unsyncedChanges.filter(isInDirectory))
      applyChange(this.#durableTree, change);
    this.#unsyncedChanges = this.#unsyncedChanges.filter((change) => !isInDirectory(change));
  }

  /** Renames a file, or a directory with its content. */
  rename(from: string, to: string): void {
    this.#beginMutation("rename", from);
    const { files, directories } = this.#currentTree;
    const exists = files.has(from) || directories.has(from);
    if (!exists || !directories.has(dirname(to))) throw systemError("ENOENT", from);
    this.#changeDirectory({ kind: "rename", from, to });
  }

  unlink(path: string): void {
    this.#beginMutation("unlink", path);
    if (!this.#currentTree.files.has(path)) throw systemError("ENOENT", path);
    this.#changeDirectory({ kind: "unlink", path });
  }

  list(path: string): string[] {
    const { files, directories } = this.#currentTree;
    if (!directories.has(path)) throw systemError("ENOENT", path);
    const names = [...files.keys(), ...directories]
      .filter((entry) => entry !== path && dirname(entry) === path)
      .map((entry) => entry.slice(path.length + (path === "/" ? 0 : 1)));
    return names.sort();
  }

  makeDirectory(path: string): void {
    if (this.#currentTree.directories.has(path)) return;
    if (path !== dirname(path)) this.makeDirectory(dirname(path));
    this.#changeDirectory({ kind: "createDirectory", path });
  }

  /** Removes a file, or a directory with its content. */
  remove(path: string): void {
    this.#beginMutation("remove", path);
    const { files, directories } = this.#currentTree;
    const allPaths = [...files.keys(), ...directories];
    const removed = allPaths.filter((entry) => entry.startsWith(`${path}/`));
    if (files.has(path) || directories.has(path)) removed.push(path);
    for (const entry of removed) this.#changeDirectory({ kind: "unlink", path: entry });
  }

  stat(path: string): FileStat | undefined {
    const inode = this.#currentTree.files.get(path);
    if (inode !== undefined) return { bytes: inode.current.byteLength, isDirectory: false };
    return this.#currentTree.directories.has(path) ? { bytes: 0, isDirectory: true } : undefined;
  }

  freeBytes(): number {
    let used = 0;
    for (const { current } of this.#currentTree.files.values()) used += current.byteLength;
    return Math.max(0, this.capacityBytes - used);
  }

  /** Simulates a power loss. Returns the disk as a new process finds it. */
  crash(random: Random, style: CrashStyle = "any"): MemoryDisk {
    const tree = copyTree(this.#durableTree);
    const keptCount = survivingChangesCount(this.#unsyncedChanges.length, random, style);
    for (const change of this.#unsyncedChanges.slice(0, keptCount)) applyChange(tree, change);
    const after = new MemoryDisk();
    after.capacityBytes = this.capacityBytes;
    for (const directory of tree.directories) after.makeDirectory(directory);
    for (const [path, inode] of tree.files)
      after.#putSectors(path, contentAfterCrash(inode, random, style));
    after.#syncAllDirectories();
    return after;
  }

  /** Simulates a process crash without a power loss. Returns a copy that keeps unsynced data. */
  restart(): MemoryDisk {
    const after = new MemoryDisk();
    after.capacityBytes = this.capacityBytes;
    const copies = new Map<Inode, Inode>(); // Both trees must share one copy of each inode.
    const copyInode = (inode: Inode): Inode => {
      const existing = copies.get(inode);
      if (existing !== undefined) return existing;
      const { current, durable, dirty } = inode;
      const copy = { current: current.copy(), durable: durable.copy(), dirty: new Set(dirty) };
      copies.set(inode, copy);
      return copy;
    };
    after.#currentTree = copyTree(this.#currentTree, copyInode);
    after.#durableTree = copyTree(this.#durableTree, copyInode);
    after.#unsyncedChanges = this.#unsyncedChanges.map((change) =>
      change.kind === "createFile" ? { ...change, inode: copyInode(change.inode) } : change,
    );
    return after;
  }

  get paths(): string[] {
    return [...this.#currentTree.files.keys()].sort();
  }

  bytesOf(path: string): Uint8Array {
    return assertDefined(this.#currentTree.files.get(path), `${path} exists`).current.bytes();
  }

  /** Replaces a file's bytes durably. This is not a mutating call, so it cannot fail or crash. */
  damage(path: string, change: (bytes: Uint8Array) => Uint8Array): void {
    this.putFile(path, change(this.bytesOf(path)));
  }

  /** Creates a file durably. This is not a mutating call. */
  putFile(path: string, bytes: Uint8Array): void {
    this.#putSectors(path, Sectors.of(bytes));
  }

  #putSectors(path: string, durable: Sectors): void {
    const inode: Inode = { current: durable.copy(), durable, dirty: new Set() };
    this.makeDirectory(dirname(path));
    this.#currentTree.files.set(path, inode);
    this.#durableTree.files.set(path, inode);
  }

  /** Removes a file durably. This is not a mutating call. */
  deleteFile(path: string): void {
    this.#currentTree.files.delete(path);
    this.#durableTree.files.delete(path);
  }

  #syncAllDirectories(): void {
    for (const change of this.#unsyncedChanges) applyChange(this.#durableTree, change);
    this.#unsyncedChanges = [];
  }

  #changeDirectory(change: DirectoryChange): void {
    applyChange(this.#currentTree, change);
    this.#unsyncedChanges.push(change);
  }

  #requireOpenFile(file: FileId): OpenFile {
    return assertDefined(this.#openFiles.get(file), "only open files are used");
  }

  /** Counts a mutating call, and throws if the test has planned a crash or a failure for it. */
  #beginMutation(call: DiskCall, path: string): void {
    this.mutations += 1;
    if (this.crashAt !== undefined && this.mutations >= this.crashAt) throw new DiskCrash();
    this.onMutation?.(call, path);
    if (this.failure?.mutation === this.mutations) throw systemError(this.failure.code, path);
  }
}

/** Delays a method by a microtask. Looks it up at each call, because tests replace methods. */
function asAsync<Args extends unknown[], Result>(
  methodOf: () => (...args: Args) => Result,
): (...args: Args) => Promise<Result> {
  return async (...args) => {
    await Promise.resolve();
    return methodOf()(...args);
  };
}

function writeUnsynced(inode: Inode, source: Uint8Array, position: number): void {
  inode.current.write(source, position);
  const end = position + source.byteLength;
  for (let at = position - (position % sectorBytes); at < end; at += sectorBytes) {
    inode.dirty.add(at);
  }
}

function copyTree(tree: Tree, copyInode: (inode: Inode) => Inode = (inode) => inode): Tree {
  const files = new Map<string, Inode>();
  for (const [path, inode] of tree.files) files.set(path, copyInode(inode));
  return { files, directories: new Set(tree.directories) };
}

function applyChange({ files, directories }: Tree, change: DirectoryChange): void {
  switch (change.kind) {
    case "createFile":
      files.set(change.path, change.inode);
      return;
    case "createDirectory":
      directories.add(change.path);
      return;
    case "unlink":
      files.delete(change.path);
      directories.delete(change.path);
      return;
    case "rename":
      renameInTree({ files, directories }, change.from, change.to);
  }
}

function renameInTree({ files, directories }: Tree, from: string, to: string): void {
  const inode = files.get(from);
  if (inode !== undefined) {
    files.delete(from);
    files.set(to, inode);
    return;
  }
  const newPathOf = (path: string): string => to + path.slice(from.length);
  for (const [path, child] of [...files]) {
    if (!path.startsWith(`${from}/`)) continue;
    files.delete(path);
    files.set(newPathOf(path), child);
  }
  for (const path of [...directories]) {
    if (path !== from && !path.startsWith(`${from}/`)) continue;
    directories.delete(path);
    directories.add(newPathOf(path));
  }
}

function survivingChangesCount(count: number, random: Random, style: CrashStyle): number {
  if (style === "lost") return 0;
  return style === "kept" ? count : random.below(count + 1);
}

/** Lost sectors revert to their synced content. The new length may survive without any sector. */
function contentAfterCrash(inode: Inode, random: Random, style: CrashStyle): Sectors {
  const dirty = [...inode.dirty].sort((a, b) => a - b);
  const kept = keptSectors(dirty, random, style);
  const isLengthKept = style === "kept" || (dirty.length > 0 && random.below(2) === 1);
  const survived = inode.durable.copy();
  if (isLengthKept || kept.length > 0) survived.grow(inode.current.byteLength);
  for (const offset of kept) survived.copySector(offset, inode.current);
  return survived;
}

function keptSectors(
  dirty: readonly number[],
  random: Random,
  style: CrashStyle,
): readonly number[] {
  switch (style) {
    case "lost":
      return [];
    case "kept":
      return dirty;
    case "torn":
      return dirty.slice(0, random.below(dirty.length + 1));
    case "reordered":
      return dirty.slice(random.below(dirty.length + 1));
    case "any":
      // One crash in four loses all sectors, which independent draws would rarely do.
      return random.below(4) === 0 ? [] : dirty.filter(() => random.below(2) === 1);
  }
}

function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code });
}

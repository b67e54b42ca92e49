/**
 * A disk in memory that loses data like a real one. A crash keeps any subset of the 512-byte
 * sectors written since the file's last sync. Of the unsynced creations, renames and removals, it
 * keeps the first few. A test can limit the capacity, and make a chosen call fail or crash.
 */
import { dirname } from "node:path";
import { assert, assertDefined } from "../../../src/base/assert.js";
import type { Random } from "../../../src/base/random.js";
import type {
  BackgroundDisk,
  Disk,
  FileId,
  FileStat,
  OpenMode,
} from "../../../src/storage/disk.js";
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
  /** True if each write is synced before it returns. */
  readonly isDurable: boolean;
}

type DirectoryChange =
  | { readonly kind: "link"; readonly path: string; readonly inode: Inode }
  | { readonly kind: "directory"; readonly path: string }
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
  readonly unreadable: Map<string, Set<number>> = new Map<string, Set<number>>();
  #current: Tree = { files: new Map(), directories: new Set(["/"]) };
  #durable: Tree = { files: new Map(), directories: new Set(["/"]) };
  #unsyncedChanges: DirectoryChange[] = [];
  readonly #openFiles = new Map<FileId, OpenFile>();
  #nextFileId = 3; // A file descriptor. 0 to 2 are the standard streams.

  constructor() {
    this.background = {
      open: deferred(() => this.open.bind(this)),
      close: deferred(() => this.close.bind(this)),
      pread: (file, target, position) => Promise.resolve(this.pread(file, target, position)),
      pwrite: deferred(() => this.pwrite.bind(this)),
      fdatasync: deferred(() => this.fdatasync.bind(this)),
      syncDirectory: deferred(() => this.syncDirectory.bind(this)),
      rename: deferred(() => this.rename.bind(this)),
      unlink: deferred(() => this.unlink.bind(this)),
      remove: deferred(() => this.remove.bind(this)),
    };
  }

  open(path: string, mode: OpenMode): FileId {
    let inode = this.#current.files.get(path);
    if (mode === "create") {
      if (inode !== undefined) throw systemError("EEXIST", path);
      if (!this.#current.directories.has(dirname(path))) throw systemError("ENOENT", path);
      this.#beginMutation("create", path);
      inode = { current: new Sectors(), durable: new Sectors(), dirty: new Set() };
      this.#changeDirectory({ kind: "link", path, inode });
    }
    if (inode === undefined) throw systemError("ENOENT", path);
    const file = this.#nextFileId++;
    this.#openFiles.set(file, { path, inode, isDurable: mode === "durable" });
    return file;
  }

  close(file: FileId): void {
    assert(this.#openFiles.delete(file), "only open files are closed");
  }

  get openFileCount(): number {
    return this.#openFiles.size;
  }

  pread(file: FileId, target: Uint8Array, position: number): number {
    const { path, inode } = this.#openFile(file);
    for (const offset of this.unreadable.get(path) ?? []) {
      const overlaps = offset < position + target.byteLength && position < offset + sectorBytes;
      if (overlaps) throw systemError("EIO", path);
    }
    return inode.current.read(target, position);
  }

  pwrite(file: FileId, source: Uint8Array, position: number): void {
    const { inode, path, isDurable } = this.#openFile(file);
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
    const grownBytes = position + source.byteLength - inode.current.byteLength;
    if (grownBytes > 0 && grownBytes > this.freeBytes()) throw systemError("ENOSPC", path);
    writeUnsynced(inode, source, position);
    if (isDurable) this.fdatasync(file);
  }

  fdatasync(file: FileId): void {
    const { inode, path } = this.#openFile(file);
    try {
      this.#beginMutation("sync", path);
    } catch (error) {
      if (!(error instanceof DiskCrash)) inode.dirty.clear(); // As in Linux, no retry.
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
      applyChange(this.#durable, change);
    this.#unsyncedChanges = this.#unsyncedChanges.filter((change) => !isInDirectory(change));
  }

  /** Renames a file, or a directory with its content. */
  rename(from: string, to: string): void {
    this.#beginMutation("rename", from);
    const exists = this.#current.files.has(from) || this.#current.directories.has(from);
    if (!exists || !this.#current.directories.has(dirname(to))) throw systemError("ENOENT", from);
    this.#changeDirectory({ kind: "rename", from, to });
  }

  unlink(path: string): void {
    this.#beginMutation("unlink", path);
    if (!this.#current.files.has(path)) throw systemError("ENOENT", path);
    this.#changeDirectory({ kind: "unlink", path });
  }

  list(path: string): string[] {
    const { files, directories } = this.#current;
    if (!directories.has(path)) throw systemError("ENOENT", path);
    const names = [...files.keys(), ...directories]
      .filter((entry) => entry !== path && dirname(entry) === path)
      .map((entry) => entry.slice(path.length + (path === "/" ? 0 : 1)));
    return names.sort();
  }

  makeDirectory(path: string): void {
    if (this.#current.directories.has(path)) return;
    if (path !== dirname(path)) this.makeDirectory(dirname(path));
    this.#changeDirectory({ kind: "directory", path });
  }

  /** Removes a file, or a directory with its content. */
  remove(path: string): void {
    this.#beginMutation("remove", path);
    const { files, directories } = this.#current;
    const allPaths = [...files.keys(), ...directories];
    const removed = allPaths.filter((entry) => entry.startsWith(`${path}/`));
    if (files.has(path) || directories.has(path)) removed.push(path);
    for (const entry of removed) this.#changeDirectory({ kind: "unlink", path: entry });
  }

  stat(path: string): FileStat | undefined {
    const inode = this.#current.files.get(path);
    if (inode !== undefined) return { bytes: inode.current.byteLength, isDirectory: false };
    return this.#current.directories.has(path) ? { bytes: 0, isDirectory: true } : undefined;
  }

  freeBytes(): number {
    let used = 0;
    for (const { current } of this.#current.files.values()) used += current.byteLength;
    return Math.max(0, this.capacityBytes - used);
  }

  /** Simulates a power loss. Returns the disk as a new process finds it. */
  crash(random: Random, style: CrashStyle = "any"): MemoryDisk {
    const tree = copyOf(this.#durable);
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
    const copies = new Map<Inode, Inode>(); // Each inode is copied only once.
    const copyInode = (inode: Inode): Inode => {
      const existing = copies.get(inode);
      if (existing !== undefined) return existing;
      const { current, durable, dirty } = inode;
      const copy = { current: current.copy(), durable: durable.copy(), dirty: new Set(dirty) };
      copies.set(inode, copy);
      return copy;
    };
    after.#current = copyOf(this.#current, copyInode);
    after.#durable = copyOf(this.#durable, copyInode);
    after.#unsyncedChanges = this.#unsyncedChanges.map((change) =>
      change.kind === "link" ? { ...change, inode: copyInode(change.inode) } : change,
    );
    return after;
  }

  get paths(): string[] {
    return [...this.#current.files.keys()].sort();
  }

  bytesOf(path: string): Uint8Array {
    return assertDefined(this.#current.files.get(path), `${path} exists`).current.bytes();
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
    this.#current.files.set(path, inode);
    this.#durable.files.set(path, inode);
  }

  /** Removes a file durably. This is not a mutating call. */
  deleteFile(path: string): void {
    this.#current.files.delete(path);
    this.#durable.files.delete(path);
  }

  #syncAllDirectories(): void {
    for (const change of this.#unsyncedChanges) applyChange(this.#durable, change);
    this.#unsyncedChanges = [];
  }

  #changeDirectory(change: DirectoryChange): void {
    applyChange(this.#current, change);
    this.#unsyncedChanges.push(change);
  }

  #openFile(file: FileId): OpenFile {
    return assertDefined(this.#openFiles.get(file), "only open files are used");
  }

  #beginMutation(call: DiskCall, path: string): void {
    this.mutations += 1;
    if (this.crashAt !== undefined && this.mutations >= this.crashAt) throw new DiskCrash();
    this.onMutation?.(call, path);
    if (this.failure?.mutation === this.mutations) throw systemError(this.failure.code, path);
  }
}

/** `call` must look up its method each time, because a test can replace the method. */
/** Looks up the method at each call, because tests replace methods to inject faults. */
function deferred<Args extends unknown[], Result>(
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

function copyOf(tree: Tree, copyInode: (inode: Inode) => Inode = (inode) => inode): Tree {
  const files = new Map<string, Inode>();
  for (const [path, inode] of tree.files) files.set(path, copyInode(inode));
  return { files, directories: new Set(tree.directories) };
}

function applyChange({ files, directories }: Tree, change: DirectoryChange): void {
  switch (change.kind) {
    case "link":
      files.set(change.path, change.inode);
      return;
    case "directory":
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
  const moved = (path: string): string => to + path.slice(from.length);
  for (const [path, child] of [...files]) {
    if (!path.startsWith(`${from}/`)) continue;
    files.delete(path);
    files.set(moved(path), child);
  }
  for (const path of [...directories]) {
    if (path !== from && !path.startsWith(`${from}/`)) continue;
    directories.delete(path);
    directories.add(moved(path));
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
      return random.below(4) === 0 ? [] : dirty.filter(() => random.below(2) === 1);
  }
}

function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code });
}

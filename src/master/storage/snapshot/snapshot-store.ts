/**
 * Manages the snapshot files of a Raft member. A file gets its final name when it is complete and
 * synced. A snapshot is usable if this member created it or the caller has confirmed its contents.
 * The two newest usable ones are kept, so that the member can fall back to the older one.
 */
import { dirname, join } from "node:path";
import { assert } from "../../../common/base/assert.js";
import { MasterError, hasErrorCode } from "../../../common/base/errors.js";
import { hex64, parseHex64 } from "../bytes.js";
import { type Disk, type FileId, systemCode, writeFailure } from "../disk.js";
import { snapshotChunkBytesMax, snapshotsKeptCount, snapshotSyncEveryBytes } from "../limits.js";
import { SnapshotEncoder, type SnapshotHeader } from "./format.js";
import { readSnapshot, type SnapshotReading, verifySnapshot } from "./snapshot-reader.js";

export interface SnapshotFile {
  /** `<term>-<logIndex>`, with 16 hexadecimal digits each. The file name without its suffix. */
  readonly id: string;
  readonly term: number;
  readonly logIndex: number;
  readonly bytes: number;
}

/** Writes one snapshot file. The caller must end with `finish` or `abort`. */
export interface SnapshotWriter {
  /** Wait for the promise before the next call. */
  write(bytes: Uint8Array): Promise<void>;
  /**
   * Makes the snapshot durable, and deletes old ones. Like `write`, it rejects with a FatalError
   * (temporary) if the disk has failed.
   */
  finish(): Promise<SnapshotFile>;
  abort(): void;
}

export interface SnapshotPiece {
  readonly bytes: Uint8Array;
  readonly totalBytes: number;
}

export interface SnapshotStoreOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** Snapshots of other clusters count as damaged. */
  readonly clusterUuid: string;
}

export const snapshotSuffix = ".snap";
const temporarySuffix = ".tmp";
const idLength = 33;

export function snapshotId(position: { readonly term: number; readonly logIndex: number }): string {
  const id = `${hex64(position.term)}-${hex64(position.logIndex)}`;
  assert(id.length === idLength, "an id has a fixed length");
  return id;
}

export class SnapshotStore {
  readonly #options: SnapshotStoreOptions;
  readonly #usableIds = new Set<string>();
  #nextTemporary = 1;

  /**
   * Removes incomplete snapshots. Also syncs the directory, because the last process may have ended
   * between the rename of a snapshot and the sync.
   */
  constructor(options: SnapshotStoreOptions) {
    const { disk, directory, clusterUuid } = options;
    assert(clusterUuid !== "", "snapshots belong to a cluster");
    this.#options = options;
    try {
      if (disk.stat(directory) === undefined) {
        disk.makeDirectory(directory);
        disk.syncDirectory(dirname(directory));
      }
      for (const name of disk.list(directory)) {
        if (name.endsWith(temporarySuffix)) disk.unlink(join(directory, name));
      }
      disk.syncDirectory(directory);
    } catch (error) {
      throw writeFailure("the snapshot directory", directory, error);
    }
  }

  get directory(): string {
    return this.#options.directory;
  }

  /** Lists the complete files, newest first, without verifying their contents. */
  list(): SnapshotFile[] {
    const { disk, directory } = this.#options;
    const files: SnapshotFile[] = [];
    for (const name of disk.list(directory)) {
      const position = parseName(name);
      const stats = disk.stat(join(directory, name));
      if (position === undefined || stats === undefined) continue;
      files.push({ ...position, id: snapshotId(position), bytes: stats.bytes });
    }
    assert(new Set(files.map(({ id }) => id)).size === files.length, "ids are unique");
    return files.sort((a, b) => b.logIndex - a.logIndex || b.term - a.term);
  }

  async create(header: Omit<SnapshotHeader, "clusterUuid">): Promise<SnapshotWriter> {
    assert(header.logIndex > 0, "the position of a snapshot is at least 1");
    const file = this.#openTemporary();
    const full = { ...header, clusterUuid: this.#options.clusterUuid };
    const encoder = new SnapshotEncoder();
    try {
      await file.append(encoder.begin(full));
    } catch (error) {
      file.discard();
      throw error;
    }
    return {
      write: async (bytes) => {
        for (const chunk of encoder.body(bytes)) await file.append(chunk);
      },
      abort: () => {
        file.discard();
      },
      finish: async () => {
        for (const part of encoder.end()) await file.append(part);
        await file.complete();
        this.#usableIds.add(snapshotId(full));
        return this.#publish(file, full);
      },
    };
  }

  /**
   * Returns a writer for a snapshot file that a peer sends, in parts and in order. `finish` checks
   * it, and rejects with `corrupt` if it does not match `id`. The snapshot counts as usable only
   * after {@link confirmUsable}.
   */
  receive(id: string): SnapshotWriter {
    assert(parseName(`${id}${snapshotSuffix}`) !== undefined, "a snapshot's id is well formed");
    const file = this.#openTemporary();
    return {
      write: (bytes) => file.append(bytes),
      abort: () => {
        file.discard();
      },
      finish: async () => {
        try {
          await file.complete();
          const header = await verifySnapshot(this.#options.disk, file.path);
          this.#checkIdentity(header, id, file.path);
          return await this.#publish(file, header);
        } catch (error) {
          file.discard();
          throw error;
        }
      },
    };
  }

  /**
   * Opens a snapshot, whose contents are verified while the caller reads them.
   *
   * @throws MasterError (corrupt) with the file and offset; (invalid_argument) if it does not
   * exist.
   */
  async open(id: string): Promise<SnapshotReading> {
    const path = this.#pathOf(id);
    const reading = await readSnapshot(this.#options.disk, path);
    try {
      this.#checkIdentity(reading.header, id, path);
    } catch (error) {
      await closeReading(reading);
      throw error;
    }
    return reading;
  }

  /**
   * Verifies the whole file, which no longer counts as usable if it is damaged.
   *
   * @throws MasterError like {@link open}.
   */
  async verify(id: string): Promise<void> {
    assert(id.length === idLength, "an id has a fixed length");
    const path = this.#pathOf(id);
    try {
      this.#checkIdentity(await verifySnapshot(this.#options.disk, path), id, path);
    } catch (error) {
      if (hasErrorCode(error, "corrupt")) this.#usableIds.delete(id);
      throw error;
    }
  }

  /**
   * Returns a part of a snapshot file, with up to `snapshotChunkBytesMax` bytes. The part is empty
   * at the end of the file. Its bytes are not checked: use {@link verify}.
   *
   * @throws MasterError (corrupt) if the disk cannot read it; (invalid_argument) if the snapshot
   * does not exist.
   */
  async readChunkAt(id: string, offset: number): Promise<SnapshotPiece> {
    assert(Number.isSafeInteger(offset) && offset >= 0, "offsets count from 0");
    const { disk } = this.#options;
    const path = this.#pathOf(id);
    const totalBytes = disk.stat(path)?.bytes ?? 0;
    const length = Math.max(0, Math.min(snapshotChunkBytesMax, totalBytes - offset));
    const bytes = new Uint8Array(length);
    const file = disk.open(path, "read");
    try {
      const got = await disk.background.pread(file, bytes, offset);
      assert(got <= snapshotChunkBytesMax, "read size is limited");
      assert(offset + got <= totalBytes || got === 0, "a read stays inside the file");
      return { bytes: bytes.subarray(0, got), totalBytes };
    } catch (error) {
      if (systemCode(error) !== "EIO") throw error;
      const text = `snapshot ${path} is damaged at byte ${offset}: the disk cannot read it`;
      throw new MasterError("corrupt", text, { file: path, offset }, error);
    } finally {
      disk.close(file);
    }
  }

  confirmUsable(id: string): void {
    assert(id.length === idLength, "an id has a fixed length");
    this.#usableIds.add(id);
  }

  #openTemporary(): TemporaryFile {
    const { disk, directory } = this.#options;
    const path = join(directory, `${this.#nextTemporary}${temporarySuffix}`);
    this.#nextTemporary += 1;
    return new TemporaryFile(disk, path);
  }

  async #publish(file: TemporaryFile, header: SnapshotHeader): Promise<SnapshotFile> {
    const { disk, directory } = this.#options;
    assert(
      header.clusterUuid === this.#options.clusterUuid,
      "the snapshot belongs to this member's cluster",
    );
    assert(file.bytes > 0, "a snapshot is not empty");
    const id = snapshotId(header);
    try {
      await disk.background.rename(file.path, join(directory, `${id}${snapshotSuffix}`));
      assert(disk.stat(file.path) === undefined, "a published snapshot has no temporary name");
      await disk.background.syncDirectory(directory);
      await this.#deleteOld();
    } catch (error) {
      throw writeFailure("snapshot", file.path, error);
    }
    return { id, term: header.term, logIndex: header.logIndex, bytes: file.bytes };
  }

  /**
   * Deletes all snapshots that are older than the second-newest usable one. Of the remaining
   * snapshots that are not confirmed as usable, keeps only the newest two.
   */
  async #deleteOld(): Promise<void> {
    const { disk, directory } = this.#options;
    const files = this.list();
    let usableCount = 0;
    let otherCount = 0;
    for (const { id } of files) {
      const isUsable = this.#usableIds.has(id);
      const count = isUsable ? usableCount : otherCount;
      if (usableCount >= snapshotsKeptCount || count >= snapshotsKeptCount) {
        this.#usableIds.delete(id);
        await disk.background.remove(join(directory, `${id}${snapshotSuffix}`));
      } else if (isUsable) usableCount += 1;
      else otherCount += 1;
    }
    assert(otherCount <= snapshotsKeptCount, "the number of unusable snapshots is limited");
  }

  #pathOf(id: string): string {
    const { disk, directory } = this.#options;
    const path = join(directory, `${id}${snapshotSuffix}`);
    if (parseName(`${id}${snapshotSuffix}`) !== undefined && disk.stat(path) !== undefined)
      return path;
    throw new MasterError("invalid_argument", `there is no snapshot ${JSON.stringify(id)} here`);
  }

  #checkIdentity(header: SnapshotHeader, id: string, path: string): void {
    if (header.clusterUuid !== this.#options.clusterUuid) {
      const text = `snapshot ${path} belongs to cluster ${header.clusterUuid}, not to ${this.#options.clusterUuid}`;
      throw new MasterError("corrupt", text, { file: path, offset: 0 });
    }
    if (snapshotId(header) !== id) {
      const text = `snapshot ${path} holds position ${snapshotId(header)}, but its name differs`;
      throw new MasterError("corrupt", text, { file: path, offset: 0 });
    }
  }
}

class TemporaryFile {
  readonly path: string;
  readonly #disk: Disk;
  readonly #file: FileId;
  #bytes = 0;
  #unsynced = 0;
  #isOpen = true;

  constructor(disk: Disk, path: string) {
    assert(path.endsWith(temporarySuffix), "an unfinished snapshot has a temporary name");
    this.#disk = disk;
    this.path = path;
    try {
      this.#file = disk.open(path, "create");
    } catch (error) {
      throw writeFailure("snapshot", path, error);
    }
  }

  get bytes(): number {
    return this.#bytes;
  }

  async append(bytes: Uint8Array): Promise<void> {
    assert(this.#unsynced < snapshotSyncEveryBytes, "unsynced bytes are bounded");
    assert(this.#isOpen, "nothing is written to a closed snapshot");
    const position = this.#bytes;
    this.#bytes += bytes.byteLength;
    try {
      await this.#disk.background.pwrite(this.#file, bytes, position);
      this.#unsynced += bytes.byteLength;
      if (this.#unsynced < snapshotSyncEveryBytes) return;
      this.#unsynced = 0;
      await this.#disk.background.fdatasync(this.#file);
    } catch (error) {
      throw writeFailure("snapshot", this.path, error);
    }
  }

  /** Syncs and closes the file, even an empty one from a peer, which `receive` then rejects. */
  async complete(): Promise<void> {
    assert(this.#isOpen, "a snapshot is completed once");
    try {
      await this.#disk.background.fdatasync(this.#file);
    } catch (error) {
      throw writeFailure("snapshot", this.path, error);
    }
    this.#isOpen = false;
    this.#disk.close(this.#file);
    const length = this.#disk.stat(this.path)?.bytes;
    assert(length === this.#bytes, "the snapshot file has the length that was written");
  }

  discard(): void {
    if (this.#isOpen) this.#disk.close(this.#file);
    this.#isOpen = false;
    if (this.#disk.stat(this.path) !== undefined) this.#disk.unlink(this.path);
  }
}

function parseName(name: string): { term: number; logIndex: number } | undefined {
  const match = /^([0-9a-f]{16})-([0-9a-f]{16})\.snap$/.exec(name);
  if (match === null) return undefined;
  const term = parseHex64(match[1] ?? "");
  const logIndex = parseHex64(match[2] ?? "");
  return term === undefined || logIndex === undefined ? undefined : { term, logIndex };
}

/**
 * Reads one chunk first, because an unstarted generator skips the `finally` that closes the file.
 */
export async function closeReading(reading: SnapshotReading): Promise<void> {
  // Damage in that chunk must not hide the reason for which the caller closes the file.
  await reading.chunks.next().catch(() => undefined);
  await reading.chunks.return?.();
}

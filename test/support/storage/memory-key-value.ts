/**
 * A key-value store that replaces LevelDB in crash tests. It runs on a simulated `MemoryDisk`.
 * Reads come from memory. Each write appends a batch to one file, which is synced only on request.
 * After a crash, batches with a missing sector are silently skipped, and later ones are kept. There
 * are no checksums: a flipped bit silently changes a key or value, or invalidates its batch.
 */
import { join } from "node:path";
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import type { Disk, FileId } from "../../../src/master/storage/disk.js";
import {
  type KeyValueChanges,
  KeyValueLocked,
  type KeyValueMode,
  type KeyValuePair,
  type KeyValueStore,
  type OpenKeyValue,
} from "../../../src/common/host/key-value.js";
import { sectorBytes } from "./sectors.js";

/** Byte offsets in a sector's header. `index` and `count` refer to the sectors of one batch. */
const sectorFieldAt = { magic: 0, index: 2, count: 4, batchNo: 6, contentLength: 10 } as const;
const sectorHeaderBytes = 16;
const sectorContentBytes: number = sectorBytes - sectorHeaderBytes;
const magic = 0x4b56; // "KV" in ASCII. Marks a sector as written.
const changeKinds = { put: 1, delete: 2 } as const;
const batchSectorsMax = 65_535; // The field `count` has 16 bits.
/** Byte offsets in the header of a put or delete. The body is the key followed by the value. */
const changeFieldAt = { kind: 0, keyLength: 1, bodyLength: 5 } as const;
const changeHeaderBytes = 9;
/** The file is compacted when it exceeds both this and `compactionFactor` times the live data. */
const compactionBytes: number = 256 * 1024;
const compactionFactor = 4;

/** Returns a function that opens stores on `disk`. Opening an already open store fails. */
export function memoryKeyValue(disk: Disk): OpenKeyValue {
  const openPaths = new Set<string>();
  return (path, mode) =>
    // Turns a synchronous exception into a rejection.
    Promise.resolve().then(() => {
      if (openPaths.has(path)) throw new KeyValueLocked(`${path} is in use`);
      const store = new MemoryKeyValue(disk, path, () => openPaths.delete(path));
      store.open(mode);
      openPaths.add(path);
      return store;
    });
}

class MemoryKeyValue implements KeyValueStore {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #unlock: () => void;
  readonly #pairs = new Map<string, string>();
  #file: FileId | undefined;
  #endOffset = 0;
  #nextBatchNo = 1;
  #liveBytes = 0; // Total length of the keys and values in `#pairs`.

  constructor(disk: Disk, directory: string, unlock: () => void) {
    this.#disk = disk;
    this.#directory = directory;
    this.#unlock = unlock;
  }

  open(mode: KeyValueMode): void {
    const filePath = this.#filePath();
    const exists = this.#disk.stat(filePath) !== undefined;
    if (exists && mode === "create") throw new Error(`${this.#directory} exists`);
    if (!exists && mode === "existing") throw new Error(`${this.#directory} does not exist`);
    if (!exists) this.#disk.makeDirectory(this.#directory);
    const file = this.#disk.open(filePath, exists ? "readWrite" : "create");
    this.#file = file;
    if (!exists) return;
    const bytes = new Uint8Array(this.#disk.stat(filePath)?.bytes ?? 0);
    this.#disk.pread(file, bytes, 0);
    this.#replay(bytes);
    this.#disk.fdatasync(file); // Makes the replayed content durable.
  }

  hasMany(keys: readonly string[]): Promise<readonly boolean[]> {
    this.#requireFile(); // Throws if the store is closed.
    return Promise.resolve(keys.map((key) => this.#pairs.has(key)));
  }

  async *pages(pairsCountMax: number): AsyncGenerator<readonly KeyValuePair[]> {
    const pairs = [...this.#pairs].sort(([a], [b]) => (a < b ? -1 : 1));
    for (let at = 0; at < pairs.length; at += pairsCountMax) {
      yield await Promise.resolve(pairs.slice(at, at + pairsCountMax));
    }
  }

  async write(input: KeyValueChanges, { sync }: { readonly sync: boolean }): Promise<void> {
    await Promise.resolve(); // A real write is asynchronous too.
    // Copies `puts`, which can be iterated only once.
    const changes = { puts: [...input.puts], deletes: input.deletes };
    const bytes = encodeBatch(changes, this.#nextBatchNo);
    const file = this.#requireFile();
    this.#disk.pwrite(file, bytes, this.#endOffset);
    if (sync) this.#disk.fdatasync(file);
    this.#endOffset += bytes.byteLength;
    this.#nextBatchNo += 1;
    this.#applyInMemory(changes);
    const mustCompact =
      this.#endOffset > compactionBytes && this.#endOffset > compactionFactor * this.#liveBytes;
    if (mustCompact) this.#compact();
  }

  close(): Promise<void> {
    if (this.#file === undefined) return Promise.resolve();
    this.#disk.close(this.#file);
    this.#file = undefined;
    this.#unlock();
    return Promise.resolve();
  }

  #filePath(): string {
    return join(this.#directory, "batches");
  }

  #requireFile(): FileId {
    return assertDefined(this.#file, "the store is open");
  }

  #applyInMemory({ puts, deletes }: KeyValueChanges): void {
    const drop = (key: string): void => {
      const value = this.#pairs.get(key);
      if (value !== undefined) this.#liveBytes -= key.length + value.length;
      this.#pairs.delete(key);
    };
    for (const [key, value] of puts) {
      drop(key);
      this.#pairs.set(key, value);
      this.#liveBytes += key.length + value.length;
    }
    for (const key of deletes) drop(key);
  }

  /** Applies the complete batches of the file, and skips all other sectors. */
  #replay(bytes: Uint8Array): void {
    for (let at = 0; at + sectorBytes <= bytes.byteLength;) {
      const batch = decodeBatch(bytes.subarray(at), this.#nextBatchNo);
      if (batch === undefined) {
        at += sectorBytes; // The next batch may start at any sector.
        continue;
      }
      this.#applyInMemory(batch.changes);
      this.#nextBatchNo = batch.batchNo + 1;
      at += batch.byteLength;
    }
    this.#endOffset = bytes.byteLength - (bytes.byteLength % sectorBytes);
  }

  /** Replaces the file with a new one that has only the live data. */
  #compact(): void {
    const temporary = join(this.#directory, "batches.tmp");
    if (this.#disk.stat(temporary) !== undefined) this.#disk.unlink(temporary);
    const bytes = encodeBatch({ puts: [...this.#pairs], deletes: [] }, this.#nextBatchNo);
    const file = this.#disk.open(temporary, "create");
    this.#disk.pwrite(file, bytes, 0);
    this.#disk.fdatasync(file);
    this.#disk.rename(temporary, this.#filePath());
    this.#disk.syncDirectory(this.#directory);
    this.#disk.close(this.#requireFile());
    this.#file = file;
    this.#endOffset = bytes.byteLength;
    this.#nextBatchNo += 1;
  }
}

/** Splits a batch into sectors. Each has a header, so that a missing sector can be detected. */
function encodeBatch({ puts, deletes }: KeyValueChanges, batchNo: number): Uint8Array {
  const content = encodeChanges(puts, deletes);
  const count = Math.max(1, Math.ceil(content.byteLength / sectorContentBytes));
  assert(count <= batchSectorsMax, "a batch has a bounded number of sectors");
  const bytes = new Uint8Array(count * sectorBytes);
  const view = new DataView(bytes.buffer);
  for (let index = 0; index < count; index += 1) {
    const at = index * sectorBytes;
    view.setUint16(at + sectorFieldAt.magic, magic, true);
    view.setUint16(at + sectorFieldAt.index, index, true);
    view.setUint16(at + sectorFieldAt.count, count, true);
    view.setUint32(at + sectorFieldAt.batchNo, batchNo, true);
    view.setUint32(at + sectorFieldAt.contentLength, content.byteLength, true);
    const from = index * sectorContentBytes;
    bytes.set(content.subarray(from, from + sectorContentBytes), at + sectorHeaderBytes);
  }
  return bytes;
}

function encodeChanges(puts: Iterable<KeyValuePair>, deletes: readonly string[]): Uint8Array {
  // A UTF-16 code unit needs at most 3 bytes in UTF-8.
  let bytesMax = 0;
  for (const [key, value] of puts) bytesMax += changeHeaderBytes + 3 * (key.length + value.length);
  for (const key of deletes) bytesMax += changeHeaderBytes + 3 * key.length;
  const content = Buffer.allocUnsafe(bytesMax);
  let end = 0;
  const add = (kind: number, key: string, value: string): void => {
    const keyBytes = content.write(key, end + changeHeaderBytes);
    const valueBytes = content.write(value, end + changeHeaderBytes + keyBytes);
    content.writeUInt8(kind, end + changeFieldAt.kind);
    content.writeUInt32LE(keyBytes, end + changeFieldAt.keyLength);
    content.writeUInt32LE(keyBytes + valueBytes, end + changeFieldAt.bodyLength);
    end += changeHeaderBytes + keyBytes + valueBytes;
  };
  for (const [key, value] of puts) add(changeKinds.put, key, value);
  for (const key of deletes) add(changeKinds.delete, key, "");
  return content.subarray(0, end);
}

interface DecodedBatch {
  readonly changes: KeyValueChanges;
  readonly batchNo: number;
  readonly byteLength: number;
}

/** Decodes the first batch. Undefined if it is incomplete or its number is below `batchNoMin`. */
function decodeBatch(bytes: Uint8Array, batchNoMin: number): DecodedBatch | undefined {
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (view.readUInt16LE(sectorFieldAt.magic) !== magic) return undefined;
  const count = view.readUInt16LE(sectorFieldAt.count);
  const batchNo = view.readUInt32LE(sectorFieldAt.batchNo);
  const contentLength = view.readUInt32LE(sectorFieldAt.contentLength);
  const byteLength = count * sectorBytes;
  if (batchNo < batchNoMin || byteLength > view.byteLength) return undefined;
  if (contentLength > count * sectorContentBytes) return undefined;
  const content = Buffer.alloc(count * sectorContentBytes);
  for (let index = 0; index < count; index += 1) {
    const at = index * sectorBytes;
    const belongsToBatch =
      view.readUInt16LE(at + sectorFieldAt.magic) === magic &&
      view.readUInt16LE(at + sectorFieldAt.index) === index &&
      view.readUInt16LE(at + sectorFieldAt.count) === count &&
      view.readUInt32LE(at + sectorFieldAt.batchNo) === batchNo;
    if (!belongsToBatch) return undefined;
    view.copy(content, index * sectorContentBytes, at + sectorHeaderBytes, at + sectorBytes);
  }
  const changes = decodeChanges(content.subarray(0, contentLength));
  return count === 0 || changes === undefined ? undefined : { changes, batchNo, byteLength };
}

function decodeChanges(content: Buffer): KeyValueChanges | undefined {
  const puts: KeyValuePair[] = [];
  const deletes: string[] = [];
  for (let at = 0; at < content.byteLength;) {
    if (at + changeHeaderBytes > content.byteLength) return undefined;
    const kind = content.readUInt8(at + changeFieldAt.kind);
    const keyBytes = content.readUInt32LE(at + changeFieldAt.keyLength);
    const bodyBytes = content.readUInt32LE(at + changeFieldAt.bodyLength);
    const body = content.subarray(at + changeHeaderBytes, at + changeHeaderBytes + bodyBytes);
    if (body.byteLength < bodyBytes || keyBytes > bodyBytes) return undefined;
    const key = body.subarray(0, keyBytes).toString("utf8");
    if (kind === changeKinds.put) puts.push([key, body.subarray(keyBytes).toString("utf8")]);
    else if (kind === changeKinds.delete) deletes.push(key);
    else return undefined;
    at += changeHeaderBytes + bodyBytes;
  }
  return { puts, deletes };
}

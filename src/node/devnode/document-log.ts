/**
 * Stores the documents of one shard copy: in memory, and in a file that is appended to for each
 * write and replaced for each removal.
 *
 * The file has a header, then batches. Each batch has a length, a checksum and records, and is
 * written with one sync. So only the last batch can be incomplete after a crash.
 */
import { dirname } from "node:path";
import { crc32 } from "node:zlib";

import { status } from "@grpc/grpc-js";

import { assert } from "../../common/base/assert.js";
import { Mutex } from "../library/async.js";
import { CallError, invalid } from "../library/call-error.js";
import type { NodeFiles, OpenFile } from "../library/files.js";
import {
  diskSectorBytes,
  documentBatchBytes,
  documentBatchBytesMax,
  documentBytesMax,
  documentIdBytesMax,
} from "./limits.js";

export class DamagedFileError extends Error {
  override readonly name = "DamagedFileError";
}

/** All writes that arrive during a sync of the file become durable together, in the next sync. */
export class DocumentLog {
  readonly #files: NodeFiles;
  readonly #path: string;
  readonly #documents = new Map<string, StoredDocument>();
  readonly #writes = new Mutex();
  /** Undefined until the file is created by `#fileFactory`. */
  #file: OpenFile | undefined;
  readonly #fileFactory: () => Promise<OpenFile>;
  #sizeBytes = fileHeader.length;
  #lastSequence = 0;
  #pending: StoredDocument[] = [];
  readonly #flush = this.#writes.shared(() => this.#writePending());
  #failure: unknown;
  #isClosed = false;

  /**
   * Creates a log without documents. `make` creates its file before the first document is written.
   */
  constructor(files: NodeFiles, path: string, make: () => Promise<OpenFile>) {
    this.#files = files;
    this.#path = path;
    this.#fileFactory = make;
  }

  /**
   * Opens or creates the file. Removes an incomplete batch at the end, because no document in it
   * was acknowledged.
   *
   * @throws DamagedFileError if anything else in the file is wrong. The file is not changed.
   */
  static open(files: NodeFiles, path: string): Promise<DocumentLog> {
    return DocumentLog.#open(files, path, 0);
  }

  /**
   * Like {@link DocumentLog.open}, for a file that must exist. A missing file or header is an
   * error, too.
   */
  static reopen(files: NodeFiles, path: string): Promise<DocumentLog> {
    return DocumentLog.#open(files, path, fileHeader.length);
  }

  static async #open(files: NodeFiles, path: string, bytesMin: number): Promise<DocumentLog> {
    const bytes = (await files.read(path)) ?? Buffer.alloc(0);
    if (bytes.length < bytesMin) {
      throw new DamagedFileError(`${path} is missing, or was truncated to ${bytes.length} bytes`);
    }
    const decoded = decodeFile(bytes);
    if (decoded.rest === "damaged") {
      throw new DamagedFileError(`${path} is damaged at offset ${decoded.soundBytes}`);
    }
    const file = await files.open(path);
    if (decoded.rest === "torn") await file.truncate(decoded.soundBytes);
    if (decoded.soundBytes === 0) await file.write(fileHeader, 0);
    if (decoded.rest === "torn") await file.sync();
    if (bytes.length === 0) await files.syncDirectory(dirname(path));
    const log = new DocumentLog(files, path, () => files.open(path));
    log.#file = file;
    log.#sizeBytes = Math.max(decoded.soundBytes, fileHeader.length);
    for (const document of decoded.documents) log.#storeIfNewer(document);
    return log;
  }

  get count(): number {
    return this.#documents.size;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Highest sequence number of all documents loaded or written since this log was opened. */
  get lastSequence(): number {
    return this.#lastSequence;
  }

  get(id: string): StoredDocument | undefined {
    return this.#documents.get(id);
  }

  /** Returns all documents in a list that later writes do not change. */
  all(): readonly StoredDocument[] {
    return [...this.#documents.values()];
  }

  /**
   * Stores a document unless a newer version exists. Readers see it immediately. Resolves when it
   * and all earlier documents are durable.
   */
  async put(document: StoredDocument): Promise<void> {
    this.#mustBeOpen();
    if (this.#storeIfNewer(document)) this.#pending.push(document);
    await this.#flush();
  }

  /** Resolves when the removal of all documents outside `keep` is durable. */
  async retain(keep: ReadonlySet<string>): Promise<void> {
    await this.drop([...this.#documents.keys()].filter((id) => !keep.has(id)));
  }

  /** Removes documents at once for readers, and resolves when the removal is durable. */
  async drop(ids: readonly string[]): Promise<void> {
    if (ids.length === 0) return;
    this.#mustBeOpen();
    for (const id of ids) this.#documents.delete(id);
    this.#pending = this.#pending.filter((document) => this.#documents.has(document.id));
    await this.#writes.run(() => this.#rewrite());
  }

  /**
   * Creates the file now instead of at the first write. If this fails, the first write tries again.
   */
  async createFile(): Promise<void> {
    this.#mustBeOpen();
    await this.#writes.run(() => this.#ensureFile());
  }

  /** Writes that have started still complete, and later writes fail. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writes.idle();
    await this.#file?.close();
  }

  #mustBeOpen(): void {
    if (this.#isClosed) throw new CallError(status.UNAVAILABLE, `${this.#path} is closed`);
  }

  async #ensureFile(): Promise<OpenFile> {
    this.#file ??= await this.#fileFactory();
    return this.#file;
  }

  #storeIfNewer(document: StoredDocument): boolean {
    this.#lastSequence = Math.max(this.#lastSequence, document.sequence);
    const present = this.#documents.get(document.id);
    if (present !== undefined && !isNewer(document, present)) return false;
    this.#documents.set(document.id, document);
    return true;
  }

  async #writePending(): Promise<void> {
    const documents = this.#pending.splice(0);
    await this.#runUnlessFailed(async () => {
      const file = await this.#ensureFile();
      for (const batch of batchesOf(documents)) {
        const bytes = encodeBatch(batch);
        await file.write(bytes, this.#sizeBytes);
        await file.sync();
        this.#sizeBytes += bytes.length;
      }
    });
  }

  async #rewrite(): Promise<void> {
    const documents = this.all();
    this.#pending = [];
    await this.#runUnlessFailed(async () => {
      const oldFile = await this.#ensureFile();
      const temporary = `${this.#path}.tmp`;
      const bytes = Buffer.concat([fileHeader, ...batchesOf(documents).map(encodeBatch)]);
      const file = await this.#files.open(temporary);
      await file.truncate(0);
      await file.write(bytes, 0);
      await file.sync();
      await this.#files.rename(temporary, this.#path);
      await this.#files.syncDirectory(dirname(this.#path));
      await oldFile.close();
      this.#file = file;
      this.#sizeBytes = bytes.length;
    });
  }

  /**
   * After a failed write or sync, all later steps fail, because the content of the disk is unknown.
   */
  async #runUnlessFailed(step: () => Promise<void>): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure as Error;
    try {
      await step();
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  }
}

function batchesOf(documents: readonly StoredDocument[]): StoredDocument[][] {
  const batches: StoredDocument[][] = [];
  let sizeBytes = Infinity;
  for (const document of documents) {
    if (sizeBytes >= documentBatchBytes) {
      batches.push([]);
      sizeBytes = 0;
    }
    batches.at(-1)?.push(document);
    sizeBytes += encodedBytes(document);
  }
  return batches;
}

/** The version with the higher (term, sequence) is newer. */
export interface StoredDocument {
  readonly id: string;
  readonly body: Buffer;
  readonly term: number;
  /** Sequence number among the writes of the shard. It keeps growing across terms. */
  readonly sequence: number;
}

interface DecodedFile {
  readonly documents: readonly StoredDocument[];
  /** Size of the valid part at the beginning of the file. */
  readonly soundBytes: number;
  /** Content after `soundBytes`: nothing, an incomplete batch after a crash, or damaged data. */
  readonly rest: "none" | "torn" | "damaged";
}

export const fileHeader: Buffer = Buffer.from("QDDOCS01", "latin1");

const batchHeaderBytes = 8;
const recordHeaderBytes = 24;

export function isNewer(
  a: Pick<StoredDocument, "term" | "sequence">,
  b: Pick<StoredDocument, "term" | "sequence">,
): boolean {
  return a.term === b.term ? a.sequence > b.sequence : a.term > b.term;
}

export function encodedBytes(document: StoredDocument): number {
  return recordHeaderBytes + Buffer.byteLength(document.id) + document.body.length;
}

export function encodeBatch(documents: readonly StoredDocument[]): Buffer {
  const payload = Buffer.concat(documents.map(encodeRecord));
  assert(
    payload.length > 0 && payload.length <= documentBatchBytesMax,
    "the batch size is within its limits",
  );
  const header = Buffer.alloc(batchHeaderBytes);
  header.writeUInt32LE(payload.length, 0);
  header.writeUInt32LE(crc32(payload), 4);
  return Buffer.concat([header, payload]);
}

/** The documents are in the order in which they were written. */
export function decodeFile(bytes: Buffer): DecodedFile {
  if (bytes.length < fileHeader.length) return { documents: [], soundBytes: 0, rest: "torn" };
  if (!bytes.subarray(0, fileHeader.length).equals(fileHeader)) {
    return { documents: [], soundBytes: 0, rest: "damaged" };
  }
  const documents: StoredDocument[] = [];
  let offset = fileHeader.length;
  while (offset < bytes.length) {
    const payload = batchAt(bytes, offset);
    if (typeof payload === "string") return { documents, soundBytes: offset, rest: payload };
    const records = decodeRecords(payload);
    if (records === undefined) return { documents, soundBytes: offset, rest: "damaged" };
    documents.push(...records);
    offset += batchHeaderBytes + payload.length;
  }
  return { documents, soundBytes: offset, rest: "none" };
}

/**
 * Returns the payload of the batch at `offset`, or the problem with it. Only the last batch can be
 * "torn" (incomplete after a crash): each batch was synced before the next one was written.
 */
function batchAt(bytes: Buffer, offset: number): Buffer | "torn" | "damaged" {
  if (bytes.length - offset < batchHeaderBytes) return "torn";
  const length = bytes.readUInt32LE(offset);
  if (length === 0 && isZero(bytes.subarray(offset))) return "torn";
  if (lacksSector(bytes, offset) && !hasLaterBatch(bytes, offset)) return "torn";
  if (length === 0 || length > documentBatchBytesMax) return "damaged";
  const end = offset + batchHeaderBytes + length;
  const payload = bytes.subarray(offset + batchHeaderBytes, end);
  if (end <= bytes.length && crc32(payload) === bytes.readUInt32LE(offset + 4)) return payload;
  // A damaged length can make an earlier batch reach the end of the file.
  return end >= bytes.length && !hasLaterBatch(bytes, offset) ? "torn" : "damaged";
}

/**
 * After a power failure, the sectors of the last batch can be missing in any order. Returns true if
 * the sector with the beginning or the end of the batch header was never written.
 */
function lacksSector(bytes: Buffer, offset: number): boolean {
  const nextAt = offset - (offset % diskSectorBytes) + diskSectorBytes;
  if (isZero(bytes.subarray(offset, nextAt))) return true;
  const headerEnd = offset + batchHeaderBytes;
  return nextAt < headerEnd && isZero(bytes.subarray(nextAt, nextAt + diskSectorBytes));
}

/**
 * True if a complete batch follows anywhere after `offset`. Then the batch at `offset` was synced.
 */
function hasLaterBatch(bytes: Buffer, offset: number): boolean {
  for (let at = offset + 1; at + batchHeaderBytes < bytes.length; at += 1) {
    const length = bytes.readUInt32LE(at);
    const payloadAt = at + batchHeaderBytes;
    if (length === 0 || length > documentBatchBytesMax || payloadAt + length > bytes.length) {
      continue;
    }
    const payload = bytes.subarray(payloadAt, payloadAt + length);
    if (crc32(payload) === bytes.readUInt32LE(at + 4)) return true;
  }
  return false;
}

function isZero(bytes: Buffer): boolean {
  return bytes.every((byte) => byte === 0);
}

function encodeRecord(document: StoredDocument): Buffer {
  const id = Buffer.from(document.id);
  const header = Buffer.alloc(recordHeaderBytes);
  header.writeBigUInt64LE(BigInt(document.term), 0);
  header.writeBigUInt64LE(BigInt(document.sequence), 8);
  header.writeUInt32LE(id.length, 16);
  header.writeUInt32LE(document.body.length, 20);
  return Buffer.concat([header, id, document.body]);
}

function decodeRecords(payload: Buffer): StoredDocument[] | undefined {
  const documents: StoredDocument[] = [];
  let offset = 0;
  while (offset < payload.length) {
    if (payload.length - offset < recordHeaderBytes) return undefined;
    const idEnd = offset + recordHeaderBytes + payload.readUInt32LE(offset + 16);
    const bodyEnd = idEnd + payload.readUInt32LE(offset + 20);
    if (bodyEnd > payload.length) return undefined;
    documents.push({
      id: payload.toString("utf8", offset + recordHeaderBytes, idEnd),
      // Copied, because a slice would keep the whole file in memory.
      body: Buffer.from(payload.subarray(idEnd, bodyEnd)),
      term: Number(payload.readBigUInt64LE(offset)),
      sequence: Number(payload.readBigUInt64LE(offset + 8)),
    });
    offset = bodyEnd;
  }
  return documents;
}

export function checkDocument(id: string, body: Uint8Array): void {
  const idBytes = Buffer.byteLength(id);
  if (idBytes === 0 || idBytes > documentIdBytesMax) {
    const text = `a document id must have 1 to ${documentIdBytesMax} bytes, not ${idBytes}`;
    throw invalid(text);
  }
  if (body.length > documentBytesMax) {
    const text = `a document must have at most ${documentBytesMax} bytes, not ${body.length}`;
    throw invalid(text);
  }
}

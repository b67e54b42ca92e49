/**
 * Reads a snapshot file and checks all of it: each chunk before it is returned, and the whole file
 * before the iteration ends. The main thread is blocked only for the check of one chunk at a time.
 */
import { createHash } from "node:crypto";
import { assert } from "../../../common/base/assert.js";
import { MasterError } from "../../../common/base/errors.js";
import { type Disk, type FileId, systemCode } from "../disk.js";
import { snapshotChunkBytesMax, snapshotMetaBytesMax } from "../limits.js";
import {
  chunkHeaderBytes,
  chunkProblem,
  decodeChunkHeader,
  decodeSnapshotHeader,
  footerBytes,
  footerProblem,
  type FormatProblem,
  fixedHeaderBytes,
  type SnapshotHeader,
  snapshotHeaderBytes,
} from "./format.js";

export interface SnapshotReading {
  readonly header: SnapshotHeader;
  /**
   * Throws MasterError (corrupt) if the file is damaged. The file is closed when the iteration
   * ends.
   */
  readonly chunks: AsyncIterableIterator<Uint8Array>;
}

/**
 * To close the file, the caller must read all `chunks`, or end the iteration after at least one
 * call of `next()`, as `closeReading` in snapshot-store.ts does.
 *
 * @throws MasterError (corrupt) with the file and offset.
 */
export async function readSnapshot(disk: Disk, path: string): Promise<SnapshotReading> {
  const file = disk.open(path, "read");
  const source = new VerifyingSource(disk, file, path);
  try {
    const header = await source.readHeader();
    return { header, chunks: source.chunks() };
  } catch (error) {
    disk.close(file);
    throw error;
  }
}

export async function verifySnapshot(disk: Disk, path: string): Promise<SnapshotHeader> {
  const { header, chunks } = await readSnapshot(disk, path);
  for (;;) {
    const next = await chunks.next();
    if (next.done === true) return header;
  }
}

const readBytesMax = snapshotChunkBytesMax + snapshotMetaBytesMax;

class VerifyingSource {
  readonly #disk: Disk;
  readonly #file: FileId;
  readonly #path: string;
  readonly #hash = createHash("sha256");
  #offset = 0;

  constructor(disk: Disk, file: FileId, path: string) {
    this.#disk = disk;
    this.#file = file;
    this.#path = path;
  }

  async readHeader(): Promise<SnapshotHeader> {
    assert(this.#offset === 0, "the header is read first");
    const prefix = await this.#peek(fixedHeaderBytes);
    const length = snapshotHeaderBytes(prefix);
    if (typeof length !== "number") throw this.#corrupt(length);
    const bytes = await this.#peek(length);
    if (bytes.byteLength < length) {
      throw this.#corrupt({ problem: "the file ends inside its header", offset: 0 });
    }
    const header = decodeSnapshotHeader(bytes);
    if ("problem" in header) throw this.#corrupt(header);
    this.#consume(bytes);
    return header;
  }

  async *chunks(): AsyncIterableIterator<Uint8Array> {
    assert(this.#offset > 0, "the header was read");
    try {
      let bodyBytes = 0;
      for (let ordinal = 0; ; ordinal += 1) {
        const chunk = await this.#nextChunk(ordinal);
        if (chunk === undefined) {
          await this.#checkFooter(ordinal, bodyBytes);
          return;
        }
        bodyBytes += chunk.byteLength;
        yield chunk;
      }
    } finally {
      this.#disk.close(this.#file);
    }
  }

  async #nextChunk(ordinal: number): Promise<Uint8Array | undefined> {
    assert(this.#offset > 0, "the header was read");
    const headBytes = await this.#peek(chunkHeaderBytes);
    const head = decodeChunkHeader(headBytes);
    if ("problem" in head) throw this.#corrupt(head);
    this.#consume(headBytes);
    if (head.byteLength === 0) return undefined;
    const data = await this.#peek(head.byteLength);
    if (data.byteLength < head.byteLength) {
      throw this.#corrupt({ problem: `the file ends inside chunk ${ordinal}`, offset: 0 });
    }
    const problem = chunkProblem(data, ordinal, head.crc);
    if (problem !== undefined) throw this.#corrupt(problem);
    this.#consume(data);
    return data;
  }

  async #checkFooter(chunkCount: number, bodyBytes: number): Promise<void> {
    assert(bodyBytes >= chunkCount, "no chunk is empty");
    assert(this.#offset > bodyBytes, "the body was read");
    // The extra byte reveals data after the footer.
    const bytes = await this.#peek(footerBytes + 1);
    const sha256 = this.#hash.digest();
    const problem = footerProblem(bytes, { chunkCount, bodyBytes, sha256 });
    if (problem !== undefined) throw this.#corrupt(problem);
  }

  /** Reads without changing the position. The result can be shorter at the end of the file. */
  async #peek(length: number): Promise<Uint8Array> {
    assert(length > 0, "a read is not empty");
    assert(length <= readBytesMax, "the length of a read is limited");
    const bytes = new Uint8Array(length);
    try {
      const got = await this.#disk.background.pread(this.#file, bytes, this.#offset);
      return bytes.subarray(0, got);
    } catch (error) {
      if (systemCode(error) !== "EIO") throw error;
      throw this.#corrupt({ problem: "the disk cannot read it", offset: 0 });
    }
  }

  #consume(bytes: Uint8Array): void {
    assert(bytes.byteLength > 0, "each read returns at least one byte");
    this.#hash.update(bytes);
    this.#offset += bytes.byteLength;
  }

  #corrupt({ problem, offset }: FormatProblem): MasterError {
    const at = this.#offset + offset;
    const text = `snapshot ${this.#path} is damaged at byte ${at}: ${problem}`;
    return new MasterError("corrupt", text, { file: this.#path, offset: at });
  }
}

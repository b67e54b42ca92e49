/**
 * The format of a snapshot file: a header with the cluster, the log position and metadata; chunks
 * of the body; and a footer with a SHA-256 of everything before it. Each part has a checksum, and
 * the checksum of a chunk also covers the chunk's number. The same file is sent to peers and used
 * as a backup.
 */
import { createHash } from "node:crypto";

import { assert } from "../../../common/base/assert.js";
import { checksum, getUint64, hex32, putUint64, viewOf } from "../bytes.js";
import { assertSize } from "../invariants.js";
import { snapshotChunkBytesMax, snapshotMetaBytesMax } from "../limits.js";

/** The version to write, and the highest one that this release reads. */
const snapshotFormatVersion = 1;

const magic = "QDTSNAPS";
const footerMagic = 0x544f4f46;
const at = { version: 8, logIndex: 16, term: 24, clusterBytes: 32, metaBytes: 36 } as const;
export const fixedHeaderBytes = 40;
const crcBytes = 4;
const clusterUuidBytesMax = 256;
/** Length and checksum before each chunk. The footer follows a chunk header with length 0. */
export const chunkHeaderBytes = 8;
const shaBytes = 32;
const footerAt = { magic: 0, chunkCount: 4, bodyBytes: 8, sha: 16, crc: 48 } as const;
export const footerBytes = 52;

export interface SnapshotHeader {
  readonly clusterUuid: string;
  /** Position of the last log entry whose effects are included in the body. */
  readonly logIndex: number;
  readonly term: number;
  /** Metadata that the caller encodes, such as the members and the hash of the state. */
  readonly meta: Uint8Array;
}

export interface SnapshotFooter {
  readonly chunkCount: number;
  readonly bodyBytes: number;
  /** Digest of all bytes before the footer. */
  readonly sha256: Uint8Array;
}

/** `offset` is relative to the bytes that were decoded. */
export interface FormatProblem {
  readonly problem: string;
  readonly offset: number;
}

function encodeSnapshotHeader(header: SnapshotHeader): Uint8Array {
  const cluster = Buffer.from(header.clusterUuid, "utf8");
  assert(
    cluster.byteLength > 0 && cluster.byteLength <= clusterUuidBytesMax,
    "a cluster has an id",
  );
  assert(header.meta.byteLength <= snapshotMetaBytesMax, "metadata size is limited");
  const end = fixedHeaderBytes + cluster.byteLength + header.meta.byteLength;
  const bytes = new Uint8Array(end + crcBytes);
  const view = viewOf(bytes);
  bytes.set(Buffer.from(magic, "latin1"), 0);
  view.setUint32(at.version, snapshotFormatVersion, true);
  putUint64(view, at.logIndex, header.logIndex);
  putUint64(view, at.term, header.term);
  view.setUint32(at.clusterBytes, cluster.byteLength, true);
  view.setUint32(at.metaBytes, header.meta.byteLength, true);
  bytes.set(cluster, fixedHeaderBytes);
  bytes.set(header.meta, fixedHeaderBytes + cluster.byteLength);
  view.setUint32(end, checksum(bytes.subarray(0, end), 0), true);
  return bytes;
}

export function snapshotHeaderBytes(prefix: Uint8Array): number | FormatProblem {
  assertSize(prefix, fixedHeaderBytes);
  if (prefix.byteLength < fixedHeaderBytes) {
    return { problem: "the file ends inside its header", offset: prefix.byteLength };
  }
  const found = Buffer.from(prefix.subarray(0, magic.length)).toString("latin1");
  if (found !== magic) return { problem: "the file is not a snapshot", offset: 0 };
  const view = viewOf(prefix);
  const version = view.getUint32(at.version, true);
  if (version > snapshotFormatVersion) {
    const problem = `format ${version} is newer than ${snapshotFormatVersion}: start the newer program`;
    return { problem, offset: at.version };
  }
  const clusterBytes = view.getUint32(at.clusterBytes, true);
  const metaBytes = view.getUint32(at.metaBytes, true);
  if (clusterBytes > clusterUuidBytesMax || metaBytes > snapshotMetaBytesMax) {
    return { problem: "a length in the header is above its maximum", offset: at.clusterBytes };
  }
  return fixedHeaderBytes + clusterBytes + metaBytes + crcBytes;
}

/** `bytes` must have the length that {@link snapshotHeaderBytes} computes from their prefix. */
export function decodeSnapshotHeader(bytes: Uint8Array): SnapshotHeader | FormatProblem {
  assert(bytes.byteLength >= fixedHeaderBytes + crcBytes, "a whole header is decoded");
  const view = viewOf(bytes);
  const end = bytes.byteLength - crcBytes;
  const stored = view.getUint32(end, true);
  const actual = checksum(bytes.subarray(0, end), 0);
  if (stored !== actual) return mismatch("the header's", { stored, actual, offset: end });
  const logIndex = getUint64(view, at.logIndex);
  const term = getUint64(view, at.term);
  if (Number.isNaN(logIndex + term)) {
    return { problem: "the position in the header is not a safe integer", offset: at.logIndex };
  }
  const metaStart = fixedHeaderBytes + view.getUint32(at.clusterBytes, true);
  const cluster = bytes.subarray(fixedHeaderBytes, metaStart);
  return {
    clusterUuid: Buffer.from(cluster).toString("utf8"),
    logIndex,
    term,
    meta: bytes.slice(metaStart, end),
  };
}

function encodeChunk(data: Uint8Array, ordinal: number): Uint8Array {
  assert(data.byteLength > 0, "a data chunk is not empty, because length 0 marks the footer");
  assert(data.byteLength <= snapshotChunkBytesMax, "chunk size is limited");
  const bytes = new Uint8Array(chunkHeaderBytes + data.byteLength);
  const view = viewOf(bytes);
  view.setUint32(0, data.byteLength, true);
  view.setUint32(4, checksum(data, ordinal + 1), true);
  bytes.set(data, chunkHeaderBytes);
  return bytes;
}

export function decodeChunkHeader(
  bytes: Uint8Array,
): { readonly byteLength: number; readonly crc: number } | FormatProblem {
  assertSize(bytes, chunkHeaderBytes);
  if (bytes.byteLength < chunkHeaderBytes) {
    return { problem: "the file ends before its footer", offset: bytes.byteLength };
  }
  const view = viewOf(bytes);
  const byteLength = view.getUint32(0, true);
  if (byteLength > snapshotChunkBytesMax) {
    return { problem: `invalid chunk length of ${byteLength} bytes`, offset: 0 };
  }
  return { byteLength, crc: view.getUint32(4, true) };
}

export function chunkProblem(
  data: Uint8Array,
  ordinal: number,
  stored: number,
): FormatProblem | undefined {
  assertSize(data, snapshotChunkBytesMax);
  const actual = checksum(data, ordinal + 1);
  if (actual === stored) return undefined;
  return mismatch(`chunk ${ordinal}'s`, { stored, actual, offset: 0 });
}

function encodeFooter(footer: SnapshotFooter): Uint8Array {
  assert(footer.bodyBytes >= footer.chunkCount, "no chunk is empty");
  assert(footer.sha256.byteLength === shaBytes, "a SHA-256 has 32 bytes");
  const bytes = new Uint8Array(footerBytes);
  const view = viewOf(bytes);
  view.setUint32(footerAt.magic, footerMagic, true);
  view.setUint32(footerAt.chunkCount, footer.chunkCount, true);
  putUint64(view, footerAt.bodyBytes, footer.bodyBytes);
  bytes.set(footer.sha256, footerAt.sha);
  view.setUint32(footerAt.crc, checksum(bytes.subarray(0, footerAt.crc), 0), true);
  return bytes;
}

export function footerProblem(
  bytes: Uint8Array,
  computed: SnapshotFooter,
): FormatProblem | undefined {
  assertSize(bytes, footerBytes + 1);
  if (bytes.byteLength !== footerBytes) {
    return { problem: "the file does not end with its footer", offset: 0 };
  }
  const expected = encodeFooter(computed);
  const offset = bytes.findIndex((byte, n) => byte !== expected[n]);
  if (offset === -1) return undefined;
  const isSha = offset >= footerAt.sha && offset < footerAt.crc;
  const what = isSha ? "the SHA-256 of the file" : "the footer";
  return { problem: `${what} does not match the content`, offset };
}

function mismatch(
  owner: string,
  sums: { readonly stored: number; readonly actual: number; readonly offset: number },
): FormatProblem {
  const { stored, actual, offset } = sums;
  assert(sums.stored !== sums.actual, "the checksums differ");
  const problem = `${owner} checksum is ${hex32(stored)} but the computed one is ${hex32(actual)}`;
  return { problem, offset };
}

export class SnapshotEncoder {
  readonly #hash = createHash("sha256");
  #chunkCount = 0;
  #bodyBytes = 0;
  #isBegun = false;

  begin(header: SnapshotHeader): Uint8Array {
    assert(!this.#isBegun, "the header is written once");
    this.#isBegun = true;
    return this.#addToHash(encodeSnapshotHeader(header));
  }

  *body(bytes: Uint8Array): Generator<Uint8Array, undefined> {
    assert(this.#isBegun, "a snapshot begins with its header");
    for (let at = 0; at < bytes.byteLength; at += snapshotChunkBytesMax) {
      const part = bytes.subarray(at, at + snapshotChunkBytesMax);
      const chunk = this.#addToHash(encodeChunk(part, this.#chunkCount));
      this.#chunkCount += 1;
      this.#bodyBytes += part.byteLength;
      yield chunk;
    }
    return undefined;
  }

  end(): readonly Uint8Array[] {
    assert(this.#isBegun, "a snapshot begins with its header");
    // A chunk header with length 0 ends the chunks.
    const last = this.#addToHash(new Uint8Array(chunkHeaderBytes));
    const sha256 = this.#hash.digest();
    const footer = { chunkCount: this.#chunkCount, bodyBytes: this.#bodyBytes, sha256 };
    return [last, encodeFooter(footer)];
  }

  #addToHash(bytes: Uint8Array): Uint8Array {
    assert(bytes.byteLength > 0, "an append is not empty");
    this.#hash.update(bytes);
    return bytes;
  }
}

/** Compresses bytes with zstd. The result begins with their length, or with 0 if they are unchanged. */
import { Buffer } from "node:buffer";
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { ByteReader, ByteWriter } from "./bytes.js";

/** Fewer bytes are not worth the time to set up zstd. */
const compressedBytesMin = 2048;
/** With a buffer that is a little too large, Node.js needs no second one. */
const spareBytes = 256;
const params = { [constants.ZSTD_c_compressionLevel]: 1 };

/** @param dictionary Similar bytes, which the reader needs, too. */
export function compressed(bytes: Uint8Array, dictionary?: Buffer): Buffer {
  const { length } = bytes;
  const options = { params, chunkSize: length + spareBytes, ...(dictionary && { dictionary }) };
  const isShort = length < compressedBytesMin && dictionary === undefined;
  const packed = isShort ? bytes : zstdCompressSync(bytes, options);
  const isSmaller = packed.length < length;
  const writer = new ByteWriter(packed.length + 8);
  writer.number(isSmaller ? length : 0);
  writer.bytes(isSmaller ? packed : bytes);
  return writer.written;
}

export function decompressed(bytes: Buffer, dictionary?: Buffer): Buffer {
  const reader = new ByteReader(bytes);
  const length = reader.number();
  return length === 0 ? reader.rest : unpacked(reader.rest, length, dictionary);
}

export function plainLengthOf(bytes: Buffer): number {
  return new ByteReader(bytes).number() || bytes.length - 1;
}

/** Setting up zstd takes longer than a page does, so this uses one call. The results share memory. */
export function allDecompressed(all: readonly Buffer[], dictionary?: Buffer): Buffer[] {
  const readers = all.map((bytes) => new ByteReader(bytes));
  const lengths = readers.map((reader) => reader.number());
  const frames = readers.filter((_, at) => lengths[at] !== 0).map(({ rest }) => rest);
  const total = lengths.reduce((sum, length) => sum + length, 0);
  const plain = frames.length > 1 ? unpacked(Buffer.concat(frames), total, dictionary) : undefined;
  // Some versions of Node.js stop after the first frame.
  if (plain?.length !== total) return all.map((bytes) => decompressed(bytes, dictionary));
  let end = 0;
  return readers.map(({ rest }, at) =>
    lengths[at] === 0 ? rest : plain.subarray(end, (end += lengths[at] ?? 0)),
  );
}

function unpacked(frames: Buffer, length: number, dictionary: Buffer | undefined): Buffer {
  const chunkSize = length + spareBytes;
  return zstdDecompressSync(frames, { chunkSize, ...(dictionary && { dictionary }) });
}

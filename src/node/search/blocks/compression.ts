/** Compresses bytes with zstd. The result begins with their length, or with 0 if they are unchanged. */
import type { Buffer } from "node:buffer";
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { ByteReader, ByteWriter } from "./bytes.js";

/** Fewer bytes are not worth the time to set up zstd. */
const compressedBytesMin = 2048;
/** With a buffer that is a little too large, Node.js needs no second one. */
const spareBytes = 256;
const params = { [constants.ZSTD_c_compressionLevel]: 1 };

export function compressed(bytes: Uint8Array): Buffer {
  const { length } = bytes;
  const options = { params, chunkSize: length + spareBytes };
  const packed = length < compressedBytesMin ? bytes : zstdCompressSync(bytes, options);
  const isSmaller = packed.length < length;
  const writer = new ByteWriter(packed.length + 8);
  writer.number(isSmaller ? length : 0);
  writer.bytes(isSmaller ? packed : bytes);
  return writer.written;
}

export function decompressed(bytes: Buffer): Buffer {
  const reader = new ByteReader(bytes);
  const length = reader.number();
  if (length === 0) return reader.rest;
  return zstdDecompressSync(reader.rest, { chunkSize: length + spareBytes });
}

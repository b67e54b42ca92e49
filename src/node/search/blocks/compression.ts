/** Compresses bytes with zstd. The result begins with their length, or with 0 if they are unchanged. */
import type { Buffer } from "node:buffer";
import { ByteReader, ByteWriter } from "./bytes.js";
import { contentOf, frameOf } from "./zstd.js";

/** Fewer bytes gain too little. */
const compressedBytesMin = 2048;

/** @param dictionary Similar bytes, which the reader needs, too. */
export function compressed(bytes: Uint8Array, dictionary?: Buffer): Buffer {
  const { length } = bytes;
  const isShort = length < compressedBytesMin && dictionary === undefined;
  const packed = isShort ? bytes : frameOf(bytes, dictionary);
  const isSmaller = packed.length < length;
  const writer = new ByteWriter(packed.length + 8);
  writer.number(isSmaller ? length : 0);
  writer.bytes(isSmaller ? packed : bytes);
  return writer.written;
}

export function decompressed(bytes: Buffer, dictionary?: Buffer): Buffer {
  const reader = new ByteReader(bytes);
  const length = reader.number();
  return length === 0 ? reader.rest : contentOf(reader.rest, length, dictionary);
}

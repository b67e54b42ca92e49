/**
 * The envelope of each object in a repository:
 *
 *     "QSNP" | version (1 byte) | SHA-256 (32 bytes) | gzip of the content
 *
 * The checksum covers the key and all other bytes, so an object under a wrong key is damaged. Later
 * versions must keep the checksum as it is: it tells a newer version from a damaged one.
 *
 * Compression is synchronous. A data node runs it outside its main thread.
 */
import { createHash } from "node:crypto";
import { constants, gunzipSync, gzipSync } from "node:zlib";
import { BadObjectError, type ObjectStore, type SealedStore } from "./object-store.js";

const magic = Buffer.from("QSNP");
const version = 1;
const checksumOffset = magic.length + 1;
const bodyOffset = checksumOffset + 32;
/** Far above the usual size, because one entry of the log is never split. */
const maxContentBytes = 256 * 1024 * 1024;
/** Gzip can enlarge its input slightly. */
export const maxSealedBytes: number = maxContentBytes + 1024 * 1024;
const zlibChunkBytes = 64 * 1024;

export function sealedStore(store: ObjectStore): SealedStore {
  return {
    async write(key, content, signal) {
      const bytes = seal(key, content);
      await store.put(key, bytes, signal);
      return bytes.length;
    },
    async read(key, signal) {
      const bytes = await store.get(key, signal);
      if (bytes === undefined) throw new BadObjectError(key, "missing");
      return { content: unseal(key, bytes), storedBytes: bytes.length };
    },
    list: (request, signal) => store.list(request, signal),
    delete: (key, signal) => store.delete(key, signal),
  };
}

export function seal(key: string, content: Uint8Array): Uint8Array {
  if (content.length > maxContentBytes) {
    throw new Error(`the object ${key} is larger than ${maxContentBytes} bytes`);
  }
  const header = Buffer.from([...magic, version]);
  const body = gzipSync(content, { level: constants.Z_BEST_SPEED, chunkSize: zlibChunkBytes });
  return Buffer.concat([header, checksum(key, header, body), body]);
}

/** @throws BadObjectError */
export function unseal(key: string, bytes: Uint8Array): Uint8Array {
  const header = bytes.subarray(0, checksumOffset);
  const body = bytes.subarray(bodyOffset);
  if (!checksum(key, header, body).equals(bytes.subarray(checksumOffset, bodyOffset))) {
    throw new BadObjectError(key, "damaged");
  }
  if (header[magic.length] !== version) throw new BadObjectError(key, "from a newer release");
  try {
    return gunzipSync(body, { maxOutputLength: maxContentBytes, chunkSize: zlibChunkBytes });
  } catch {
    throw new BadObjectError(key, "damaged");
  }
}

function checksum(key: string, header: Uint8Array, body: Uint8Array): Buffer {
  return createHash("sha256").update(`${key}\0`).update(header).update(body).digest();
}

/**
 * Reads and writes small JSON files with a checksum, such as the identity of a member. A file is
 * written under a temporary name, synced and renamed, so a crash leaves either the old or the new
 * file. Reading a damaged file throws an error, and leaves the file unchanged.
 */
import { dirname } from "node:path";
import { assert } from "../../common/base/assert.js";
import { FatalError, exitCode } from "../../common/base/errors.js";
import { checksum, hex32, viewOf } from "./bytes.js";
import {
  type Disk,
  type DiskWork,
  systemCode,
  workInBackground,
  workNow,
  writeFailure,
} from "./disk.js";
import { assertSize } from "./invariants.js";
import { smallFileBytesMax } from "./limits.js";

export interface SmallFileKind {
  /**
   * Name for operators. The file stores a checksum of this name, so that a file of another kind is
   * rejected.
   */
  readonly name: string;
  /** The version to write, and the highest one that this release reads. */
  readonly version: number;
  /** Advice for a damaged file, without a full stop. */
  readonly remedy: string;
}

const magic = "QDTSMALL";
const headerBytes = 24;
/** Byte offsets in the header, where `seed` holds the checksum of `SmallFileKind.name`. */
const fields = { version: 8, length: 12, seed: 16, crc: 20 } as const;

/** @throws FatalError (temporary) if the disk has failed. */
export function writeSmallFile(
  disk: Disk,
  path: string,
  kind: SmallFileKind,
  value: unknown,
): void {
  const byteLength = workNow(disk, writing(disk, path, kind, value));
  assert(disk.stat(path)?.bytes === byteLength, "a file has the length that was written");
}

/**
 * Like {@link writeSmallFile}, without blocking the calling thread. Calls for one file must not
 * overlap.
 */
export async function replaceSmallFile(
  disk: Disk,
  path: string,
  kind: SmallFileKind,
  value: unknown,
): Promise<void> {
  await workInBackground(disk.background, writing(disk, path, kind, value));
}

/** Yields only the slow calls. Returns the length of the file. */
function* writing(disk: Disk, path: string, kind: SmallFileKind, value: unknown): DiskWork<number> {
  assert(kind.version > 0, "versions are counted from 1");
  const bytes = encode(kind, value);
  const temporary = `${path}.tmp`;
  try {
    if (disk.stat(temporary) !== undefined) disk.unlink(temporary);
    assert(disk.stat(temporary) === undefined, "a new file begins empty");
    const file = disk.open(temporary, "create");
    try {
      yield (calls) => calls.pwrite(file, bytes, 0);
      yield (calls) => calls.fdatasync(file);
    } finally {
      disk.close(file);
    }
    yield (calls) => calls.rename(temporary, path);
    yield (calls) => calls.syncDirectory(dirname(path));
  } catch (error) {
    throw writeFailure(`the ${kind.name} file`, path, error);
  }
  return bytes.byteLength;
}

/**
 * Returns undefined if there is no file.
 *
 * @throws FatalError (data refused) if it is damaged or has a newer version.
 */
export function readSmallFile(disk: Disk, path: string, kind: SmallFileKind): unknown {
  assert(kind.version > 0, "versions are counted from 1");
  const stats = disk.stat(path);
  if (stats === undefined) return undefined;
  if (stats.bytes > smallFileBytesMax) {
    throw damaged(path, kind, smallFileBytesMax, `it has ${stats.bytes} bytes`);
  }
  const bytes = new Uint8Array(stats.bytes);
  const file = disk.open(path, "read");
  try {
    const readCount = disk.pread(file, bytes, 0);
    if (readCount !== bytes.byteLength) throw damaged(path, kind, readCount, "it ends early");
  } catch (error) {
    if (systemCode(error) !== "EIO") throw error;
    throw damaged(path, kind, 0, "the disk cannot read it");
  } finally {
    disk.close(file);
  }
  return decode(path, kind, bytes);
}

function damaged(path: string, kind: SmallFileKind, offset: number, problem: string): FatalError {
  const text = `${kind.name} file ${path} is damaged at byte ${offset}: ${problem}; ${kind.remedy}`;
  return new FatalError(exitCode.dataRefused, text, { file: path, offset });
}

/** Returns the error for a file with a valid checksum and an invalid value. */
export function invalidContent(
  path: string,
  kind: SmallFileKind,
  problem = "a field has an invalid value",
): FatalError {
  return damaged(path, kind, headerBytes, problem);
}

/** True if an error of {@link readSmallFile} means a damaged file, not one of a newer version. */
export function isDamage(thrown: unknown): thrown is FatalError {
  return thrown instanceof FatalError && thrown.details["offset"] !== undefined;
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}

function encode(kind: SmallFileKind, value: unknown): Uint8Array {
  const payload = Buffer.from(JSON.stringify(value), "utf8");
  const bytes = new Uint8Array(headerBytes + payload.byteLength);
  assert(bytes.byteLength <= smallFileBytesMax, "file size is limited");
  bytes.set(Buffer.from(magic, "latin1"), 0);
  bytes.set(payload, headerBytes);
  const view = viewOf(bytes);
  view.setUint32(fields.version, kind.version, true);
  view.setUint32(fields.length, payload.byteLength, true);
  view.setUint32(fields.seed, checksum(kind.name, 0), true);
  view.setUint32(fields.crc, fileChecksum(bytes), true);
  return bytes;
}

function decode(path: string, kind: SmallFileKind, bytes: Uint8Array): unknown {
  assertSize(bytes, smallFileBytesMax);
  if (bytes.byteLength < headerBytes) {
    throw damaged(path, kind, bytes.byteLength, "it ends inside its header");
  }
  const found = Buffer.from(bytes.subarray(0, magic.length)).toString("latin1");
  if (found !== magic) throw damaged(path, kind, 0, "it has an unknown file signature");
  const view = viewOf(bytes);
  const stored = view.getUint32(fields.crc, true);
  const actual = fileChecksum(bytes);
  if (stored !== actual) {
    const problem = `the checksum is ${hex32(stored)} but the computed one is ${hex32(actual)}`;
    throw damaged(path, kind, fields.crc, problem);
  }
  if (view.getUint32(fields.seed, true) !== checksum(kind.name, 0)) {
    throw damaged(path, kind, fields.seed, "it is another kind of file");
  }
  const version = view.getUint32(fields.version, true);
  if (version > kind.version) {
    const text = `${kind.name} file ${path} has format ${version}; this program reads up to ${
      kind.version
    }: start the newer program that wrote it`;
    throw new FatalError(exitCode.dataRefused, text, { file: path, version });
  }
  if (view.getUint32(fields.length, true) !== bytes.byteLength - headerBytes) {
    throw damaged(path, kind, fields.length, "its length is wrong");
  }
  return JSON.parse(Buffer.from(bytes.subarray(headerBytes)).toString("utf8"));
}

function fileChecksum(bytes: Uint8Array): number {
  assert(bytes.byteLength >= headerBytes, "a small file has a header");
  const head = checksum(bytes.subarray(0, fields.crc), 0);
  return checksum(bytes.subarray(headerBytes), head);
}

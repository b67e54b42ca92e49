/**
 * Assertions that the storage code shares, for values that this process creates. They are not used
 * on unchecked data from a disk, because readers must report damage instead of failing an
 * assertion.
 */
import { assert } from "../../common/base/assert.js";
import { sectorBytes } from "./limits.js";
import type { SegmentHeader, WalState } from "./wal/types.js";

export function assertAligned(offset: number): void {
  assert(offset % sectorBytes === 0, "sectors are aligned");
}

export function assertSize(bytes: Uint8Array, bytesMax: number): void {
  assert(bytes.byteLength <= bytesMax, "the buffer is within its size limit");
}

/** `marker` is the last installed snapshot, and the log is truncated up to `floorLogIndex`. */
export function assertWalState({ marker, floorLogIndex, lastLogIndex }: WalState): void {
  assert(marker.logIndex <= floorLogIndex, "entries up to an installed snapshot are not needed");
  assert(floorLogIndex <= lastLogIndex, "truncation stays within the log");
}

export function assertSegmentHeader(header: SegmentHeader): void {
  assert(header.sequence > 0, "segments are numbered from 1");
  assert(header.batchNo > 0, "batches are numbered from 1");
  assert(header.byteLength > sectorBytes, "a segment is larger than its header");
  assert(header.byteLength % sectorBytes === 0, "segments are whole sectors");
  assertWalState(header.state);
}

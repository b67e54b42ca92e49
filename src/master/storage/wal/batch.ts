/**
 * Encodes and reads batches, the unit in which the write-ahead log is written and synced. A batch
 * has a header, records and a chain value. The chain value is a checksum that is seeded with the
 * chain value of the previous batch, so that a batch is valid only in its original place.
 *
 * A batch is stored in sectors of a segment (log file), and each sector has a tag with the batch
 * number, the batch's sector count, and the sector's index in the batch (`ordinal`).
 */
import { assert } from "../../../common/base/assert.js";
import { checksum, getUint64, hex32, putUint64, viewOf } from "../bytes.js";
import { assertAligned } from "../invariants.js";
import { sectorBytes } from "../limits.js";
import type { RecoveryFact } from "./recovery-table.js";
import { contentOf, readSector, type SectorTag } from "./record.js";
import type { SegmentReader } from "./segment.js";

const batchKind = 1;
const at = {
  kind: 0,
  byteLength: 4,
  batchNo: 8,
  prevChain: 16,
  recordCount: 20,
  last: 24,
} as const;
const batchHeaderBytes = 32;
const chainBytes = 4;

export const batchOverheadBytes: number = batchHeaderBytes + chainBytes;

export interface BatchParts {
  readonly batchNo: number;
  readonly prevChain: number;
  /** Last position of the log after this batch. */
  readonly lastLogIndex: number;
  readonly records: readonly Uint8Array[];
}

export interface EncodedBatch {
  readonly content: Uint8Array;
  readonly chain: number;
}

export function encodeBatch(parts: BatchParts): EncodedBatch {
  assert(parts.batchNo > 0, "batches are numbered from 1");
  const body = parts.records.reduce((sum, record) => sum + record.byteLength, 0);
  const content = new Uint8Array(batchOverheadBytes + body);
  const view = viewOf(content);
  view.setUint16(at.kind, batchKind, true);
  view.setUint32(at.byteLength, content.byteLength, true);
  putUint64(view, at.batchNo, parts.batchNo);
  view.setUint32(at.prevChain, parts.prevChain, true);
  view.setUint32(at.recordCount, parts.records.length, true);
  putUint64(view, at.last, parts.lastLogIndex);
  let offset = batchHeaderBytes;
  for (const record of parts.records) {
    content.set(record, offset);
    offset += record.byteLength;
  }
  const chain = checksum(content.subarray(0, offset), parts.prevChain);
  view.setUint32(offset, chain, true);
  return { content, chain };
}

export interface DecodedBatch {
  readonly kind: "batch";
  readonly chain: number;
  readonly lastLogIndex: number;
  readonly recordCount: number;
  readonly records: Uint8Array;
}

export type BatchProblem =
  | { readonly kind: "unknownKind"; readonly found: number }
  | { readonly kind: "broken"; readonly expected: string; readonly actual: string };

export interface BatchExpectation {
  readonly batchNo: number;
  readonly prevChain: number;
}

/** `content` may be longer than the batch, because the last sector is padded with zeros. */
function decodeBatch(
  content: Uint8Array,
  expectation: BatchExpectation,
): DecodedBatch | BatchProblem {
  assert(expectation.batchNo > 0, "batches are numbered from 1");
  assert(content.byteLength >= batchOverheadBytes, "a batch has a header and a checksum");
  const view = viewOf(content);
  const kind = view.getUint16(at.kind, true);
  if (kind !== batchKind) return { kind: "unknownKind", found: kind };
  const byteLength = view.getUint32(at.byteLength, true);
  if (byteLength < batchOverheadBytes || byteLength > content.byteLength) {
    return broken(`a batch of at most ${content.byteLength} bytes`, `${byteLength} bytes`);
  }
  const batchNo = getUint64(view, at.batchNo);
  if (batchNo !== expectation.batchNo) {
    return broken(`batch ${expectation.batchNo}`, `batch ${batchNo}`);
  }
  const prevChain = view.getUint32(at.prevChain, true);
  if (prevChain !== expectation.prevChain) {
    return broken(`chain ${hex32(expectation.prevChain)}`, `chain ${hex32(prevChain)}`);
  }
  const end = byteLength - chainBytes;
  const stored = view.getUint32(end, true);
  const chain = checksum(content.subarray(0, end), prevChain);
  if (stored !== chain) return broken(`checksum ${hex32(stored)}`, `checksum ${hex32(chain)}`);
  const lastLogIndex = getUint64(view, at.last);
  if (Number.isNaN(lastLogIndex))
    return broken("a log position", "a number that is not a safe integer");
  const records = content.subarray(batchHeaderBytes, end);
  const recordCount = view.getUint32(at.recordCount, true);
  return { kind: "batch", chain, lastLogIndex, recordCount, records };
}

function prevChainOf(content: Uint8Array): number {
  assert(content.byteLength >= batchHeaderBytes, "a batch has a complete header");
  const chain = viewOf(content).getUint32(at.prevChain, true);
  return chain;
}

function broken(expected: string, actual: string): BatchProblem {
  assert(expected !== actual, "expected differs from actual");
  return { kind: "broken", expected, actual };
}

interface BatchLocation extends BatchExpectation {
  /** Number of the segment (log file), in which the batch starts at byte `offset`. */
  readonly sequence: number;
  readonly offset: number;
}

/** `none` means that at least one 512-byte sector of this batch is missing or damaged. */
type BatchReading =
  | { readonly kind: "none" }
  | {
      readonly kind: "problem";
      readonly fact: RecoveryFact;
      readonly expected: string;
      readonly actual: string;
    }
  | { readonly kind: "batch"; readonly batch: DecodedBatch; readonly sectorCount: number };

/**
 * All sectors of the batch must be valid, and the batch must have the number and previous chain
 * value that `location` expects.
 */
export function readBatch(reader: SegmentReader, location: BatchLocation): BatchReading {
  const { sequence, offset, batchNo, prevChain } = location;
  assertAligned(offset);
  assert(batchNo > 0, "batches are numbered from 1");
  const first = tagAt(reader, sequence, offset);
  if (first?.batchNo !== batchNo || first.ordinal !== 0) return { kind: "none" };
  if (offset + first.count * sectorBytes > reader.sectorsEnd) return { kind: "none" };
  for (let ordinal = 1; ordinal < first.count; ordinal += 1) {
    const tag = tagAt(reader, sequence, offset + ordinal * sectorBytes);
    if (tag?.batchNo !== batchNo || tag.ordinal !== ordinal) return { kind: "none" };
  }
  const content = contentOf(reader.sectors(offset, first.count));
  const batch = decodeBatch(content, { batchNo, prevChain });
  if (batch.kind === "unknownKind") {
    const actual = `kind ${batch.found}`;
    return { kind: "problem", fact: "newerFormat", expected: "a known batch kind", actual };
  }
  if (batch.kind === "broken") {
    const { expected, actual } = batch;
    return { kind: "problem", fact: "chainBroken", expected, actual };
  }
  return { kind: "batch", batch, sectorCount: first.count };
}

/**
 * Returns the batch number and previous chain value that are stored in the sector at `offset`, or
 * undefined if no batch starts there.
 */
export function announcedBatch(
  reader: SegmentReader,
  { sequence, offset }: Pick<BatchLocation, "sequence" | "offset">,
): BatchExpectation | undefined {
  assertAligned(offset);
  assert(offset > 0, "the header has its own sector");
  const tag = tagAt(reader, sequence, offset);
  if (tag?.ordinal !== 0 || tag.batchNo === 0) return undefined;
  return { batchNo: tag.batchNo, prevChain: prevChainOf(contentOf(reader.sectors(offset, 1))) };
}

function tagAt(reader: SegmentReader, sequence: number, offset: number): SectorTag | undefined {
  assertAligned(offset);
  if (offset + sectorBytes > reader.sectorsEnd) return undefined;
  const reading = readSector(reader.sector(offset), { sequence, offset });
  return reading.kind === "valid" ? reading.tag : undefined;
}

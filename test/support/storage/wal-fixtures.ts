/**
 * Helpers for tests of the write-ahead log. They open a log with small segments (files), build
 * entries, and compute the content that the log must have after a list of appends.
 */
import type { Entry } from "../../../src/master/raft/types.js";
import { type Disk, workNow } from "../../../src/master/storage/disk.js";
import { encodeAppend, encodeFloor } from "../../../src/master/storage/wal/record.js";
import { openLog, type OpenLogOptions } from "../../../src/master/storage/wal/recovery.js";
import type {
  LogMarker,
  LogWitness,
  RecoveredLog,
  WalBatch,
  WalIdentity,
} from "../../../src/master/storage/wal/types.js";
import { type AppendOutcome, WalWriter } from "../../../src/master/storage/wal/writer.js";
import { MemoryDisk } from "./memory-disk.js";
import { sectorBytes } from "./sectors.js";

export const identity: WalIdentity = {
  memberId: 7_000_000_000_001,
  clusterUuid: "0b0e7b54-9d43-4a3f-8f9f-3c2b6d1d9f10",
};

export const directory = "/data/wal";

/** Two sectors of header, and space for a few batches. */
export const smallSegmentBytes: number = 8 * sectorBytes;

/**
 * Opens or creates the log in `directory`. Opening fails if the log ends before one of `witnesses`,
 * the log indices that other files record as durable. `snapshot` is the newest valid snapshot.
 */
export function openSmallLog(
  disk: Disk,
  witnesses: readonly LogWitness[] = [],
  snapshot?: LogMarker,
): BlockingLog {
  const segmentBytes = smallSegmentBytes;
  return openBlockingLog({ disk, directory, identity, segmentBytes, witnesses, snapshot });
}

export interface BlockingLog {
  readonly writer: BlockingWriter;
  readonly recovered: RecoveredLog;
}

export function openBlockingLog(options: OpenLogOptions): BlockingLog {
  const { position, recovered } = openLog(options);
  return { writer: new BlockingWriter(new WalWriter(options, position), options.disk), recovered };
}

/** Wraps a `WalWriter`, whose methods only yield disk operations, and runs these synchronously. */
class BlockingWriter {
  readonly #writer: WalWriter;
  readonly #disk: Disk;

  constructor(writer: WalWriter, disk: Disk) {
    this.#writer = writer;
    this.#disk = disk;
  }

  append(records: readonly Uint8Array[]): AppendOutcome {
    return workNow(this.#disk, this.#writer.append(records));
  }

  /** Starts a new segment. */
  rotate(): void {
    workNow(this.#disk, this.#writer.rotate());
  }

  deleteUnneededSegments(): number {
    return workNow(this.#disk, this.#writer.deleteUnneededSegments());
  }

  /** Preallocates one piece of the next segment. Returns true if pieces remain. */
  prepareStep(): boolean {
    return workNow(this.#disk, this.#writer.prepareStep());
  }

  close(): void {
    workNow(this.#disk, this.#writer.close());
  }
}

/** Builds entries with arbitrary, repeatable payloads. Every fifth has the kind "membership". */
export function entriesOf(
  firstLogIndex: number,
  count: number,
  { term = 1, bytes = 40 }: { readonly term?: number; readonly bytes?: number } = {},
): Entry[] {
  return Array.from({ length: count }, (_, n) => {
    const logIndex = firstLogIndex + n;
    const data = new Uint8Array(bytes);
    for (let at = 0; at < bytes; at += 1) data[at] = (logIndex * 31 + term * 7 + at) & 0xff;
    return { logIndex, term, kind: logIndex % 5 === 0 ? "membership" : "normal", data } as const;
  });
}

export function appendAll(writer: BlockingWriter, batches: readonly WalBatch[]): void {
  for (const batch of batches) writer.append(encodeAppend(batch));
}

/** Discards the entries up to and including `logIndex`, and deletes the obsolete segments. */
export function truncatePrefix(writer: BlockingWriter, logIndex: number): void {
  writer.append([encodeFloor(logIndex)]);
  writer.deleteUnneededSegments();
}

/** The content of a log, for comparisons in tests. `entries` are formatted by `entryText`. */
export interface LogContent {
  readonly term: number;
  readonly vote: number;
  readonly commit: number;
  /** Log index of the last installed snapshot. */
  readonly marker: number;
  /** Log index up to which the entries were discarded. */
  readonly floor: number;
  readonly entries: readonly string[];
}

export function contentOf(recovered: RecoveredLog): LogContent {
  return {
    ...recovered.hardState,
    marker: recovered.marker.logIndex,
    floor: recovered.floorLogIndex,
    entries: recovered.entries.map(entryText),
  };
}

/** Returns the expected log after each prefix of `batches`, including the empty prefix. */
export function expectedContents(batches: readonly WalBatch[]): LogContent[] {
  let content: LogContent = { term: 0, vote: 0, commit: 0, marker: 0, floor: 0, entries: [] };
  const contents = [content];
  for (const { hardState, snapshot, entries } of batches) {
    let { marker, floor } = content;
    let kept = content.entries;
    if (snapshot !== undefined) {
      marker = snapshot.logIndex;
      floor = snapshot.logIndex;
      kept = [];
    }
    // New entries replace the old ones from their index on. `kept[0]` is at floor + 1.
    const firstNew = entries[0];
    if (firstNew !== undefined) kept = kept.slice(0, firstNew.logIndex - floor - 1);
    const texts = [...kept, ...entries.map(entryText)];
    const { term, vote, commit } = hardState ?? content;
    content = { term, vote, commit, marker, floor, entries: texts };
    contents.push(content);
  }
  return contents;
}

export function entryText({ logIndex, term, kind, data }: Entry): string {
  return `${logIndex}/${term}/${kind}/${Buffer.from(data).toString("hex")}`;
}

/** Sample appends: a vote, entries, an overwritten suffix, large batches and a snapshot. */
export function sampleBatches(): WalBatch[] {
  return [
    { seq: 1, hardState: { term: 1, vote: 5, commit: 0 }, entries: [] },
    { seq: 2, entries: entriesOf(1, 3) },
    {
      seq: 3,
      hardState: { term: 1, vote: 5, commit: 2 },
      entries: entriesOf(4, 4, { bytes: 150 }),
    },
    { seq: 4, hardState: { term: 2, vote: 0, commit: 2 }, entries: [] },
    { seq: 5, entries: entriesOf(3, 2, { term: 2 }) },
    { seq: 6, entries: entriesOf(5, 6, { term: 2, bytes: 400 }) },
    { seq: 7, hardState: { term: 2, vote: 0, commit: 9 }, entries: [] },
    { seq: 8, entries: entriesOf(11, 12, { term: 2, bytes: 300 }) },
    {
      seq: 9,
      hardState: { term: 3, vote: 9, commit: 40 },
      snapshot: { logIndex: 40, term: 3 },
      entries: entriesOf(41, 2, { term: 3 }),
    },
    { seq: 10, entries: entriesOf(43, 3, { term: 3 }) },
  ];
}

/** Returns a disk with a cleanly closed log of these batches. */
export function diskWithLog(batches: readonly WalBatch[] = sampleBatches()): MemoryDisk {
  const disk = new MemoryDisk();
  const { writer } = openSmallLog(disk);
  appendAll(writer, batches);
  writer.close();
  return disk;
}

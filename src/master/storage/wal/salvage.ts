/**
 * Reads all valid parts of a damaged log, for `cluster revive`, which restarts a cluster from this
 * log. Normal recovery stops at the first damage, because a member must not forget its votes and
 * acknowledgements. Salvage instead saves as many acknowledged entries as it can. Stretches (runs
 * of undamaged batches) are combined only if the rules of Raft prove that one follows the other. No
 * file is changed.
 */
import { join } from "node:path";
import { assert } from "../../../common/base/assert.js";
import { exitCode, FatalError } from "../../../common/base/errors.js";
import type { Entry } from "../../raft/types.js";
import type { Disk } from "../disk.js";
import { assertAligned } from "../invariants.js";
import { sectorBytes } from "../limits.js";
import { announcedBatch, type BatchExpectation, type DecodedBatch, readBatch } from "./batch.js";
import { Replay } from "./replay.js";
import { clusterHash, decodeHeader, parseSegmentName, SegmentReader } from "./segment.js";
import { emptyWalState, type LogMarker, type SegmentHeader, type WalIdentity } from "./types.js";

/**
 * Placeholder for the last position before a run of undamaged batches, if damage hides it. Replay
 * rejects entries that start beyond the end of the log, so this value makes it accept any start.
 */
const unknownEnd = Number.MAX_SAFE_INTEGER - 1;

export interface SalvageOptions {
  readonly disk: Disk;
  readonly directory: string;
  /** Segments (log files) of other members are skipped. */
  readonly identity: WalIdentity;
}

export interface Salvage {
  /** Consecutive entries after the base position. */
  readonly entries: readonly Entry[];
  /** Position of the last entry, or the base position if there are none. */
  readonly last: LogMarker;
  readonly termMax: number;
  /**
   * Position of the last readable entry that was omitted because it cannot be proven to follow
   * `entries`, or undefined if there is no such entry.
   */
  readonly leftOut: LogMarker | undefined;
}

/**
 * Returns the entries after `base`, which must be committed: the position of a snapshot or of the
 * state store, or 0.
 *
 * @throws FatalError with exit status 79 if a newer release has written to the log.
 */
export function salvageLog(options: SalvageOptions, base: LogMarker): Salvage {
  const stretches = new StretchReader(options).read();
  const history = new History(base);
  for (const stretch of stretches) history.join(stretch);
  const { entries, last, leftOut } = history;
  const termMax = stretches.reduce((max, one) => Math.max(max, one.state.hardState.term), 0);
  return { entries, last, termMax: Math.max(termMax, last.term, leftOut?.term ?? 0), leftOut };
}

/**
 * Entries after a committed position. Stretches are added in the order in which they were written,
 * because later entries replace earlier ones at the same position.
 */
class History {
  readonly #base: LogMarker;
  readonly #entries: Entry[] = [];
  #committed: number;
  #leftOut: LogMarker | undefined;

  constructor(base: LogMarker) {
    this.#base = base;
    this.#committed = base.logIndex;
  }

  get entries(): readonly Entry[] {
    return this.#entries;
  }

  get leftOut(): LogMarker | undefined {
    return this.#leftOut;
  }

  get last(): LogMarker {
    const { logIndex, term } = this.#entries.at(-1) ?? this.#base;
    assert(logIndex === this.#base.logIndex + this.#entries.length, "the log has no gaps");
    assert(term >= this.#base.term, "terms never decrease");
    return { logIndex, term };
  }

  /**
   * Adds the entries of a stretch if it provably continues this history, and otherwise only removes
   * the entries that the stretch has overwritten.
   */
  join({ held, state }: Replay): void {
    const [first] = held;
    const last = held.at(-1);
    if (first === undefined || last === undefined || last.logIndex < this.#base.logIndex) return;
    const committed = Math.max(state.hardState.commit, state.floorLogIndex);
    if (!this.#isContinuedBy(held, first, committed)) {
      this.#dropReplaced(held, first);
      this.#leftOut = { logIndex: last.logIndex, term: last.term };
      return;
    }
    this.#leftOut = undefined;
    const { logIndex } = this.#base;
    this.#entries.length = Math.max(0, first.logIndex - logIndex - 1);
    for (const entry of held) if (entry.logIndex > logIndex) this.#entries.push(entry);
    this.#committed = Math.max(this.#committed, committed);
    assert(this.last.logIndex === last.logIndex, "a salvaged range is added completely");
  }

  /**
   * By the Log Matching property of Raft, the stretch continues this history if both have the same
   * term at one position, or if its first entry has the same term as the preceding entry of this
   * history. Otherwise, both the stretch and this history must record that the position before the
   * stretch is committed.
   */
  #isContinuedBy(held: readonly Entry[], first: Entry, committed: number): boolean {
    const shared = Math.max(first.logIndex, this.#base.logIndex);
    const ownTerm = this.#termAt(shared);
    if (ownTerm !== undefined && held[shared - first.logIndex]?.term === ownTerm) return true;
    const before = first.logIndex - 1;
    const term = this.#termAt(before);
    if (term === undefined || first.term < term) return false;
    return first.term === term || Math.min(this.#committed, committed) >= before;
  }

  /** Cuts off this history at the first position where the stretch (`held`) has another term. */
  #dropReplaced(held: readonly Entry[], first: Entry): void {
    assert(held[0] === first, "a salvaged range begins with its first entry");
    const at = this.#entries.findIndex(({ logIndex, term }) => {
      const later = held[logIndex - first.logIndex];
      return later !== undefined && later.term !== term;
    });
    if (at !== -1) this.#entries.length = at;
    assert(this.last.logIndex >= this.#base.logIndex, "salvage keeps applied entries");
  }

  #termAt(position: number): number | undefined {
    const { logIndex, term } = this.#base;
    return position === logIndex ? term : this.#entries[position - logIndex - 1]?.term;
  }
}

class StretchReader {
  readonly #options: SalvageOptions;
  readonly #stretches: Replay[] = [];
  #next: BatchExpectation = { batchNo: 1, prevChain: 0 };

  constructor(options: SalvageOptions) {
    assert(options.identity.memberId > 0, "a log belongs to a member");
    assert(options.identity.clusterUuid !== "", "a log belongs to a cluster");
    this.#options = options;
  }

  read(): readonly Replay[] {
    const { disk, directory } = this.#options;
    assert(this.#stretches.length === 0, "a log is read once");
    if (disk.stat(directory) === undefined) return [];
    for (const name of disk.list(directory)) {
      const named = parseSegmentName(name);
      if (named === undefined) continue;
      const reader = new SegmentReader(disk, join(directory, name));
      try {
        this.#readSegment(reader, named.sequence);
      } finally {
        reader.close();
      }
    }
    return this.#stretches;
  }

  /** A segment with an unreadable header counts as this member's. */
  #readSegment(reader: SegmentReader, sequence: number): void {
    if (reader.sectorsEnd < sectorBytes) return;
    const header = decodeHeader(reader.sectors(0, 1), sequence);
    if (!("kind" in header)) {
      if (!this.#isOwn(header)) return;
      this.#startStretchAfterGap(header);
    } else if (header.kind === "newerVersion") throw this.#newerFormatError();
    for (let offset = sectorBytes; offset < reader.sectorsEnd;) {
      const count = this.#takeBatch(reader, { sequence, offset });
      const nextOffset = offset + Math.max(1, count) * sectorBytes;
      offset = count > 0 ? nextOffset : reader.skipZeroWindows(nextOffset);
    }
  }

  #isOwn(header: SegmentHeader): boolean {
    const { identity } = this.#options;
    assert(header.memberId > 0, "a segment belongs to a member");
    return header.memberId === identity.memberId && header.clusterHash === clusterHash(identity);
  }

  #startStretchAfterGap({ batchNo, prevChain, state }: SegmentHeader): void {
    assert(batchNo > 0, "batches are numbered from 1");
    const isNext = batchNo === this.#next.batchNo && prevChain === this.#next.prevChain;
    if (isNext && this.#stretches.length > 0) return;
    this.#stretches.push(new Replay(state));
    this.#next = { batchNo, prevChain };
  }

  /** Returns the number of sectors of the batch, or 0 if it is not valid. */
  #takeBatch(
    reader: SegmentReader,
    place: { readonly sequence: number; readonly offset: number },
  ): number {
    assertAligned(place.offset);
    // The first candidate continues the current stretch, and the second one starts a new stretch.
    const candidates = [this.#next, announcedBatch(reader, place)];
    for (const [order, expected] of candidates.entries()) {
      if (expected === undefined) continue;
      const reading = readBatch(reader, { ...place, ...expected });
      if (reading.kind === "problem" && reading.fact === "newerFormat")
        throw this.#newerFormatError();
      if (reading.kind !== "batch") continue;
      const { batch, sectorCount } = reading;
      if (!this.#apply(batch, order === 0 ? this.#stretches.at(-1) : undefined)) continue;
      this.#next = { batchNo: expected.batchNo + 1, prevChain: batch.chain };
      assert(sectorCount > 0, "a batch has sectors");
      return sectorCount;
    }
    return 0;
  }

  /**
   * Adds a batch to `stretch`, or starts a new stretch if `stretch` is undefined. Returns false if
   * the records of the batch cannot be applied.
   */
  #apply(batch: DecodedBatch, stretch: Replay | undefined): boolean {
    const { lastLogIndex } = batch;
    // A new stretch does not know where the log ended before this batch, so it tries two values:
    // `unknownEnd` for a batch with entries, and `lastLogIndex` for a batch without any.
    const newStretches = [unknownEnd, lastLogIndex].map(
      (end) => new Replay({ ...emptyWalState, lastLogIndex: end }),
    );
    for (const replay of stretch === undefined ? newStretches : [stretch]) {
      const problem = replay.apply(batch);
      if (problem?.kind === "unknownKind") throw this.#newerFormatError();
      if (problem !== undefined) continue;
      if (stretch === undefined) this.#stretches.push(replay);
      return true;
    }
    return false;
  }

  #newerFormatError(): FatalError {
    const { directory } = this.#options;
    const text = `a newer program wrote to the log in ${directory}: use that one; nothing was changed`;
    return new FatalError(exitCode.dataRefused, text, { directory });
  }
}

/**
 * The Raft core's log in memory, with its commit, applied and durable (`stable`) positions. The
 * driver does the I/O, and receives its work in batches (`Ready`) with a sequence number (`mark`).
 * Entries are "handed out" when a batch passes them to the driver, to be written or applied.
 */
import { assert, assertDefined } from "../../common/base/assert.js";
import { batchOutstandingCountMax, compactedLogBytesMax } from "./limits.js";
import type { Entry, RestoredState, SnapshotMeta, VoteResponseMessage } from "./types.js";

/**
 * The highest position at which two logs can agree, and the term of the entry there (0 if unknown).
 */
export interface LogHint {
  readonly logIndex: number;
  readonly term: number;
}

export interface PersistRequest {
  readonly snapshot: SnapshotMeta | undefined;
  readonly entries: readonly Entry[];
}

const noEntries: readonly Entry[] = [];

/**
 * Invariant: applied <= handedOut <= commit <= lastLogIndex. The position before the first entry
 * (`baseLogIndex`) is at most `applied`, unless a snapshot is being installed.
 */
export class RaftLog {
  readonly #durability: Durability;
  #entries: Entry[];
  /** The position before the first entry, and its term. */
  #baseLogIndex: number;
  #baseTerm: number;
  #snapshot: SnapshotMeta;
  /** A snapshot that has replaced the log and is not durable yet. */
  #installing: SnapshotMeta | undefined = undefined;
  #installingHandedOut = false;
  #commit: number;
  #applied: number;
  /** Last position that the driver has received in `Ready.committed`. */
  #handedOut: number;
  #bytes: number;

  constructor(restored: RestoredState) {
    const { snapshot, entries, applied, hardState } = restored;
    this.#entries = [...entries];
    this.#baseLogIndex = snapshot.logIndex;
    this.#baseTerm = snapshot.term;
    this.#snapshot = snapshot;
    this.#applied = applied;
    this.#handedOut = applied;
    this.#commit = Math.max(hardState.commit, applied);
    this.#bytes = payloadBytes(entries);
    assert(applied >= snapshot.logIndex, "the entries of a snapshot are applied");
    assert(this.#commit <= this.lastLogIndex, "committed and applied entries are in the log");
    assertContiguous(entries, snapshot.logIndex, snapshot.term);
    this.#durability = new Durability(this.lastLogIndex);
  }

  get firstLogIndex(): number {
    return this.#baseLogIndex + 1;
  }

  get lastLogIndex(): number {
    return this.#baseLogIndex + this.#entries.length;
  }

  get lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#baseTerm;
  }

  get commit(): number {
    return this.#commit;
  }

  get applied(): number {
    return this.#applied;
  }

  get snapshot(): SnapshotMeta {
    return this.#snapshot;
  }

  get stable(): number {
    return this.#durability.stable;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get installing(): boolean {
    return this.#installing !== undefined;
  }

  /** Returns undefined if the position was compacted or does not exist. */
  termAt(logIndex: number): number | undefined {
    if (logIndex === this.#baseLogIndex) return this.#baseTerm;
    return this.#entries[logIndex - this.#baseLogIndex - 1]?.term;
  }

  entryAt(logIndex: number): Entry {
    assert(logIndex > this.#baseLogIndex, "the entry was not compacted away");
    assert(logIndex <= this.lastLogIndex, "the entry exists");
    const entry = this.#entries[logIndex - this.#baseLogIndex - 1];
    return assertDefined(entry, "the log has no gaps");
  }

  /** True if the log of a candidate is at least as new as this one (Raft paper, 5.4.1). */
  isUpToDate(lastLogIndex: number, lastTerm: number): boolean {
    if (lastTerm !== this.lastTerm) return lastTerm > this.lastTerm;
    return lastLogIndex >= this.lastLogIndex;
  }

  /**
   * Returns entries from `fromLogIndex` on, within `countMax` and `bytesMax`. The first one is
   * always included, even if it exceeds the byte limit.
   */
  slice(fromLogIndex: number, countMax: number, bytesMax: number): readonly Entry[] {
    assert(fromLogIndex > this.#baseLogIndex, "the slice was not compacted away");
    assert(countMax > 0, "a slice may hold at least one entry");
    const start = fromLogIndex - this.#baseLogIndex - 1;
    const end = this.#limitEnd(start, Math.min(start + countMax, this.#entries.length), bytesMax);
    return end <= start ? noEntries : this.#entries.slice(start, end);
  }

  /**
   * Returns the highest position up to `logIndex` whose term is at most `term`. Another log with
   * `term` at `logIndex` cannot match this one at a higher position, because terms never decrease.
   */
  findConflictByTerm(logIndex: number, term: number): LogHint {
    if (logIndex > this.lastLogIndex || logIndex < this.#baseLogIndex) {
      return { logIndex, term: 0 };
    }
    let low = this.#baseLogIndex;
    let high = logIndex;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (this.entryAt(middle).term <= term) low = middle;
      else high = middle - 1;
    }
    if (low > this.#baseLogIndex || this.#baseTerm <= term) {
      return { logIndex: low, term: assertDefined(this.termAt(low), "the result is in the log") };
    }
    return { logIndex: Math.max(low - 1, 0), term: 0 };
  }

  /**
   * Returns the last position that matches the leader's log after appending its entries, or
   * undefined if the logs differ at `prevLogIndex`. Matching entries stay, so that a delayed
   * message never shortens the log.
   */
  maybeAppend(
    prevLogIndex: number,
    prevLogTerm: number,
    entries: readonly Entry[],
  ): number | undefined {
    if (this.termAt(prevLogIndex) !== prevLogTerm) return undefined;
    const lastNew = prevLogIndex + entries.length;
    const firstDifferent = entries.findIndex((entry) => this.termAt(entry.logIndex) !== entry.term);
    if (firstDifferent >= 0) {
      const added = firstDifferent === 0 ? entries : entries.slice(firstDifferent);
      this.append(added);
    }
    return lastNew;
  }

  /** First removes any existing entries at or after the position of the first new entry. */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    assert(first.logIndex > this.#commit, "a committed entry is never replaced");
    assert(first.logIndex <= this.lastLogIndex + 1, "the log has no gaps");
    assertContiguous(entries, first.logIndex - 1, this.termAt(first.logIndex - 1) ?? 0);
    if (first.logIndex <= this.lastLogIndex) this.#truncateFrom(first.logIndex);
    for (const entry of entries) {
      this.#entries.push(entry);
      this.#bytes += entry.data.length;
    }
  }

  commitTo(logIndex: number): void {
    assert(logIndex <= this.lastLogIndex, "only entries in the log can be committed");
    assert(this.#commit >= this.#applied, "applied entries are committed");
    if (logIndex > this.#commit) this.#commit = logIndex;
  }

  appliedTo(logIndex: number): void {
    assert(logIndex <= this.#handedOut, "only entries that were handed out are applied");
    assert(this.#handedOut <= this.#commit, "only committed entries are handed out");
    if (logIndex > this.#applied) this.#applied = logIndex;
  }

  /** True if `takeCommitted` would return entries. */
  hasCommitted(): boolean {
    assert(this.#handedOut <= this.#commit, "only committed entries are handed out");
    assert(this.#applied <= this.#handedOut, "only entries that were handed out are applied");
    return !this.installing && Math.min(this.#commit, this.stable) > this.#handedOut;
  }

  /** Returns the next entries that are committed and durable. Each entry is returned once. */
  takeCommitted(bytesMax: number): readonly Entry[] {
    if (!this.hasCommitted()) return noEntries;
    const end = Math.min(this.#commit, this.stable);
    const entries = this.slice(this.#handedOut + 1, end - this.#handedOut, bytesMax);
    this.#handedOut += entries.length;
    assert(this.#handedOut <= end, "only committed and durable entries are handed out");
    return entries;
  }

  install(snapshot: SnapshotMeta): void {
    assert(snapshot.logIndex > this.#commit, "a snapshot never lowers the commit position");
    assert(snapshot.term >= this.#snapshot.term, "snapshot terms never decrease");
    this.#durability.replacedBySnapshot(snapshot.logIndex, this.#commit);
    this.#entries = [];
    this.#bytes = 0;
    this.#baseLogIndex = snapshot.logIndex;
    this.#baseTerm = snapshot.term;
    this.#snapshot = snapshot;
    this.#installing = snapshot;
    this.#installingHandedOut = false;
    this.#commit = snapshot.logIndex;
  }

  /**
   * Records the snapshot and removes the entries up to `compactTo`. If more than
   * `compactedLogBytesMax` would remain, it removes further entries that the snapshot covers.
   */
  compact(snapshot: SnapshotMeta, compactTo: number): void {
    assert(compactTo <= snapshot.logIndex, "compacted entries are in the snapshot");
    if (snapshot.logIndex > this.#snapshot.logIndex) {
      assert(snapshot.logIndex <= this.#applied, "a snapshot contains only applied entries");
      assert(this.termAt(snapshot.logIndex) === snapshot.term, "the snapshot matches the log");
      this.#snapshot = snapshot;
    }
    const base = Math.max(compactTo, this.#baseWithin(compactedLogBytesMax, snapshot.logIndex));
    if (base <= this.#baseLogIndex) return;
    assert(base <= this.#applied, "only applied entries are compacted");
    assert(base <= this.stable, "only durable entries are compacted");
    const term = assertDefined(this.termAt(base), "the new base is in the log");
    const removed = this.#entries.splice(0, base - this.#baseLogIndex);
    this.#bytes -= payloadBytes(removed);
    this.#baseLogIndex = base;
    this.#baseTerm = term;
  }

  /**
   * Returns the position up to which entries must be removed so that at most `bytesMax` payload
   * bytes remain. The position does not exceed `endMax`.
   */
  #baseWithin(bytesMax: number, endMax: number): number {
    let excessBytes = this.#bytes - bytesMax;
    let base = this.#baseLogIndex;
    for (const { logIndex, data } of this.#entries) {
      if (excessBytes <= 0 || logIndex > endMax) break;
      excessBytes -= data.length;
      base = logIndex;
    }
    assert(base >= this.#baseLogIndex, "compaction never moves the base back");
    assert(base <= this.lastLogIndex, "only entries in the log are compacted");
    return base;
  }

  hasToPersist(): boolean {
    const snapshotWaits = this.#installing !== undefined && !this.#installingHandedOut;
    assert(
      this.#durability.next <= this.lastLogIndex + 1,
      "only entries in the log are handed out",
    );
    assert(!snapshotWaits || this.#durability.next > this.#baseLogIndex, "snapshots persist first");
    return snapshotWaits || this.#durability.next <= this.lastLogIndex;
  }

  /**
   * Returns the changes that the driver must write, and records them as the batch with the sequence
   * number `mark`. `toSelf` are this member's own votes, which count once that batch is durable.
   */
  takeToPersist(mark: number, toSelf: readonly VoteResponseMessage[]): PersistRequest {
    const snapshot = this.#installingHandedOut ? undefined : this.#installing;
    const from = this.#durability.next;
    assert(from > this.#baseLogIndex, "compacted entries are not handed out");
    assert(from <= this.lastLogIndex + 1, "only entries in the log are handed out");
    const entries =
      from > this.lastLogIndex ? noEntries : this.#entries.slice(from - this.#baseLogIndex - 1);
    if (snapshot !== undefined) this.#installingHandedOut = true;
    const validTo = entries.length > 0 ? this.lastLogIndex : (snapshot?.logIndex ?? 0);
    this.#durability.handedOut({ mark, snapshot, toSelf, validTo }, this.lastLogIndex);
    return { snapshot, entries };
  }

  /**
   * Marks the oldest outstanding batch as durable and returns it. Returns undefined if there is
   * none, or if its sequence number is higher than `mark`.
   */
  completeBatch(mark: number): Batch | undefined {
    const batch = this.#durability.complete(mark);
    if (batch?.snapshot === undefined) return batch;
    const snapshotLogIndex = batch.snapshot.logIndex;
    assert(snapshotLogIndex <= this.#commit, "an installed snapshot is committed");
    this.#handedOut = Math.max(this.#handedOut, snapshotLogIndex);
    this.#applied = Math.max(this.#applied, snapshotLogIndex);
    if (this.#installing?.logIndex === snapshotLogIndex) this.#installing = undefined;
    assert(this.#applied <= this.#handedOut, "only entries that were handed out are applied");
    return batch;
  }

  #truncateFrom(logIndex: number): void {
    assert(logIndex > this.#commit, "a committed entry is never removed");
    assert(logIndex > this.#baseLogIndex, "only entries in the log are removed");
    const removed = this.#entries.splice(logIndex - this.#baseLogIndex - 1);
    this.#bytes -= payloadBytes(removed);
    this.#durability.rewrittenFrom(logIndex);
  }

  #limitEnd(start: number, endMax: number, bytesMax: number): number {
    assert(start >= 0, "a slice begins inside the array");
    assert(endMax <= this.#entries.length, "a slice ends inside the array");
    let bytes = 0;
    let end = start;
    for (; end < endMax; end += 1) {
      const entry = assertDefined(this.#entries[end], "the log has no gaps");
      bytes += entry.data.length;
      if (bytes > bytesMax && end > start) break;
    }
    return end;
  }
}

/** Size of entries without their metadata. All byte limits use this size. */
export function payloadBytes(entries: readonly { readonly data: Uint8Array }[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.length;
  return bytes;
}

function assertContiguous(entries: readonly Entry[], baseLogIndex: number, baseTerm: number): void {
  let logIndex = baseLogIndex;
  let term = baseTerm;
  for (const entry of entries) {
    assert(entry.logIndex === logIndex + 1, "entries follow each other without a gap");
    assert(entry.term >= term, "entry terms never decrease");
    logIndex = entry.logIndex;
    term = entry.term;
  }
}

/** A batch that the driver has not reported as durable. */
interface Batch {
  readonly mark: number;
  readonly snapshot: SnapshotMeta | undefined;
  readonly toSelf: readonly VoteResponseMessage[];
  /**
   * Position up to which the log is durable once this batch is, or 0 if the batch has neither
   * entries nor a snapshot.
   */
  validTo: number;
}

/**
 * Tracks the durable part of the log. Several batches can be on their way to the disk while a new
 * leader overwrites entries. The batches complete in order.
 *
 * Overwriting entries lowers `validTo` of the outstanding batches. So their completion never marks
 * an overwritten position as durable, even if that position later gets its old term back.
 */
class Durability {
  #stable: number;
  #next: number;
  #batches: Batch[] = [];
  #completedCount = 0;
  #lastMark = 0;

  constructor(stable: number) {
    this.#stable = stable;
    this.#next = stable + 1;
  }

  get stable(): number {
    return this.#stable;
  }

  /** The first position that was not handed to the driver. */
  get next(): number {
    return this.#next;
  }

  get outstandingCount(): number {
    return this.#batches.length - this.#completedCount;
  }

  rewrittenFrom(logIndex: number): void {
    assert(logIndex > 0, "position 0 is never rewritten");
    this.#next = Math.min(this.#next, logIndex);
    this.#stable = Math.min(this.#stable, logIndex - 1);
    for (let at = this.#completedCount; at < this.#batches.length; at += 1) {
      const batch = this.#batches[at];
      if (batch !== undefined) batch.validTo = Math.min(batch.validTo, logIndex - 1);
    }
    assert(this.#stable < this.#next, "only entries that were handed out are durable");
  }

  /**
   * Records that a snapshot has replaced the log. Durable positions up to the previous commit
   * position (`commitBefore`) stay durable, because committed entries never change.
   */
  replacedBySnapshot(snapshotLogIndex: number, commitBefore: number): void {
    assert(snapshotLogIndex > commitBefore, "a snapshot only replaces a shorter history");
    this.rewrittenFrom(commitBefore + 1);
    this.#next = snapshotLogIndex + 1;
    assert(this.#stable < this.#next, "only entries that were handed out are durable");
  }

  handedOut(batch: Batch, lastLogIndex: number): void {
    assert(batch.mark === this.#lastMark + 1, "marks increase by one");
    assert(
      this.outstandingCount < batchOutstandingCountMax,
      "the number of incomplete batches is limited",
    );
    assert(lastLogIndex >= this.#next - 1, "a batch never lowers the next position");
    this.#lastMark = batch.mark;
    this.#next = lastLogIndex + 1;
    this.#batches.push(batch);
  }

  complete(mark: number): Batch | undefined {
    assert(mark <= this.#lastMark, "only batches that were handed out can be durable");
    const batch = this.#batches[this.#completedCount];
    if (batch === undefined || batch.mark > mark) return undefined;
    this.#completedCount += 1;
    if (this.#completedCount === this.#batches.length) {
      this.#batches = [];
      this.#completedCount = 0;
    } else if (this.#completedCount >= 1024) {
      this.#batches.splice(0, this.#completedCount);
      this.#completedCount = 0;
    }
    this.#stable = Math.max(this.#stable, batch.validTo);
    assert(this.#stable < this.#next, "only entries that were handed out are durable");
    return batch;
  }
}

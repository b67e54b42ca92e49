/** The leader's replication state for each member: match index, next index and flow control. */
import { assert, assertDefined } from "../../common/base/assert.js";
import type { MemberId, ProgressView } from "./types.js";

/**
 * The window of unacknowledged appends, limited by number and bytes. A ring buffer holds the last
 * log position and the payload bytes of each append.
 */
export class Inflights {
  readonly #countMax: number;
  readonly #bytesMax: number;
  readonly #lastLogIndexes: number[] = [];
  readonly #sizes: number[] = [];
  #head = 0;
  #count = 0;
  #bytes = 0;

  constructor(countMax: number, bytesMax: number) {
    this.#countMax = countMax;
    this.#bytesMax = bytesMax;
  }

  get count(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * True if no further append may be sent. The last append can take the total above the byte limit,
   * so that a large entry can be sent.
   */
  get full(): boolean {
    return this.#count === this.#countMax || this.#bytes >= this.#bytesMax;
  }

  add(lastLogIndex: number, bytes: number): void {
    assert(!this.full, "no append is sent while the in-flight window is full");
    const at = (this.#head + this.#count) % this.#countMax;
    this.#lastLogIndexes[at] = lastLogIndex;
    this.#sizes[at] = bytes;
    this.#count += 1;
    this.#bytes += bytes;
  }

  freeUpTo(logIndex: number): void {
    while (this.#count > 0) {
      const last = assertDefined(this.#lastLogIndexes[this.#head], "the ring is filled");
      if (last > logIndex) break;
      this.#bytes -= assertDefined(this.#sizes[this.#head], "the ring is filled");
      this.#head = (this.#head + 1) % this.#countMax;
      this.#count -= 1;
    }
    assert(this.#bytes >= 0, "no more bytes are freed than were added");
    assert(this.#count > 0 || this.#bytes === 0, "an empty window holds no bytes");
  }

  reset(): void {
    this.#head = 0;
    this.#count = 0;
    this.#bytes = 0;
  }
}

export interface ProgressStart {
  readonly member: MemberId;
  readonly match: number;
  readonly next: number;
  readonly isLearner: boolean;
  readonly inflightCountMax: number;
  readonly inflightBytesMax: number;
}

/**
 * In the state `probe`, one append is sent at a time until the logs match. In `replicate`, appends
 * are sent without waiting. In `snapshot`, nothing is sent until the member has the snapshot.
 */
export class Progress {
  readonly member: MemberId;
  readonly inflights: Inflights;
  isLearner: boolean;
  /** True if the member has responded since the last check for a quorum. */
  recentActive = false;
  /** Time of the last offer of the pending snapshot, in ticks since the leader was elected. */
  snapshotOfferedAtTicks = 0;
  #match: number;
  #next: number;
  #state: ProgressView["state"] = "probe";
  #pendingSnapshotLogIndex = 0;
  /**
   * True after a probe was sent, or when `inflights` is full. Any heartbeat response resumes the
   * appends.
   */
  #appendsPaused = false;
  /**
   * Last commit position sent to the member. It can be higher than the last entry that the member
   * has.
   */
  #sentCommit = 0;

  constructor(start: ProgressStart) {
    this.member = start.member;
    this.#match = start.match;
    this.#next = start.next;
    this.isLearner = start.isLearner;
    this.inflights = new Inflights(start.inflightCountMax, start.inflightBytesMax);
  }

  /** Highest position that is durable on the member and equal to the leader's log. */
  get match(): number {
    return this.#match;
  }

  /** Log position of the next entry to send, always higher than {@link match}. */
  get next(): number {
    return this.#next;
  }

  get state(): ProgressView["state"] {
    return this.#state;
  }

  get pendingSnapshotLogIndex(): number {
    return this.#pendingSnapshotLogIndex;
  }

  get paused(): boolean {
    return this.#state === "snapshot" || this.#appendsPaused;
  }

  /**
   * If a snapshot was offered, probing starts after the position of that snapshot, because the
   * member may have installed it.
   */
  becomeProbe(): void {
    const prevLogIndex = Math.max(this.#match, this.#pendingSnapshotLogIndex);
    this.#reset("probe");
    this.#next = prevLogIndex + 1;
    this.#sentCommit = Math.min(this.#sentCommit, prevLogIndex);
    assert(this.#pendingSnapshotLogIndex === 0, "a probing member awaits no snapshot");
  }

  becomeReplicate(): void {
    this.#reset("replicate");
    this.#next = this.#match + 1;
    assert(this.inflights.count === 0, "no append is in flight");
  }

  becomeSnapshot(logIndex: number, atTicks: number): void {
    assert(atTicks >= this.snapshotOfferedAtTicks, "ticks never decrease");
    this.#reset("snapshot");
    this.#pendingSnapshotLogIndex = logIndex;
    this.#next = Math.max(logIndex, this.#match) + 1;
    this.#sentCommit = logIndex;
    this.snapshotOfferedAtTicks = atTicks;
  }

  /** Probing continues after `match`, as if no snapshot had been offered. */
  snapshotFailed(): void {
    assert(this.#state === "snapshot", "only an offered snapshot can fail");
    this.#pendingSnapshotLogIndex = 0;
    this.becomeProbe();
    assert(this.#next === this.#match + 1, "a failed snapshot does not advance the next position");
  }

  pauseAppends(): void {
    assert(this.#state !== "snapshot", "a pending snapshot already pauses appends");
    this.#appendsPaused = true;
  }

  resumeAppends(): void {
    this.#appendsPaused = false;
  }

  sentEntries(count: number, bytes: number): void {
    assert(this.#state !== "snapshot", "no append is sent while a snapshot is pending");
    assert(!this.#appendsPaused, "no append is sent while paused");
    if (this.#state === "probe") {
      this.#appendsPaused = count > 0;
      return;
    }
    if (count > 0) {
      this.#next += count;
      this.inflights.add(this.#next - 1, bytes);
    }
    this.#appendsPaused = this.inflights.full;
  }

  sentCommit(commit: number): void {
    this.#sentCommit = commit;
  }

  /**
   * True if sending `commit` could raise the member's commit position. For that, the last commit
   * position sent must be lower than both `commit` and the last entry sent.
   */
  canBumpCommit(commit: number): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.#next - 1;
  }

  /**
   * Raises `match` to the acknowledged `logIndex`, and returns false if it was already that high.
   */
  maybeUpdate(logIndex: number): boolean {
    if (logIndex <= this.#match) return false;
    this.#match = logIndex;
    this.#next = Math.max(this.#next, logIndex + 1);
    this.#appendsPaused = false;
    assert(this.#match > 0, "an acknowledged position is not zero");
    return true;
  }

  /**
   * Lowers `next` after the member has rejected the append that follows position `rejected`.
   * Returns false if the rejection is outdated.
   */
  maybeDecrementTo(rejected: number, hintLogIndex: number): boolean {
    assert(this.#state !== "snapshot", "no rejection is handled while a snapshot is pending");
    if (this.#state === "replicate") {
      if (rejected <= this.#match) return false;
      this.#next = this.#match + 1;
    } else {
      if (this.#next - 1 !== rejected) return false;
      this.#next = Math.max(Math.min(rejected, hintLogIndex + 1), this.#match + 1);
      this.#appendsPaused = false;
    }
    this.#sentCommit = Math.min(this.#sentCommit, this.#next - 1);
    assert(this.#match < this.#next, "probing stays above the match position");
    return true;
  }

  view(): ProgressView {
    return {
      member: this.member,
      match: this.#match,
      next: this.#next,
      state: this.#state,
      paused: this.paused,
      pendingSnapshotLogIndex: this.#pendingSnapshotLogIndex,
      recentActive: this.recentActive,
      inflightCount: this.inflights.count,
      inflightBytes: this.inflights.bytes,
      isLearner: this.isLearner,
    };
  }

  #reset(state: ProgressView["state"]): void {
    this.#appendsPaused = false;
    this.#pendingSnapshotLogIndex = 0;
    this.#state = state;
    this.inflights.reset();
  }
}

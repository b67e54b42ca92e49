/**
 * Reads the log on the Kubernetes API, applies it on this member, and detects damage. The log is a
 * ring of objects (slots), and each position holds one batch of entries (log-ring.ts). Masters in
 * Kubernetes mode use this file, and so do Raft members while a cluster moves between Raft and
 * Kubernetes.
 */
import { assert } from "../../../common/base/assert.js";
import { Backoff } from "../../../common/base/backoff.js";
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import { exitCode, FatalError, MasterError } from "../../../common/base/errors.js";
import { retryAfterMsOf } from "../client/retry-after.js";
import {
  type AppliedEntry,
  type Machine,
  type MachineState,
  takeoverLeader,
} from "../../cluster/machine/machine.js";
import { FollowerTrouble } from "./follower-trouble.js";
import { KnownSlots } from "./known-slots.js";
import type { LeaseRecords } from "./lease-records.js";
import { damage, type Damage, unusableAtStartText } from "./log-damage.js";
import { damageOfUnwritten, mayBeFree, startsLog } from "./log-evidence.js";
import {
  decodeBatch,
  type LogRing,
  type NextObject,
  rejectedError,
  type Slot,
  type StoredSlot,
  type WriteResult,
} from "./log-ring.js";
import {
  idleReadMs,
  leaseWitnessMs,
  slowRetryMs,
  positionsFetchedMax,
  retryMs,
  rewriteSnapshotWaitMs,
} from "../limits.js";
import { LogWatch } from "./log-watch.js";
import { isObsolete, type RaftMarks } from "./raft-mark.js";
import type { Restored, Snapshots } from "./snapshots.js";

/** {@link LogFollower} calls these methods synchronously. */
export interface FollowerSink {
  onEntry(applied: AppliedEntry, data: Uint8Array): void;
  /** All entries of a position were applied. `textLength` is the length of its encoded batch. */
  onPosition(textLength: number): void;
  onRestored(restored: Restored): void;
  /** An object without a position of this log was deleted. */
  onReservationDeleted(): void;
  onDamage(damage: Damage): void;
}

export interface FollowerDeps {
  readonly machine: Machine;
  readonly ring: LogRing;
  readonly snapshots: Pick<Snapshots, "load" | "newest">;
  readonly leaseRecords: () => Promise<LeaseRecords>;
  /** Monotonic time before which those records may be incomplete (outage-watch.ts). */
  readonly witnessedAtMs?: () => number;
  /** Time to wait for a missing snapshot. Defaults to `rewriteSnapshotWaitMs`. */
  readonly snapshotWaitMs?: number;
  readonly clock: Clock;
  /** Called with the error from a bug, or from data that this release cannot use. */
  readonly onFatal: (error: unknown) => void;
}

export interface NextPlace {
  readonly position: number;
  /**
   * `resourceVersion` of the object to overwrite, or undefined if that object does not exist yet.
   */
  readonly over: string | undefined;
  /** Checksum of the last applied position, if known. */
  readonly previous: number | undefined;
}

/**
 * A watch reports new positions. To be sure that none is missing, the follower also requests the
 * object for the next position, and the API server responds to that request from etcd, not from a
 * cache. If the log differs from what this member has applied, because objects were deleted or etcd
 * was restored from a backup, the follower stops and keeps its state.
 */
export class LogFollower {
  readonly #deps: FollowerDeps;
  readonly #sink: FollowerSink;
  readonly #watch: LogWatch;
  readonly #known: KnownSlots;
  #position = 0;
  /** The object for the next position, if the last applied position names it. */
  #next: NextObject | undefined;
  /** Last content of each object whose deletion the watch has reported, by its number. */
  readonly #deleted = new Map<number, Pick<StoredSlot, "position" | "uid">>();
  /** Position that an intact log reaches, according to the Lease and the newest snapshot. */
  #recordedPosition = 0;
  #raftMarks: RaftMarks | undefined;
  #hasSearchedBeyondEnd = false;
  /** Position of the first object after the end at which this master started, or 0. */
  #foundPosition = 0;
  #base = 0;
  /**
   * True if the object of the last applied position was checked for damage since the last failed
   * request, end of a watch, or restored snapshot.
   */
  #isEndChecked = false;
  /** Monotonic time at which the last such check began. */
  #checkedAtMs = Number.NEGATIVE_INFINITY;
  #damage: Damage | undefined;
  readonly #trouble: FollowerTrouble;
  /** Position of the last snapshot that was unusable, or 0. */
  #unusablePosition = 0;
  #isStopped = false;
  #timer: TimerHandle | undefined;
  #lastProgressMs = 0;
  #lastPollMs = 0;
  readonly #readBackoff = new Backoff({ minMs: retryMs, maxMs: slowRetryMs });
  #syncing: Promise<void> | undefined;
  #nextSync: Promise<void> | undefined;

  constructor(deps: FollowerDeps, sink: FollowerSink) {
    this.#deps = deps;
    this.#sink = sink;
    this.#known = new KnownSlots(deps.ring, () => this.#position);
    this.#trouble = new FollowerTrouble(deps.clock);
    this.#watch = new LogWatch(deps.ring, deps.clock, {
      onSlot: (slot) => {
        this.#onSlot(slot);
      },
      onDeleted: (slot) => {
        this.#onDeleted(slot);
      },
      onOpened: () => {
        this.#syncSoon();
      },
      onEnded: () => {
        this.#isEndChecked = false;
      },
      onFailure: this.#onFailure,
    });
  }

  get position(): number {
    return this.#position;
  }

  /**
   * Position after which the log starts: 0, unless the log was rewritten after damage
   * (log-rewrite.ts) or copied from Raft.
   */
  get base(): number {
    return this.#base;
  }

  /** Checksum of the last applied position, or undefined if a snapshot did not record it. */
  get checksum(): number | undefined {
    return this.checksumAt(this.#position);
  }

  /** Checksum of the batch that this member applied at `position`, or undefined if unknown. */
  checksumAt(position: number): number | undefined {
    return this.#known.checksumAt(position);
  }

  /** UID of the object that must hold the next position, if the last applied position names it. */
  get nextUid(): string | undefined {
    return this.#next?.uid;
  }

  /** Position that the log had reached at the last check, even if its record is deleted now. */
  get recordedPosition(): number {
    return this.#recordedPosition;
  }

  /** True if the object for the next position was deleted before it was written. */
  get isAtKnownEnd(): boolean {
    const last = this.#deleted.get(this.#deps.ring.placeOf(this.#position + 1));
    if (last === undefined || last.position > this.#position) return false;
    return (this.#next?.uid ?? last.uid) === last.uid;
  }

  get damage(): Damage | undefined {
    return this.#damage;
  }

  get trouble(): Pick<FollowerTrouble, "text" | "lastingText" | "isMissingSnapshot"> {
    return this.#trouble;
  }

  /** `resourceVersion` of the object that holds an applied position, or undefined if unknown. */
  versionOf(position: number): string | undefined {
    return this.#known.versionOf(position);
  }

  /** Target of the next write, or undefined if the log must be read first. */
  nextPlace(): NextPlace | undefined {
    if (!this.#isEndChecked || !this.#isNextKnown()) return undefined;
    if (!this.isWitnessed || this.#isObsolete(this.#raftMarks)) return undefined;
    if (!this.#hasSearchedBeyondEnd || this.#damage !== undefined) return undefined;
    if (this.#position < this.#recordedPosition || this.#isNextWritten()) return undefined;
    return { position: this.#position + 1, over: this.#nextVersion(), previous: this.checksum };
  }

  #isObsolete(marks: RaftMarks | undefined): boolean {
    const { cluster, leader } = this.#deps.machine.state;
    return isObsolete(cluster, leader, marks);
  }

  /** False after an outage, until the log was checked against the positions of other masters. */
  get isWitnessed(): boolean {
    return this.#checkedAtMs >= (this.#deps.witnessedAtMs?.() ?? Number.NEGATIVE_INFINITY);
  }

  #nextVersion(): string | undefined {
    return this.#next?.resourceVersion ?? this.#known.versionBefore(this.#position + 1);
  }

  /** A rewrite or a move writes the first position of its log before the snapshot. */
  #isNextWritten(): boolean {
    return this.#base > 0 && this.#position === this.#base;
  }

  /**
   * True if the object for the next position has a known `resourceVersion`, or if the log has not
   * used that object yet.
   */
  #isNextKnown(): boolean {
    const { ring } = this.#deps;
    return this.#position + 1 - ring.size <= this.#base || this.#nextVersion() !== undefined;
  }

  start(): void {
    this.#watch.start();
    this.#syncRegularly();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#watch.stop();
  }

  /**
   * Resolves once everything is applied that was in the log at the time of the call, or when the
   * log is no longer followed. Calls that arrive while the log is being read wait together for one
   * more read.
   */
  sync(): Promise<void> {
    if (this.#syncing === undefined) {
      this.#syncing = this.#catchUp().finally(() => {
        this.#syncing = undefined;
      });
      return this.#syncing;
    }
    this.#nextSync ??= this.#syncing.then(() => {
      this.#nextSync = undefined;
      return this.sync();
    });
    return this.#nextSync;
  }

  onWritten(slot: Slot, entries: readonly Uint8Array[]): void {
    // The watch may have reported this member's own write before the response arrived.
    const isNew = slot.position > this.#position && this.#damage === undefined;
    if (isNew && !this.#known.differsFromRecord(slot)) this.#apply(slot, entries);
  }

  /** Checks the log again before the next write, if the Lease shows that it must continue. */
  onLeaseRead({ position, batch, raftMarks }: LeaseRecords): void {
    this.#onFork(this.#known.noteRecorded(batch));
    const isBehind = position > this.#position || this.#isObsolete(raftMarks);
    if (!isBehind || this.#damage !== undefined) return;
    this.#isEndChecked = false;
    this.#syncSoon();
  }

  /**
   * Applies the positions that provably continue the applied ones, although the log is damaged.
   *
   * @throws MasterError `no_leader`.
   */
  async readDespiteDamage(): Promise<void> {
    while (this.#damage !== undefined) {
      const slot = await this.#deps.ring.get(this.#position + 1);
      if (slot === undefined || !this.#applyIfProven(slot)) return;
    }
  }

  #applyIfProven(slot: Slot): boolean {
    if (slot.position !== this.#position + 1 || slot.previous === undefined) return false;
    const isProven = slot.previous === this.checksum && !this.#known.differsFromRecord(slot);
    const entries = isProven ? decodeBatch(slot.data) : undefined;
    if (entries !== undefined) this.#apply(slot, entries);
    return entries !== undefined;
  }

  onUnknownResult(): void {
    this.#isEndChecked = false;
  }

  onRejected(
    position: number,
    { kind, why }: Extract<WriteResult, { readonly why: string }>,
  ): void {
    this.#trouble.onFailure(rejectedError({ why }).message);
    // The next read finds out whether a reserved object was deleted.
    if (this.#next !== undefined) return;
    // A missing object counts as damage, except in the write of the log's first position: until
    // then, there is no log that could have been deleted.
    const before = Math.max(position - this.#deps.ring.size, 1);
    if (kind === "gone" && position > this.#base + 1) this.#fail(damage.deleted(before));
  }

  restore(restored: Restored): void {
    const { machine, clock } = this.#deps;
    assert(restored.position > this.#position, "a snapshot is ahead of the applied position");
    machine.restart(restored.state);
    this.#position = restored.position;
    this.#base = restored.base;
    this.#next = undefined;
    this.#deleted.clear();
    this.#known.restart(restored.position, restored.checksum);
    this.#isEndChecked = false;
    this.#damage = undefined;
    this.#trouble.onSnapshotRestored();
    this.#lastProgressMs = clock.monotonicMs();
    this.#sink.onRestored(restored);
  }

  #onDeleted({ position, place, uid }: StoredSlot): void {
    this.#deleted.set(place, { position, uid });
    if (position > this.#base) this.#fail(damage.deleted(position));
    else this.#sink.onReservationDeleted();
  }

  #onSlot(slot: Slot): void {
    try {
      // The object may be deleted before a rewrite can read it.
      if (this.#damage !== undefined && this.#known.differs(slot)) this.#onFork(slot.position);
      else if (this.#damage !== undefined) this.#applyIfProven(slot);
      else if (this.#applyIfNext(slot) === "ahead") this.#syncSoon();
    } catch (thrown) {
      this.#deps.onFatal(thrown);
    }
  }

  /** Replaces other damage, because only a fork makes this master record a higher position. */
  #onFork(position: number | undefined): void {
    if (position === undefined || this.#isStopped || this.#damage?.isFork === true) return;
    this.#damage = undefined;
    this.#fail(damage.differs(position));
  }

  /** Masters of release 0.5 ignore the checksum in the Lease, so only a fork stops them. */
  async #checkRefilled(): Promise<void> {
    if (this.#damage === undefined || this.#damage.isFork || this.#position === this.#base) return;
    const slot = await this.#deps.ring.get(this.#position);
    if (slot !== undefined && this.#known.differs(slot)) this.#onFork(slot.position);
  }

  /**
   * Reads the log from time to time: a watch can fail silently, and a log can be rewritten. Without
   * a watch, these reads are the only source of other members' entries.
   */
  #syncRegularly(): void {
    const { clock } = this.#deps;
    this.#timer = clock.after(slowRetryMs, () => {
      const isPolling = !this.#watch.isOpen && this.#damage === undefined;
      const nowMs = clock.monotonicMs();
      const idleMs = nowMs - Math.max(this.#lastProgressMs, this.#lastPollMs);
      if (idleMs >= (isPolling ? slowRetryMs : idleReadMs)) {
        this.#lastPollMs = nowMs;
        if (this.#damage === undefined) this.#syncSoon();
        else this.findSnapshot().catch(this.#onFailure);
      }
      this.#checkRefilled().catch(this.#onFailure);
      this.#syncRegularly();
    });
  }

  #syncSoon(): void {
    this.sync().catch(this.#deps.onFatal);
  }

  /**
   * Loads the newest snapshot if it is ahead of this member. After damage to the log, as opposed to
   * a missing or unusable snapshot, only the snapshot of a rewritten log is accepted. An unusable
   * snapshot is not read again.
   *
   * @throws MasterError `no_leader`, `corrupt`.
   */
  async findSnapshot(): Promise<void> {
    const { snapshots } = this.#deps;
    const newest = await snapshots.newest();
    const acceptsAny = this.#damage === undefined || this.#damage.isOfSnapshot === true;
    const reach = acceptsAny ? newest?.position : newest?.base;
    if (newest === undefined || (reach ?? 0) <= this.#position) return;
    if (newest.position <= this.#unusablePosition) return;
    // This search is repeated while the log is damaged, so it must not load the snapshot in vain.
    if (this.#damage !== undefined && !(await this.#checkStart(newest))) return;
    const found = await snapshots.load(this.#position).catch((thrown: unknown) => {
      if (MasterError.from(thrown).code === "corrupt") this.#unusablePosition = newest.position;
      throw thrown;
    });
    if (found !== undefined) await this.#restoreIfAhead(found);
  }

  async #restoreIfAhead(found: Restored): Promise<void> {
    const isUsable = await this.#checkStart(found);
    if (isUsable && found.position > this.#position) this.restore(found);
  }

  /** Keeps the state if the snapshot would start a log whose first position does not exist. */
  async #checkStart(snapshot: Omit<Restored, "state">): Promise<boolean> {
    const { position, base } = snapshot;
    if (position !== base || this.#position === 0) return true;
    if (startsLog(await this.#deps.ring.get(base + 1), snapshot)) return true;
    if (position > this.#position) this.#fail(damage.noClaim(base));
    return false;
  }

  /**
   * Reads and applies the log up to the first unwritten (free) position. After checking the last
   * applied object for damage if necessary, it tests only the next position, and then reads growing
   * numbers of positions in parallel.
   */
  async #catchUp(): Promise<void> {
    const countMax = Math.min(positionsFetchedMax, this.#deps.ring.size);
    let readCount = 0;
    while (!this.#isStopped && this.#damage === undefined) {
      try {
        if (!this.#isEndChecked) await this.#checkEnd();
        else if (readCount > 0 ? await this.#readAndApply(readCount) : await this.#isNextFree()) {
          this.#readBackoff.reset();
          if (this.#position < this.#recordedPosition) await this.#bridgeGap();
          else if (!this.#hasSearchedBeyondEnd) await this.#searchBeyondEnd();
          else if (this.#isObsolete(this.#raftMarks)) this.#fail(damage.obsolete());
          else if (this.isWitnessed) return;
          else await this.#awaitWitnesses();
          readCount = 0;
        } else readCount = this.#isNextKnown() ? Math.min(countMax, readCount * 2 + 1) : countMax;
      } catch (thrown) {
        this.#onFailure(thrown);
        await this.#pauseBeforeRetry(this.#readBackoff.nextMs(retryAfterMsOf(thrown)));
      }
    }
  }

  /**
   * Checks the object of the last applied position, and reads how far the log must reach. A free
   * position alone proves nothing, because its object may have been deleted.
   */
  async #checkEnd(): Promise<void> {
    const { ring, snapshots, leaseRecords } = this.#deps;
    const position = this.#position;
    const startMs = this.#deps.clock.monotonicMs();
    const isInLog = position > this.#base;
    const slot = isInLog ? await ring.get(position) : undefined;
    const { position: inLease, batch, raftMarks } = await leaseRecords();
    const snapshot = await snapshots.newest();
    // A move or a rewrite has started another log. Late writes to this one must not be applied.
    if (snapshot !== undefined && snapshot.base > position) await this.findSnapshot();
    if (this.#base > position) return;
    if (isInLog) this.#checkApplied(position, slot);
    this.#onFork(this.#known.noteRecorded(batch));
    this.#recordedPosition = Math.max(inLease, snapshot?.position ?? 0, this.#foundPosition);
    this.#raftMarks = raftMarks;
    this.#isEndChecked = true;
    this.#checkedAtMs = startMs;
  }

  /** Checks the end at least once before the wait, because this master may be the witness. */
  async #awaitWitnesses(): Promise<void> {
    const { clock, witnessedAtMs } = this.#deps;
    const endMs = witnessedAtMs?.() ?? 0;
    const isChecked = this.#checkedAtMs >= endMs - leaseWitnessMs;
    if (isChecked) await pause(clock, Math.max(0, endMs - clock.monotonicMs()));
    this.#isEndChecked = false;
  }

  #checkApplied(position: number, slot: Slot | undefined): void {
    if (slot === undefined) this.#fail(damage.deleted(position));
    else if (slot.position < position) this.#fail(damage.wentBack(position, slot.position));
    else if (slot.position === position) {
      this.#noteApplied(slot);
      if (position === this.#position) this.#next ??= slot.next;
    }
  }

  /** Records the `resourceVersion` of an applied position, and checks its content. */
  #noteApplied(slot: Slot): void {
    const { position, resourceVersion } = slot;
    const { ring } = this.#deps;
    if (position <= Math.max(0, this.#position - ring.size)) return;
    if (this.#known.differs(slot)) this.#fail(damage.differs(position));
    this.#known.noteVersion(position, resourceVersion);
  }

  /** A missing object at the end may have been deleted before this master started. */
  async #searchBeyondEnd(): Promise<void> {
    const { ring } = this.#deps;
    const next = this.#position + 1;
    const later = this.#nextVersion() === undefined ? await ring.firstAfter(next) : undefined;
    this.#foundPosition = later?.position ?? 0;
    this.#recordedPosition = Math.max(this.#recordedPosition, this.#foundPosition);
    this.#hasSearchedBeyondEnd = true;
  }

  /** Loads a snapshot or reports damage, because the object of the next position is lost. */
  async #bridgeGap(): Promise<void> {
    const position = this.#position;
    await this.findSnapshot();
    if (this.#position !== position) return;
    const recorded = this.#recordedPosition;
    this.#fail(recorded > position ? damage.lost(position, recorded) : damage.noNext(position));
  }

  /** Returns true if nothing was written after the last applied position. */
  async #isNextFree(): Promise<boolean> {
    const { ring } = this.#deps;
    if (this.#isNextWritten()) return false;
    const position = this.#position + 1;
    const known = this.#nextVersion();
    const version = await ring.versionOf(position);
    this.#trouble.onResponse();
    if (version === undefined) this.#checkUnwritten(position, undefined);
    return version === known;
  }

  /**
   * Returns true if one of the next `count` positions was not written yet, which means that this
   * member has caught up.
   */
  async #readAndApply(count: number): Promise<boolean> {
    const { ring } = this.#deps;
    const first = this.#position + 1;
    const last = { next: this.#next, isNextWritten: this.#isNextWritten() };
    const positions = Array.from({ length: count }, (_, at) => first + at);
    const slots = await Promise.all(positions.map((position) => ring.get(position)));
    this.#trouble.onResponse();
    let isFree = false;
    for (const [at, slot] of slots.entries()) {
      const position = first + at;
      if (slot === undefined || slot.position < position) {
        if (!isFree && !mayBeFree(slot, slots[at - 1] ?? last)) {
          // Otherwise the reads ran in parallel, and this one may have preceded the reservation.
          if (at === 0 && this.#position + 1 === first) await this.#bridgeGap();
          return false;
        }
        this.#checkUnwritten(position, slot);
        isFree = true;
      } else if (!isFree && this.#damage === undefined && this.#applyIfNext(slot) === "ahead") {
        await this.#restoreNewest(position, slot);
        return false;
      }
    }
    return isFree;
  }

  #checkUnwritten(position: number, slot: StoredSlot | undefined): void {
    const log = { base: this.#base, position: this.#position, ringSize: this.#deps.ring.size };
    const found = damageOfUnwritten(position, slot, log);
    if (found !== undefined) this.#fail(found);
    else if (slot !== undefined && position > this.#position) {
      const { uid, resourceVersion } = slot;
      this.#known.noteVersion(position, resourceVersion);
      if (uid === this.#next?.uid) this.#next = { uid, resourceVersion };
    }
  }

  /**
   * Loads the newest snapshot, because the next position was overwritten or emptied in the ring.
   */
  async #restoreNewest(position: number, { data }: Slot): Promise<void> {
    const found = await this.#deps.snapshots.load(this.#position);
    // A slow watch may have applied more positions in the meantime.
    if (this.#position >= (found?.position ?? position)) return;
    if (found === undefined) await this.#awaitSnapshot(position, data);
    else await this.#restoreIfAhead(found);
  }

  /**
   * Pauses before the next search for a missing snapshot: a rewrite saves its snapshot after its
   * first position. Reports damage if the snapshot is still missing after `rewriteSnapshotWaitMs`.
   */
  async #awaitSnapshot(position: number, data: string): Promise<void> {
    const [first] = decodeBatch(data) ?? [];
    const copier = first && takeoverLeader(first);
    if (copier !== undefined) {
      // A Raft leader has begun to copy its cluster to this log. Stop waiting, because its snapshot
      // never follows if that move was cancelled.
      this.#fail(damage.takenOver(copier));
      return;
    }
    const missingMs = this.#trouble.onSnapshotMissing();
    const { snapshotWaitMs = rewriteSnapshotWaitMs } = this.#deps;
    if (missingMs >= snapshotWaitMs) this.#fail(damage.noSnapshot(position));
    else {
      this.#trouble.onFailure(
        `the log continues after position ${String(position)} with a snapshot that does not exist yet`,
      );
      await pause(this.#deps.clock, slowRetryMs);
    }
  }

  /**
   * Returns "old" for a position that is already applied, and "ahead" for a slot that cannot be
   * applied because it holds a later position or was emptied.
   */
  #applyIfNext(slot: Slot): "applied" | "old" | "ahead" {
    if (slot.position <= this.#position) {
      this.#noteApplied(slot);
      return "old";
    }
    if (slot.position > this.#position + 1 || slot.data === "") return "ahead";
    const entries = decodeBatch(slot.data);
    const { checksum = slot.previous } = this;
    if (entries === undefined) this.#fail(damage.unreadable(slot.position));
    else if ((slot.previous ?? checksum) !== checksum) this.#fail(damage.differs(this.#position));
    else if (!this.#known.differsFromRecord(slot)) this.#apply(slot, entries);
    else this.#fail(damage.lost(this.#position, slot.position));
    return "applied";
  }

  #apply(slot: Slot, entries: readonly Uint8Array[]): void {
    const { machine, clock } = this.#deps;
    assert(slot.position === this.#position + 1, "positions are applied in order");
    this.#position = slot.position;
    this.#next = slot.next;
    this.#known.noteApplied(slot);
    this.#lastProgressMs = clock.monotonicMs();
    this.#readBackoff.reset();
    for (const data of entries) {
      const { logIndex, term }: MachineState = machine.state;
      const entry = { logIndex: logIndex + 1, term, kind: "normal", data } as const;
      this.#sink.onEntry(machine.applyEntry(entry), data);
    }
    this.#sink.onPosition(slot.data.length);
  }

  #fail(found: Damage): void {
    if (this.#damage !== undefined || this.#isStopped) return;
    this.#damage = found;
    this.#sink.onDamage(found);
  }

  /** A failed request (`no_leader`) is only recorded, because the follower repeats it. */
  readonly #onFailure = (thrown: unknown): void => {
    this.#isEndChecked = false;
    const { code, message } = MasterError.from(thrown);
    if (code === "no_leader") this.#trouble.onFailure(message);
    else if (code !== "corrupt") this.#deps.onFatal(thrown);
    else if (this.#position > 0) this.#fail(damage.unusable(message));
    else this.#deps.onFatal(new FatalError(exitCode.dataRefused, unusableAtStartText(message)));
  };

  /**
   * Pauses for `delayMs`, but returns early if another position is applied, because the next read
   * is then for a different object.
   */
  async #pauseBeforeRetry(delayMs: number): Promise<void> {
    const { clock } = this.#deps;
    const position = this.#position;
    const endMs = clock.monotonicMs() + delayMs;
    for (let leftMs = delayMs; leftMs > 0; leftMs = endMs - clock.monotonicMs()) {
      await pause(this.#deps.clock, Math.min(leftMs, retryMs));
      if (this.#isStopped || this.#position !== position) return;
    }
  }
}

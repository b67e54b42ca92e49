/**
 * Writes the proposals of this member to the log on the Kubernetes API. Any member can write: its
 * waiting proposals become one batch at the next position of the log (log-ring.ts). If another
 * member takes that position first, this member applies the other's entries and tries the next
 * position, so that each entry is written for exactly the state that it is applied to. A write
 * without a response is repeated as long as its position is free. The `resourceVersion` in the
 * request ensures that the write takes effect only once.
 *
 * The outcome of a proposal is unknown while a write with it may still take effect, that is, until
 * this member has applied its position or a later one. A call that times out or is stopped during
 * that time fails with `leader_lost`.
 */
import { Backoff } from "../../../common/base/backoff.js";
import { Deadline, isExpired, unknownOutcome } from "../../cluster/machine/deadline.js";
import { featureGateProblem } from "../../state/commands.js";
import { isEnabled } from "../../state/versions.js";
import type { WriteStats } from "../../cluster/member.js";
import { pause } from "../../../common/host/pause.js";
import { assert } from "../../../common/base/assert.js";
import type { Clock } from "../../../common/base/clock.js";
import { MasterError, rejectionError } from "../../../common/base/errors.js";
import type { Random } from "../../../common/base/random.js";
import { retryAfterMsOf } from "../client/retry-after.js";
import type { EnvelopeKind } from "../../cluster/machine/log-entry.js";
import {
  type AppliedEntry,
  encodeLeader,
  type Machine,
  mayWrite,
  movedError,
  moveFinishedTo,
} from "../../cluster/machine/machine.js";
import type { CallOptions, Proposed } from "../../cluster/control-plane.js";
import { encodeBatch, type LogRing, rejectedError, type WriteResult } from "./log-ring.js";
import {
  batchBytesMax,
  batchEntriesMax,
  busyBatchesCount,
  busyMs,
  deferMs,
  lossesMax,
  slowRetryMs,
  retryMs,
  waitingProposalsMax,
  yieldMs,
  yieldWindowMs,
} from "../limits.js";
import type { Damage } from "./log-damage.js";
import type { LogFollower, NextPlace } from "./log-follower.js";
import { LogReservations, type ReservingLog } from "./log-reservations.js";
import type { WriteLimits } from "./write-limits.js";

/** "unknown" means that no response shows whether the write took effect. */
type Failure =
  | Exclude<WriteResult, { readonly kind: "written" }>
  | { readonly kind: "unknown"; readonly retryAfterMs: number };

/**
 * An entry to write: a command, or the first entry of a new leader (kind "epoch"). If `epoch` is
 * set, the entry is written only while this member leads in that epoch (the equivalent of a Raft
 * term).
 */
export interface LogProposal {
  readonly kind: EnvelopeKind;
  readonly payload: Uint8Array;
  readonly epoch: number | undefined;
}

interface Waiting extends LogProposal {
  readonly sequence: number;
  readonly origin: string;
  /** Last position for which a write with this proposal was sent, or 0. */
  offeredAt: number;
  /** Number of writes with this proposal whose position another write took first. */
  lossesCount: number;
  readonly settle: (outcome: Proposed | MasterError) => void;
}

interface FailedWrite {
  readonly position: number;
  /** Monotonic time at which the write may be tried again. */
  readonly untilMs: number;
  /** Reason why the write, or the reservation for it, was rejected. */
  readonly why: string | undefined;
}

export interface WriterIdentity {
  readonly memberId: number;
  readonly nodeId: string;
  readonly grpcAddress: string;
}

export interface WriterDeps {
  readonly self: WriterIdentity;
  readonly machine: Machine;
  readonly follower: LogFollower;
  readonly ring: LogRing;
  readonly clock: Clock;
  readonly random: Random;
  readonly newUuid: () => string;
  readonly nowMs: () => number;
  readonly limits: WriteLimits;
  readonly others: OtherWriters;
  readonly isOwnEpoch: (epoch: number) => boolean;
  readonly namesNext: (position: number, cluster?: ReservingLog["cluster"]) => boolean;
  /** True while this member holds the Kubernetes Lease, which allows it to start an epoch. */
  readonly mayClaim: () => boolean;
  /**
   * Returns a promise to wait for if the position would overwrite entries that no snapshot covers.
   */
  readonly awaitSpace: (position: number) => Promise<void> | undefined;
  /** Payload of a command, with the details that the leader adds. */
  readonly payloadOf: (proposal: LogProposal) => Uint8Array;
  readonly onFatal: (error: unknown) => void;
}

const nothingChanged = { ok: true, indexUuid: "", items: [] } as const;

export class LogWriter {
  readonly #deps: WriterDeps;
  readonly #reservations: LogReservations;
  /** By sequence number, so the oldest is first. */
  readonly #waiting = new Map<number, Waiting>();
  /** Calls whose entry is applied, and that wait for the end of an outage. */
  readonly #unwitnessed = new Set<Deadline>();
  #sequence = 0;
  /** Last applied position. The outcome of all writes up to it is known. */
  #decided = 0;
  #isOpen = false;
  #isWriting = false;
  #isStopped = false;
  readonly #backoff = new Backoff({ minMs: retryMs, maxMs: slowRetryMs });
  #failed: FailedWrite = { position: 0, untilMs: 0, why: undefined };
  readonly #stats = {
    writtenCount: 0,
    takenCount: 0,
    refusedCount: 0,
    unknownCount: 0,
    writtenBytes: 0,
  };

  constructor(deps: WriterDeps) {
    this.#deps = deps;
    this.#reservations = new LogReservations(deps.ring);
  }

  get stats(): WriteStats {
    return { ...this.#stats };
  }

  open(): void {
    this.#isOpen = true;
    this.wake();
  }

  async propose(
    proposal: LogProposal,
    options: CallOptions & { readonly origin: string },
  ): Promise<Proposed> {
    this.#rejectIfImpossible(proposal);
    const deadline = new Deadline(options, this.#deps.clock);
    this.#sequence += 1;
    const sequence = this.#sequence;
    try {
      const outcome = await deadline.wait<Proposed | MasterError>((settle) => {
        const { origin } = options;
        this.#waiting.set(sequence, {
          ...proposal,
          sequence,
          origin,
          offeredAt: 0,
          lossesCount: 0,
          settle,
        });
        this.wake();
        return () => undefined;
      });
      if (isExpired(outcome)) throw this.#timeoutError(this.#waiting.get(sequence));
      if (outcome instanceof MasterError) throw outcome;
      if (!this.#deps.follower.isWitnessed) await this.#awaitWitnesses(deadline);
      return outcome;
    } finally {
      this.#waiting.delete(sequence);
      deadline.close();
    }
  }

  /** After an outage, a late request may have taken a position that a restore of etcd has lost. */
  async #awaitWitnesses(deadline: Deadline): Promise<void> {
    const { follower, onFatal } = this.#deps;
    this.#unwitnessed.add(deadline);
    const isRead = await deadline.wait<true>((resolve) => {
      follower.sync().then(() => {
        resolve(true);
      }, onFatal);
      return () => undefined;
    });
    this.#unwitnessed.delete(deadline);
    if (isExpired(isRead) || this.#isStopped || follower.damage !== undefined)
      throw unknownOutcome();
  }

  wake(): void {
    if (this.#isWriting || !this.#isOpen || this.#waiting.size === 0) return;
    this.#isWriting = true;
    this.#writeAll().catch(this.#deps.onFatal);
  }

  onEntry({ tag, result }: AppliedEntry): void {
    const { self, machine } = this.#deps;
    const waiting = tag?.member === self.memberId ? this.#waiting.get(tag.sequence) : undefined;
    if (waiting === undefined) return;
    this.#waiting.delete(waiting.sequence);
    waiting.settle({ version: machine.state.cluster.version, result: result ?? nothingChanged });
  }

  onPosition(position: number): void {
    this.#decided = position;
    this.#reservations.forgetUpTo(position + 1);
  }

  onReservationDeleted(): void {
    this.#reservations.forgetAll();
  }

  /** Proposals that the restored snapshot may include end with an unknown outcome. */
  onRestored(position: number): void {
    const text = "a state snapshot was installed; the outcome is unknown";
    const mayBeIncluded = (one: Waiting): boolean => one.offeredAt > this.#decided;
    this.#settle(mayBeIncluded, new MasterError("leader_lost", text));
    // The snapshot of a rewritten log may lack their entries.
    for (const deadline of this.#unwitnessed) deadline.expire();
    this.#decided = position;
    this.wake();
  }

  onDamage(damage: Damage): void {
    this.#endAll(new MasterError("no_leader", damage.text));
  }

  stop(): void {
    this.#isStopped = true;
    for (const deadline of this.#unwitnessed) deadline.expire();
    this.#endAll(stoppingError());
  }

  #rejectIfImpossible({ kind, epoch }: LogProposal): void {
    const { follower, limits, others } = this.#deps;
    if (follower.damage !== undefined) throw new MasterError("no_leader", follower.damage.text);
    if (kind === "epoch") return;
    if (this.#waiting.size >= waitingProposalsMax) {
      throw new MasterError("overloaded", "too many proposals are waiting; try again later");
    }
    const refusal = limits.refusal;
    if (refusal !== undefined) throw new MasterError("overloaded", refusal);
    if (epoch === undefined && others.mustLeaveToLeader) throw leftToLeader();
  }

  async #writeAll(): Promise<void> {
    // Waits for one microtask, so that proposals from the same synchronous code share a batch.
    await Promise.resolve();
    for (;;) {
      const hasWork = this.#waiting.size > 0 && !this.#isStopped;
      const obstacle = hasWork ? this.#obstacle() : undefined;
      if (obstacle !== undefined) {
        await obstacle;
        continue;
      }
      // There must be no `await` between `#nextBatch` and `#write`: a call that ends in between
      // would report that nothing was proposed, although its entry is then written.
      const place = hasWork ? this.#deps.follower.nextPlace() : undefined;
      const batch = place === undefined ? [] : this.#nextBatch();
      if (place === undefined || batch.length === 0) {
        this.#isWriting = false;
        return;
      }
      await this.#write(batch, place);
    }
  }

  /** Returns what the next write must wait for, or undefined if it can start now. */
  #obstacle(): Promise<unknown> | undefined {
    const { follower, limits, awaitSpace } = this.#deps;
    if (follower.damage !== undefined) return undefined;
    if (limits.waitMs > 0) return pause(this.#deps.clock, limits.waitMs);
    const place = follower.nextPlace();
    if (place === undefined) return follower.sync();
    // After a failed write, wait in steps of at most `retryMs`, because another member may take
    // this position in the meantime.
    const waitMs = this.#retryWaitMs(place.position);
    if (waitMs > 0) return pause(this.#deps.clock, Math.min(waitMs, retryMs));
    return awaitSpace(place.position) ?? this.#awaitReservation(place.position);
  }

  #awaitReservation(position: number): Promise<void> | undefined {
    const { follower, namesNext } = this.#deps;
    if (this.#reservations.has(position + 1)) return undefined;
    if (!namesNext(position, this.#clusterAfterWaiting())) return undefined;
    return this.#reservations.reserve(position + 1).catch(async (thrown: unknown) => {
      if (!(thrown instanceof MasterError)) throw thrown;
      this.#delayRetry(position, retryAfterMsOf(thrown), thrown.message);
      await follower.sync();
    });
  }

  /** The entry that enables reservations must already name its successor. */
  #clusterAfterWaiting(): ReservingLog["cluster"] {
    const { state, commands } = this.#deps.machine;
    if (isEnabled(state.cluster, "reservedObjects")) return state.cluster;
    for (const { kind, payload } of [...this.#waiting.values()].slice(0, batchEntriesMax)) {
      const command = kind === "command" ? commands.decode(payload) : undefined;
      if (command?.kind === "cluster.init" || command?.kind === "cluster.upgrade") {
        return { featureVersion: command.featureVersion ?? 1 };
      }
    }
    return state.cluster;
  }

  #delayRetry(position: number, retryAfterMs: number, why?: string): void {
    const untilMs = this.#deps.clock.monotonicMs() + this.#backoff.nextMs(retryAfterMs);
    this.#failed = { position, untilMs, why };
  }

  #retryWaitMs(position: number): number {
    const { position: failed, untilMs } = this.#failed;
    return position === failed ? untilMs - this.#deps.clock.monotonicMs() : 0;
  }

  #nextBatch(): readonly Waiting[] {
    const { machine, isOwnEpoch, mayClaim, payloadOf } = this.#deps;
    const batch: Waiting[] = [];
    let bytes = 0;
    for (const one of [...this.#waiting.values()]) {
      if (one.kind === "epoch" && !mayClaim()) {
        const text = "this master has lost the Lease";
        if (!this.#mayTakeEffect(one)) this.#end(one, new MasterError("no_leader", text));
        continue;
      }
      if (!mayWrite(machine.state, "kubernetes", one.kind)) {
        // Proposals wait while this log is not writable, for example before the first leader. They
        // fail if the cluster has finished a move to Raft.
        const backend = moveFinishedTo(machine.state, "kubernetes");
        if (backend !== undefined && !this.#mayTakeEffect(one)) this.#end(one, movedError(backend));
        continue;
      }
      if (one.epoch !== undefined && !isOwnEpoch(one.epoch)) {
        this.#end(one, notLeader(one.epoch));
        continue;
      }
      if (this.#needsUpgrade(one)) continue;
      bytes += payloadOf(one).length;
      if (batch.length > 0 && (bytes > batchBytesMax || batch.length === batchEntriesMax)) break;
      batch.push(one);
    }
    return batch;
  }

  /**
   * True if the cluster has an older feature version than the command needs. Its proposal then ends
   * with an error. While the cluster is being formed, the proposal waits for the feature version
   * instead.
   */
  #needsUpgrade(one: Waiting): boolean {
    if (one.kind !== "command") return false;
    const { state, commands } = this.#deps.machine;
    const command = commands.decode(one.payload);
    const problem = command && featureGateProblem(state.cluster, command);
    if (problem === undefined) return false;
    if (problem.code !== "no_leader") this.#end(one, rejectionError(problem));
    return true;
  }

  async #write(batch: readonly Waiting[], { position, over, previous }: NextPlace): Promise<void> {
    const { ring, follower, limits, others, namesNext, onFatal } = this.#deps;
    const entries = batch.map((one) => this.#encodeEntry(one));
    const data = encodeBatch(entries);
    assert(
      follower.position === position - 1,
      "a batch directly follows the last applied position",
    );
    const offeredBefore = batch.map((one) => one.offeredAt);
    for (const one of batch) one.offeredAt = position;
    limits.onBatch(data.length);
    this.#stats.writtenBytes += data.length;
    const next = this.#reservations.get(position + 1);
    const writing = ring.put(position, data, over, { previous, next });
    // The next write then has no request to wait for.
    if (namesNext(position + 1)) this.#reservations.reserveAhead(position + 2).catch(onFatal);
    const response = await writing.catch((thrown: unknown) => {
      if (!(thrown instanceof MasterError)) throw thrown;
      return { kind: "unknown", retryAfterMs: retryAfterMsOf(thrown) } as const;
    });
    if (response.kind === "written") {
      this.#stats.writtenCount += 1;
      this.#backoff.reset();
      const { resourceVersion } = response;
      follower.onWritten({ position, data, resourceVersion, next }, entries);
      // This member learns of its write before other members do and would also get the next
      // position, so it pauses briefly to give other active writers a chance.
      if (others.wroteWithin(yieldWindowMs)) await pause(this.#deps.clock, this.#yieldPauseMs());
      return;
    }
    // A rejected write did not take effect, but an earlier one without a response still may. After
    // a conflict ("taken"), the outcome is unknown until the position is read, because a proxy may
    // have sent this write twice, so that it conflicts with itself.
    if (response.kind === "refused" || response.kind === "gone") {
      for (const [at, one] of batch.entries()) one.offeredAt = offeredBefore[at] ?? 0;
    }
    await this.#onFailure(response, position);
    if (response.kind === "taken") this.#onPositionTaken(batch);
  }

  async #onFailure(response: Failure, position: number): Promise<void> {
    const { follower } = this.#deps;
    if (response.kind === "taken") this.#stats.takenCount += 1;
    else {
      const why = response.kind === "unknown" ? undefined : rejectedError(response).message;
      this.#delayRetry(position, response.kind === "gone" ? 0 : response.retryAfterMs, why);
      if (response.kind === "unknown") {
        this.#stats.unknownCount += 1;
        follower.onUnknownResult();
      } else {
        this.#stats.refusedCount += 1;
        follower.onRejected(position, response);
      }
    }
    await follower.sync();
  }

  #onPositionTaken(batch: readonly Waiting[]): void {
    for (const one of batch) one.lossesCount += 1;
    const { others } = this.#deps;
    if (!others.isLeaderBusy) return;
    const hasLost = (one: Waiting): boolean =>
      one.lossesCount >= lossesMax &&
      one.kind === "command" &&
      one.epoch === undefined &&
      !this.#mayTakeEffect(one);
    if (this.#settle(hasLost, leftToLeader()) > 0) others.leaveToLeader();
  }

  #encodeEntry(one: Waiting): Uint8Array {
    const { kind, origin, sequence } = one;
    const { machine, self, nowMs, newUuid, payloadOf } = this.#deps;
    const timeMs = nowMs();
    const epoch = machine.state.leader.epoch + (kind === "epoch" ? 1 : 0);
    const tag = { member: self.memberId, boot: 0, sequence };
    const envelope = { kind, epoch, timeMs, tag, uuid: newUuid(), origin };
    if (kind === "command") {
      return machine.commands.encodeEntry({ ...envelope, payload: payloadOf(one) });
    }
    const leader = encodeLeader({ ...self, epoch, electedAtMs: timeMs, home: "kubernetes" });
    return machine.commands.encodeEntry({ ...envelope, payload: leader });
  }

  #mayTakeEffect({ offeredAt }: Waiting): boolean {
    return offeredAt > this.#decided;
  }

  #end(one: Waiting, outcome: MasterError): void {
    assert(!this.#mayTakeEffect(one), "a proposal that may still take effect is not rejected");
    this.#waiting.delete(one.sequence);
    one.settle(outcome);
  }

  /** Fails the selected proposals, and returns their number. */
  #settle(isSelected: (one: Waiting) => boolean, outcome: MasterError): number {
    const selected = [...this.#waiting.values()].filter(isSelected);
    for (const one of selected) {
      this.#waiting.delete(one.sequence);
      one.settle(outcome);
    }
    return selected.length;
  }

  #endAll(ifNotWritten: MasterError): void {
    for (const one of this.#waiting.values()) one.settle(this.#endedError(one, ifNotWritten));
    this.#waiting.clear();
  }

  #timeoutError(waiting: Waiting | undefined): MasterError {
    const { follower } = this.#deps;
    const failure = this.#failed.position > follower.position ? this.#failed.why : undefined;
    const why =
      follower.trouble.text ?? failure ?? "there is no leader, or the log did not respond";
    const notProposed = new MasterError("no_leader", `${why}; nothing was proposed`);
    // `waiting` is undefined if the deadline passed before the call started to wait.
    return waiting === undefined ? notProposed : this.#endedError(waiting, notProposed);
  }

  #endedError(one: Waiting, ifNotWritten: MasterError): MasterError {
    return this.#mayTakeEffect(one) ? unknownOutcome() : ifNotWritten;
  }

  #yieldPauseMs(): number {
    return yieldMs / 2 + this.#deps.random.below(yieldMs);
  }
}

export function stoppingError(): MasterError {
  return new MasterError("stopping", "this member is stopping; use another one");
}

export function notLeader(epoch: number): MasterError {
  return new MasterError("not_leader", `this member does not lead in epoch ${String(epoch)}`);
}

function leftToLeader(): MasterError {
  return new MasterError("falling_behind", "the log is busy; send the request to the leader");
}

/**
 * Measures how busy other masters keep the log. Masters that write at the same time take positions
 * from each other, which slows the leader down. So on a busy log, a master that has lost positions
 * to others rejects proposals, and their callers send them to the leader.
 */
export class OtherWriters {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #isLeaderElsewhere: () => boolean;
  /** Monotonic times of the last `busyBatchesCount` batches of other members, oldest first. */
  readonly #times: number[] = [];
  #deferUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "monotonicMs">, isLeaderElsewhere: () => boolean) {
    this.#clock = clock;
    this.#isLeaderElsewhere = isLeaderElsewhere;
  }

  onBatch(): void {
    this.#times.push(this.#clock.monotonicMs());
    if (this.#times.length > busyBatchesCount) this.#times.shift();
  }

  wroteWithin(spanMs: number): boolean {
    const last = this.#times.at(-1);
    return last !== undefined && this.#clock.monotonicMs() - last < spanMs;
  }

  /** True if others write continuously, and proposals can be sent to the leader instead. */
  get isLeaderBusy(): boolean {
    const [first] = this.#times;
    const isFull = this.#times.length === busyBatchesCount && first !== undefined;
    return isFull && this.#clock.monotonicMs() - first < busyMs && this.#isLeaderElsewhere();
  }

  leaveToLeader(): void {
    this.#deferUntilMs = this.#clock.monotonicMs() + deferMs;
  }

  get mustLeaveToLeader(): boolean {
    return this.#clock.monotonicMs() < this.#deferUntilMs && this.isLeaderBusy;
  }
}

/**
 * Elects the leader in Kubernetes mode, where the replicated log is stored in the Kubernetes API. A
 * Lease selects a master, and an entry in the log confirms it. This entry starts an epoch, the
 * equivalent of a Raft term.
 */
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { type Machine, mayWrite, movedTo } from "../../cluster/machine/machine.js";
import {
  isSameLeader,
  type LeaderView,
  type Subscription,
  unknownLeader,
} from "../../cluster/control-plane.js";
import { leaseGroup, leasePath } from "../client/paths.js";
import { failure, findObject, saveObject } from "../client/requests.js";
import { retryAfterMsOf } from "../client/retry-after.js";
import type { KubeApi, KubeBody, KubeCallOptions } from "../client/types.js";
import {
  annotationsOf,
  type LeaseRecords,
  type RecordedBatch,
  recordsOf,
} from "./lease-records.js";

export interface LeaderElectionDeps {
  readonly machine: Machine;
  readonly lease: Pick<Lease, "isMine" | "isHeld">;
  readonly memberId: number;
  readonly clock: Pick<Clock, "monotonicMs">;
  /** Time without a renewal after which a leader counts as lost. */
  readonly leaseDurationMs: number;
  /**
   * Returns true once this member has read the log, unless the log is damaged. While it returns
   * false, the member cannot lead and does not know the leader.
   */
  readonly isFollowing: () => boolean;
  /** Proposes the entry that starts a new epoch with this member as the leader. */
  readonly claim: () => Promise<unknown>;
}

/**
 * Determines the leader: the master with the newest epoch entry in the log, while it holds the
 * Lease. A master that gets the Lease writes such an entry and leads once it is applied. A leader
 * that fails to renew the Lease in time stops leading, and needs a new epoch to lead again.
 */
export class LeaderElection {
  readonly #deps: LeaderElectionDeps;
  readonly #listeners = new Set<(leader: LeaderView) => void>();
  /** Epoch in which this process leads, or 0. */
  #ownEpoch = 0;
  #isProposingEpoch = false;
  #epochSeenMs = Number.NEGATIVE_INFINITY;
  #lastLeader: LeaderView;

  constructor(deps: LeaderElectionDeps) {
    this.#deps = deps;
    this.#lastLeader = this.view();
  }

  view(): LeaderView {
    const { machine, lease, isFollowing, clock, leaseDurationMs } = this.#deps;
    const { epoch, nodeId, grpcAddress, electedAtMs } = machine.state.leader;
    // If this process has not renewed the Lease in time, it never leads in this epoch again, even
    // if no other master has led in the meantime.
    if (!lease.isMine || !isFollowing()) this.#ownEpoch = 0;
    const newBackend = movedTo(machine.state, "kubernetes");
    if (newBackend !== undefined) return { ...unknownLeader, epoch, movedTo: newBackend };
    const isSelf = epoch !== 0 && epoch === this.#ownEpoch;
    // A new epoch entry can arrive before this member has read the Lease again, so a recent entry
    // also shows that its leader is alive.
    const isAlive = lease.isHeld || clock.monotonicMs() - this.#epochSeenMs < leaseDurationMs;
    const isOtherLeading = !this.isOwn(epoch) && isAlive && isFollowing();
    if (isSelf || isOtherLeading) return { epoch, nodeId, grpcAddress, electedAtMs, isSelf };
    return { ...unknownLeader, epoch };
  }

  leads(epoch: number): boolean {
    const leader = this.view();
    return leader.isSelf && leader.epoch === epoch;
  }

  isOwn(epoch: number): boolean {
    const { leader } = this.#deps.machine.state;
    return leader.epoch === epoch && leader.memberId === this.#deps.memberId;
  }

  subscribe(listener: (leader: LeaderView) => void): Subscription {
    this.#listeners.add(listener);
    return {
      close: () => {
        this.#listeners.delete(listener);
      },
    };
  }

  /**
   * Called after the first entry of a leader was applied, or the state was replaced. `isLive` is
   * false for a snapshot, and for old entries that a member reads at startup.
   */
  onEpoch(isLive: boolean): void {
    const { epoch } = this.#deps.machine.state.leader;
    if (isLive) this.#epochSeenMs = this.#deps.clock.monotonicMs();
    this.#ownEpoch = this.isOwn(epoch) ? epoch : 0;
    this.announce();
  }

  /** Reports a changed leader, and starts an epoch if this member has the Lease but no epoch. */
  onLease(): void {
    this.announce();
    const { lease, machine, isFollowing, claim } = this.#deps;
    if (!lease.isMine || this.#ownEpoch !== 0 || this.#isProposingEpoch || !isFollowing()) return;
    // No epoch may start while this log is only a copy of a cluster that still runs in Raft mode.
    if (!mayWrite(machine.state, "kubernetes", "epoch")) return;
    this.#isProposingEpoch = true;
    const done = (): void => {
      this.#isProposingEpoch = false;
    };
    // A failed attempt is repeated at the next check of the Lease.
    claim().then(done, done);
  }

  announce(): void {
    const leader = this.view();
    if (isSameLeader(leader, this.#lastLeader)) return;
    this.#lastLeader = leader;
    for (const listener of [...this.#listeners]) listener(leader);
  }
}

/**
 * A holder renews the Lease every `retryMs`, and stops leading `renewMs` after its last renewal.
 * `renewMs` must be less than `durationMs`, the time after which others take the Lease.
 */
export interface LeaseTimes {
  readonly durationMs: number;
  readonly renewMs: number;
  readonly retryMs: number;
}

interface LeaseOptions {
  readonly namespace: string;
  readonly name: string;
  readonly identity: string;
  readonly times: LeaseTimes;
}

interface LeaseDeps {
  readonly kube: KubeApi;
  readonly clock: Clock;
  readonly position: () => number;
  /** Last batch that this member has applied, if it knows the checksum. */
  readonly batch: () => RecordedBatch | undefined;
  /** Returns false while this member must not take or renew the Lease, because of log damage. */
  readonly mayHold: () => boolean;
  /** Called after each attempt to read or renew the Lease. */
  readonly onChecked: () => void;
  readonly onFatal: (error: unknown) => void;
}

interface LeaseSpec {
  readonly holderIdentity?: string;
  readonly leaseDurationSeconds?: number;
  readonly leaseTransitions?: number;
  readonly renewTime?: string;
}

/**
 * A Kubernetes Lease that selects the next leader. No clocks are compared: each candidate measures
 * with its own clock how long the Lease was not renewed. Two members may believe for a moment that
 * they hold it; the log decides which one leads.
 *
 * The Lease also records the highest log position (log-ring.ts) that its writers have applied. The
 * Lease remains if the log is deleted, so that a master can distinguish a lost cluster from a new
 * one. A master that finds the log damaged records its position too, so that the other masters do
 * not continue a shortened log.
 */
export class Lease {
  readonly #deps: LeaseDeps;
  readonly #options: LeaseOptions;
  readonly #path: string;
  #spec: LeaseSpec = {};
  /** `resourceVersion` of the Lease, or empty if the Lease does not exist. */
  #version = "";
  #records: LeaseRecords = { position: 0 };
  #changedMs = Number.NEGATIVE_INFINITY;
  #renewedMs = Number.NEGATIVE_INFINITY;
  #timer: TimerHandle | undefined;
  #isStopped = false;
  /** True if the last request has failed. */
  #hasFailed = false;

  constructor(deps: LeaseDeps, options: LeaseOptions) {
    this.#deps = deps;
    this.#options = options;
    this.#path = leasePath(options.namespace);
  }

  /** True if this process holds the Lease and has renewed it in time. */
  get isMine(): boolean {
    return !this.#isStopped && this.#sinceMs(this.#renewedMs) < this.#options.times.renewMs;
  }

  /** True if any process holds the Lease, as far as this member knows. */
  get isHeld(): boolean {
    return (this.#spec.holderIdentity ?? "") !== "" && !this.#isExpired;
  }

  get records(): LeaseRecords {
    return this.#records;
  }

  /** @throws MasterError `no_leader`. */
  async read(): Promise<void> {
    const path = `${this.#path}/${this.#options.name}`;
    this.#record((await findObject(this.#deps.kube, path, this.#callOptions)) ?? {});
  }

  /**
   * Records the position of this member, unless the Lease has a higher one. The holder stays.
   *
   * @throws MasterError `no_leader`.
   */
  async recordPosition(): Promise<void> {
    do await this.read();
    while (this.#isAhead && !(await this.#write(this.#spec)));
  }

  start(): void {
    const startMs = this.#deps.clock.monotonicMs();
    this.#renewOrAcquire()
      .then(
        () => {
          this.#hasFailed = false;
          return 0;
        },
        (thrown: unknown) => {
          this.#hasFailed = true;
          return retryAfterMsOf(thrown);
        },
      )
      .then((retryAfterMs) => {
        if (this.#isStopped) return;
        this.#deps.onChecked();
        // If `Retry-After` is shorter than the usual interval, the next attempt starts that early.
        const { retryMs } = this.#options.times;
        // A request that timed out has used up the interval.
        const usedMs = this.#hasFailed ? Math.min(this.#sinceMs(startMs), retryMs) : 0;
        const delayMs = retryAfterMs > 0 ? Math.min(retryAfterMs, retryMs) : retryMs - usedMs;
        this.#timer = this.#deps.clock.after(delayMs, () => {
          this.start();
        });
      })
      .catch(this.#deps.onFatal);
  }

  /**
   * Transfers the Lease to `successor`. The previous holder notices at its next renewal.
   *
   * @throws MasterError `no_leader`.
   */
  async give(successor: string): Promise<void> {
    do await this.read();
    while (!(await this.#write({ ...this.#spec, holderIdentity: successor })));
  }

  /** Releases the Lease and stops, so that the next leader need not wait. */
  async resign(): Promise<void> {
    const wasMine = this.isMine;
    this.stop();
    if (!wasMine) return;
    do {
      await this.read();
      // Another master may have transferred the Lease since the last renewal.
      if (this.#spec.holderIdentity !== this.#options.identity) return;
    } while (!(await this.#write({ ...this.#spec, holderIdentity: "" })));
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** The timeout is short enough for two more attempts before the Lease is lost. */
  get #callOptions(): KubeCallOptions {
    return { timeoutMs: Math.floor(this.#options.times.renewMs / 4), isUrgent: true };
  }

  get #isAhead(): boolean {
    const { position, batch } = this.#withOwnRecords();
    return !this.#isStopped && (position > this.#records.position || batch !== this.#records.batch);
  }

  get #isExpired(): boolean {
    return this.#sinceMs(this.#changedMs) > this.#options.times.durationMs;
  }

  #sinceMs(thenMs: number): number {
    return this.#deps.clock.monotonicMs() - thenMs;
  }

  async #renewOrAcquire(): Promise<void> {
    if (!this.#deps.mayHold()) return this.recordPosition();
    if (this.isMine && (await this.#renew())) return undefined;
    await this.read();
    const { holderIdentity = "" } = this.#spec;
    const isTaken = holderIdentity !== "" && holderIdentity !== this.#options.identity;
    const isFree = !isTaken || this.#isExpired;
    if (isFree && !this.#isStopped && this.#deps.mayHold()) await this.#renew();
    // After an outage, other masters wait only briefly for the position of this one.
    if (this.#hasFailed && this.#isAhead) await this.recordPosition();
    return undefined;
  }

  /** Returns false if another process has changed the Lease since it was read. */
  async #renew(): Promise<boolean> {
    const { identity, times } = this.#options;
    const { holderIdentity, leaseTransitions = 0 } = this.#spec;
    return this.#write({
      holderIdentity: identity,
      leaseDurationSeconds: Math.ceil(times.durationMs / 1000),
      leaseTransitions: leaseTransitions + (holderIdentity === identity ? 0 : 1),
    });
  }

  async #write(spec: LeaseSpec): Promise<boolean> {
    const { kube, clock } = this.#deps;
    const { name, identity } = this.#options;
    const sentMs = clock.monotonicMs();
    const isNew = this.#version === "";
    const body = {
      apiVersion: leaseGroup,
      kind: "Lease",
      metadata: {
        name,
        ...(!isNew && { resourceVersion: this.#version }),
        annotations: annotationsOf(this.#withOwnRecords()),
      },
      spec: { ...spec, renewTime: microTime(clock.wallMs()) },
    };
    const response = await saveObject(kube, this.#path, body, this.#callOptions);
    if (response.status === 409 || (response.status === 404 && !isNew)) return false;
    if (response.status !== 200 && response.status !== 201) throw failure(response);
    this.#record(response.body);
    // Use the time of sending, the earliest moment at which the server can have renewed the Lease.
    if (spec.holderIdentity === identity) this.#renewedMs = sentMs;
    return true;
  }

  /** The first record of a position stays, so that a master with other entries notices it. */
  #withOwnRecords(): LeaseRecords {
    const { position, batch } = this.#records;
    const own = this.#deps.batch();
    return {
      ...this.#records,
      position: Math.max(this.#deps.position(), position),
      batch: (own?.position ?? 0) > (batch?.position ?? 0) ? own : batch,
    };
  }

  #record(lease: KubeBody): void {
    const { metadata, spec } = lease;
    const next: LeaseSpec = spec ?? {};
    // The mark of Raft masters changes only an annotation, and is no sign of a living holder.
    const isRenewed =
      next.renewTime !== this.#spec.renewTime || next.holderIdentity !== this.#spec.holderIdentity;
    if (isRenewed) this.#changedMs = this.#deps.clock.monotonicMs();
    this.#version = metadata?.resourceVersion ?? "";
    this.#spec = next;
    this.#records = recordsOf(lease);
    if (this.#spec.holderIdentity !== this.#options.identity) {
      this.#renewedMs = Number.NEGATIVE_INFINITY;
    }
  }
}

function microTime(wallMs: number): string {
  return new Date(wallMs).toISOString().replace("Z", "000Z");
}

/**
 * Lets Raft members read the log on the Kubernetes API and start a copy of their cluster there,
 * while a cluster moves between Raft and Kubernetes. A copy is a new log, as log/log-fences.ts
 * describes. Its first entry (the claim) names the Raft leader and the move.
 */
import type { TimerHandle } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import { FatalError, MasterError } from "../../../common/base/errors.js";
import type { ClusterPlace } from "../client/paths.js";
import type { KubeApi } from "../client/types.js";
import { type ControlPlaneDeps, identityOf } from "../log/kubernetes-control-plane.js";
import type { KubernetesMemberOptions } from "../log/kubernetes-member.js";
import {
  keepMark,
  type LeaseRecords,
  readLeaseHolder,
  readLeaseRecords,
} from "../log/lease-records.js";
import { type NewLogPlan, planNewLog } from "../log/log-fences.js";
import { encodeBatch, LogRing } from "../log/log-ring.js";
import { type LogStore, surveyLog, writeFences } from "../log/log-survey.js";
import {
  leaseRetryMs,
  logReadTimeoutMs,
  logReadTriesMax,
  logRetryMaxMs,
  requestTimeoutMs,
  ringObjectsCount,
} from "../limits.js";
import { type FollowerDeps, LogFollower, type FollowerSink } from "../log/log-follower.js";
import { MasterList, type MasterIdentity } from "../log/master-list.js";
import { OutageWatch } from "../log/outage-watch.js";
import type { RaftMark } from "../log/raft-mark.js";
import { ServerTime } from "../log/server-time.js";
import { Snapshots } from "../log/snapshots.js";
import { TakeoverNotice } from "../log/takeover-notice.js";
import { WriteLimits } from "../log/write-limits.js";
import { Deadline } from "../../cluster/machine/deadline.js";
import { encodeEnvelope } from "../../cluster/machine/log-entry.js";
import {
  encodeLeader,
  type EpochLeader,
  Machine,
  type MachineState,
} from "../../cluster/machine/machine.js";
import { emptyMachineState, hashText, pauseBy } from "../../cluster/machine/machine-codec.js";
import { unrecordedMoveId } from "../../state/backend-move.js";
import type { ClusterState } from "../../../common/model/model.js";
import { featureVersionMax } from "../../state/versions.js";
import { LogCopy } from "./log-copy.js";
import { type ApiLogSummary, unreadOf } from "./move-steps.js";

export type ApiLogPlace = Pick<KubernetesMemberOptions, "namespace" | "cluster" | "ringSize">;

export type Copier = Omit<MasterIdentity, "featureVersionMax">;

export type ApiLogDeps = Omit<ControlPlaneDeps, "random" | "onStandingChanged">;

export interface FoundLog extends ApiLogSummary {
  readonly cluster: ClusterState;
  readonly logIndex: number;
  /** Monotonic time at which the read began. */
  readonly startMs: number;
}

const ignore = (): void => undefined;

export class ApiLog {
  readonly ring: LogRing;
  readonly snapshots: Snapshots;
  readonly outages: OutageWatch;
  readonly #deps: ApiLogDeps;
  readonly #masters: MasterList;
  readonly #store: LogStore;
  readonly #kube: KubeApi;
  readonly #place: ClusterPlace;
  readonly #self: MasterIdentity;
  readonly #notice: TakeoverNotice;
  /** First position of the last copy of this process. A user may have deleted its objects. */
  #lastClaimPosition = 0;

  constructor(place: ApiLogPlace, self: Copier, deps: ApiLogDeps) {
    const { ringSize = ringObjectsCount } = place;
    const { clock, logger, soon } = deps;
    const time = new ServerTime(clock);
    this.outages = new OutageWatch(clock);
    const kube = this.outages.connect(time.following(deps.kube));
    const limits = new WriteLimits(clock);
    const options = { ...place, ringSize, requestTimeoutMs };
    this.#deps = deps;
    this.#kube = kube;
    this.#place = options;
    this.#self = { ...self, featureVersionMax };
    this.ring = new LogRing(kube, options);
    this.snapshots = new Snapshots(
      {
        kube,
        clock,
        pause: pauseBy(soon),
        writer: String(self.memberId),
        beforeBytes: (count) => limits.beforeSnapshotBytes(count, true),
      },
      options,
    );
    const reads = {
      position: () => 0,
      isDamaged: () => false,
      leads: () => false,
      nowMs: () => time.wallMs(),
    };
    this.#masters = new MasterList({ kube, clock, logger, ...reads }, this.#self, options);
    this.#notice = new TakeoverNotice(kube, place, reads.nowMs);
    this.#store = {
      ring: this.ring,
      snapshots: this.snapshots,
      masters: this.#masters,
      leaseRecords: () => readLeaseRecords(kube, options),
    };
  }

  /**
   * Creates a missing Lease only if a log exists. With `mayHaveLog: false`, it searches for none.
   * Returns false if there is no Lease.
   *
   * @throws MasterError `no_leader`.
   */
  keepMark(mark: RaftMark, { mayHaveLog = true }: { mayHaveLog?: boolean } = {}): Promise<boolean> {
    const hasLog = async (): Promise<boolean> => mayHaveLog && (await this.#hasLog());
    return keepMark(this.#kube, this.#place, mark, hasLog);
  }

  /** Until the signal is aborted, reports that this master can take over while `isReady`. */
  offerTakeover(isReady: () => boolean, signal: AbortSignal): void {
    this.#notice.keep(this.#self, isReady, signal, this.#deps).catch(this.#deps.onFatal);
  }

  async #hasLog(): Promise<boolean> {
    try {
      if ((await this.ring.versionOf(1)) !== undefined) return true;
      return (await this.snapshots.newest()) !== undefined;
    } catch (thrown) {
      // The chart grants the rights to the log only while it has masters that use one.
      if (thrown instanceof MasterError && thrown.details["status"] === 403) return false;
      throw thrown;
    }
  }

  follower(
    machine: Machine,
    sink: Partial<FollowerSink> = {},
    overrides: Partial<Omit<FollowerDeps, "machine" | "ring" | "snapshots" | "clock">> = {},
  ): LogFollower {
    const { ring, snapshots } = this;
    const { clock, onFatal } = this.#deps;
    const { leaseRecords } = this.#store;
    return new LogFollower(
      { machine, ring, snapshots, leaseRecords, clock, onFatal, ...overrides },
      {
        onEntry: ignore,
        onPosition: ignore,
        onRestored: ignore,
        onDamage: ignore,
        onReservationDeleted: ignore,
        ...sink,
      },
    );
  }

  /**
   * Reads the log to its end, or to the first damage.
   *
   * @throws MasterError `no_leader`.
   */
  async read(): Promise<FoundLog> {
    let found = await this.#readOnce();
    // Entries that seem to be missing may only have been written during the read.
    for (let triesCount = 1; triesCount < logReadTriesMax; triesCount += 1) {
      if (!unreadOf(found).isIncomplete) break;
      const { position } = found;
      found = await this.#readOnce();
      if (found.position === position) break;
    }
    return found;
  }

  /**
   * Time until a read shows whether etcd has lost entries that running masters have applied.
   * Undefined if `found` already shows it.
   */
  witnessWaitMs(found: FoundLog): number | undefined {
    const { witnessedAtMs } = this.outages;
    const waitMs = Math.max(0, witnessedAtMs - this.#deps.clock.monotonicMs());
    return found.startMs >= witnessedAtMs ? undefined : waitMs;
  }

  /** Sends a small request every second, so that one slow response does not count as an outage. */
  keepContact(): TimerHandle {
    let timer: TimerHandle;
    const schedule = (): void => {
      timer = this.#deps.clock.after(leaseRetryMs, () => {
        this.#store.leaseRecords().catch(ignore);
        schedule();
      });
    };
    schedule();
    return {
      cancel: () => {
        timer.cancel();
      },
    };
  }

  async #readOnce(): Promise<FoundLog> {
    const startMs = this.#deps.clock.monotonicMs();
    const machine = new Machine(emptyMachineState([]), hashText);
    const { position, isDamaged } = await this.#readInto(machine);
    const survey = await surveyLog(this.#store);
    const { cluster, leader, logIndex } = machine.state;
    const holdsNothing = isEmpty(cluster);
    return { cluster, holdsNothing, leader, logIndex, position, isDamaged, survey, startMs };
  }

  async #readInto(machine: Machine): Promise<Pick<FoundLog, "position" | "isDamaged">> {
    const { clock } = this.#deps;
    let isUnusable = false;
    // Data that this release cannot read must not stop a Raft master.
    const onFatal = (error: unknown): void => {
      follower.stop();
      if (error instanceof FatalError) isUnusable = true;
      else this.#deps.onFatal(error);
    };
    // The mark only stops those who would continue the log.
    const leaseRecords = async (): Promise<LeaseRecords> => ({
      ...(await this.#store.leaseRecords()),
      raftMarks: undefined,
    });
    const follower = this.follower(machine, {}, { onFatal, snapshotWaitMs: 0, leaseRecords });
    const deadline = new Deadline({ deadlineMs: clock.monotonicMs() + logReadTimeoutMs }, clock);
    const isRead = await deadline.wait<true>((resolve) => {
      follower.sync().then(() => {
        resolve(true);
      }, onFatal);
      return () => {
        follower.stop();
      };
    });
    deadline.close();
    const { position, damage } = follower;
    if (isRead === true) return { position, isDamaged: damage !== undefined || isUnusable };
    const why = follower.trouble.text ?? "it did not respond in time";
    throw new MasterError("no_leader", `cannot use the log on the Kubernetes API: ${why}`);
  }

  /**
   * Fences the log that {@link read} found, and starts a copy with `state`. Repeats a failed
   * snapshot while `shouldRetry` returns true.
   *
   * @throws MasterError `version_conflict` if another process has written since the read;
   *   `no_leader`. In both cases, the log must be read again.
   */
  async begin(
    found: FoundLog,
    state: MachineState,
    shouldRetry = (): boolean => false,
  ): Promise<LogCopy> {
    const { clock, logger } = this.#deps;
    const { cluster } = state;
    const isWitnessed = this.witnessWaitMs(found) === undefined;
    // A restore of etcd may have removed the fences, or entries that were written after the read.
    const requireNoOutage = (): void => {
      if (!isWitnessed || this.witnessWaitMs(found) === undefined) return;
      throw new MasterError(
        "no_leader",
        "the Kubernetes API was unreachable; reading the log again",
      );
    };
    const plan = this.#planCopy(found);
    const claim = encodeBatch([this.encodeMarker(state, state.leader)]);
    // Masters of release 0.5 accept a snapshot only with a higher index than their own.
    const copied = { ...state, logIndex: Math.max(state.logIndex, found.logIndex + 1) };
    const place = await writeFences(this.#store, plan, { data: claim, cluster });
    const { position } = plan.claim;
    this.#lastClaimPosition = position;
    for (;;) {
      requireNoOutage();
      try {
        await this.snapshots.save({ ...place, state: copied }, requireNoOutage);
        break;
      } catch (thrown) {
        const { code, message } = MasterError.from(thrown);
        if (code !== "no_leader" || !shouldRetry()) throw thrown;
        logger.warn({ event: "move-waits", code }, message);
        await pause(clock, logRetryMaxMs);
      }
    }
    requireNoOutage();
    return new LogCopy(this.ring, clock, { ...place, position, cluster });
  }

  /** A copy is shorter than the ring, so one leader never gives a position to two states. */
  #planCopy({ survey }: FoundLog): NewLogPlan {
    const { size } = this.ring;
    const deletedCount = Math.max(0, this.#lastClaimPosition - planNewLog(survey, size).end);
    return planNewLog(survey, size + deletedCount);
  }

  /**
   * `following` if a master in Kubernetes mode follows the log, at least up to `position`, and can
   * lead at once. It cannot while a master from before this copy still has the Lease.
   */
  async readersOf(position: number): Promise<"following" | "damaged" | "none"> {
    const all = await this.#masters.refresh();
    const readers = all.filter((one) => !one.isDamaged && one.position >= position);
    if (readers.length > 0) {
      const holder = await readLeaseHolder(this.#kube, this.#place);
      return holder === "" || readers.map(identityOf).includes(holder) ? "following" : "none";
    }
    return all.some(({ isDamaged }) => isDamaged) ? "damaged" : "none";
  }

  /** Encodes a claim or a takeover: the first entry of a Raft leader in this log. */
  encodeMarker({ cluster, timeMs }: MachineState, leader: EpochLeader): Uint8Array {
    return encodeEnvelope({
      kind: "epoch",
      epoch: leader.epoch,
      timeMs,
      origin: "move",
      tag: {
        member: leader.memberId,
        boot: 0,
        sequence: cluster.backendMove?.id ?? unrecordedMoveId,
      },
      uuid: this.#deps.newUuid(),
      payload: encodeLeader(leader),
    });
  }
}

/** True if users have stored nothing in the cluster. */
export function isEmpty(cluster: ClusterState): boolean {
  const { indices, nodes, tombstones, intents, tokens, templates, settings } = cluster;
  const ofSnapshots = [cluster.repositories, cluster.snapshotJobs, cluster.snapshotPolicies];
  const records = [
    indices,
    nodes,
    tombstones,
    intents,
    tokens,
    templates,
    cluster.lifecyclePolicies,
    ...ofSnapshots,
  ];
  return records.every(({ size }) => size === 0) && Object.keys(settings).length === 0;
}

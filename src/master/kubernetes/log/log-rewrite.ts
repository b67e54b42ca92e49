/**
 * Implements `quidditch-admin cluster rewrite`: starts a new log from the state of one master,
 * after objects were deleted or etcd was restored from a backup. rewrite-rules.ts decides whether
 * that is allowed, and log-fences.ts describes how the old log is stopped. The new log skips far
 * beyond every known position, entry index, state version and epoch, so that it reuses no number
 * that the lost data had.
 */
import type { CancelSignal } from "../../../common/base/cancel-signal.js";
import type { Clock } from "../../../common/base/clock.js";
import type { Logger } from "../../../common/base/log.js";
import { MasterError, hasErrorCode, throwIfRejected } from "../../../common/base/errors.js";
import { firstNumberOf, isFromClock } from "../../../common/base/unused-numbers.js";
import type { LogAdmin, RepairOptions, RewrittenLog } from "../../cluster/member.js";
import type { Machine, MachineState } from "../../cluster/machine/machine.js";
import { pause } from "../../../common/host/pause.js";
import { settledAt } from "../../state/backend-move.js";
import { leaseWitnessMs, rewriteEpochGapCount, rewriteGapCount } from "../limits.js";
import { withClusterFields, afterLostEntries } from "./edited-state.js";
import { type LogSurvey, planNewLog } from "./log-fences.js";
import type { LogFollower } from "./log-follower.js";
import { encodeBatch } from "./log-ring.js";
import { logBusy, type LogStore, surveyLog, writeFences } from "./log-survey.js";
import { stoppingError } from "./log-writer.js";
import type { MasterAddress } from "./master-reports.js";
import { isObsolete, markedVersion, type RaftMarks } from "./raft-mark.js";
import { rewriteProblem, unreportedText } from "./rewrite-rules.js";

export interface LogRewriterDeps {
  readonly store: LogStore;
  readonly machine: Machine;
  readonly follower: LogFollower;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly nowMs: () => number;
  /** See `OutageWatch.witnessedAtMs`. */
  readonly witnessedAtMs: () => number;
  /** Masters that ran before the last outage of the API, and have not reported since. */
  readonly unreported: () => readonly MasterAddress[];
  readonly isStopping: () => boolean;
}

interface RewriteBasis {
  readonly state: MachineState;
  /** Last position that `state` contains. */
  readonly after: number;
  readonly survey: LogSurvey;
  /** Masters whose position `survey` may lack. */
  readonly missing: readonly MasterAddress[];
}

const emptyEntry = new Uint8Array();

export class LogRewriter implements LogAdmin {
  readonly #deps: LogRewriterDeps;

  constructor(deps: LogRewriterDeps) {
    this.#deps = deps;
  }

  async rewriteLog(options: RepairOptions): Promise<RewrittenLog> {
    const { origin = "unknown", acceptsDataLoss = false } = options;
    const { store, machine, follower, logger, nowMs } = this.#deps;
    const { state, after, survey } = await this.#checkWithWitnesses(
      acceptsDataLoss,
      options.signal,
    );
    if (follower.position !== after) throw logBusy();
    const { cluster } = state;
    const plan = planNewLog(survey, rewriteGapCount);
    const place = await writeFences(store, plan, { data: encodeBatch([emptyEntry]), cluster });
    const gap = { gapCount: place.base - after, marks: survey.raftMarks, wallMs: nowMs() };
    const restored = { ...place, state: withGap(state, gap) };
    await store.snapshots.save(restored);
    // The follower may already have found the snapshot.
    if (place.base > follower.position) follower.restore(restored);
    const { position } = follower;
    const { version } = machine.state.cluster;
    logger.warn({ event: "log-rewritten", origin, position, version }, "rewrote the log");
    return { position, version };
  }

  /**
   * Checks twice, because the damage may just have removed the record of a master with a newer
   * state. That master writes its record again during the pause.
   */
  async #checkWithWitnesses(
    acceptsDataLoss: boolean,
    signal: CancelSignal | undefined,
  ): Promise<RewriteBasis> {
    const { clock, witnessedAtMs } = this.#deps;
    await this.#check(acceptsDataLoss);
    await pause(clock, leaseWitnessMs, signal);
    this.#requireCall(signal);
    const startMs = clock.monotonicMs();
    const basis = await this.#check(acceptsDataLoss);
    this.#requireCall(signal);
    if (acceptsDataLoss) return basis;
    if (startMs < witnessedAtMs()) {
      const text = "the Kubernetes API did not respond in time. Nothing was changed; try again";
      throw new MasterError("no_leader", text);
    }
    if (basis.missing.length > 0)
      throw new MasterError("wrong_state", unreportedText(basis.missing));
    return basis;
  }

  #requireCall(signal: CancelSignal | undefined): void {
    if (this.#deps.isStopping()) throw stoppingError();
    if (signal?.aborted === true)
      throw new MasterError("deadline", "the call was cancelled. Nothing was changed");
  }

  async #check(acceptsDataLoss: boolean): Promise<RewriteBasis> {
    const { store, machine, follower } = this.#deps;
    await this.#readWhatRemains();
    const { position: after, damage, trouble } = follower;
    const isDamaged = damage !== undefined || trouble.isMissingSnapshot;
    const end = { base: follower.base, nextUid: follower.nextUid };
    const { state } = machine;
    // Of two masters that rewrite at the same time, at least one finds the position of the other.
    await store.masters.renew();
    // Before the survey, so that it has the position of each master that counts as reported.
    await store.masters.list();
    const missing = this.#deps.unreported();
    const survey = await surveyLog(store);
    const { cluster, leader } = state;
    const checksumAt = (at: number): number | undefined => follower.checksumAt(at);
    const self = {
      cluster,
      leader,
      position: after,
      isDamaged,
      isObsolete: isObsolete(cluster, leader, survey.raftMarks),
      checksumAt,
      acceptsDataLoss,
    };
    const { recordedPosition, isAtKnownEnd } = follower;
    const known = { recordedPosition, ...(!isAtKnownEnd && { end }) };
    const problem = rewriteProblem({ ...self, ...known }, survey);
    throwIfRejected(problem);
    return { state, after, survey, missing };
  }

  async #readWhatRemains(): Promise<void> {
    const { follower } = this.#deps;
    if (follower.damage === undefined) return;
    await follower.findSnapshot().catch((thrown: unknown) => {
      if (!hasErrorCode(thrown, "corrupt")) throw thrown;
    });
    await follower.readDespiteDamage();
  }
}

interface Gap {
  readonly gapCount: number;
  readonly marks: RaftMarks | undefined;
  readonly wallMs: number;
}

/** The new log is open for changes, even if the old one was closed by a move. */
function withGap(state: MachineState, { gapCount, marks, wallMs }: Gap): MachineState {
  const { cluster, leader, logIndex } = state;
  const highestKnown = Math.max(cluster.version, markedVersion(marks, cluster));
  // A version ahead of the clock would be above that of a later revival.
  const version = isFromClock(highestKnown)
    ? firstNumberOf({ highestKnown, wallMs, random: 0 })
    : highestKnown + gapCount;
  const epoch = leader.epoch + rewriteEpochGapCount;
  const isNamed = cluster.clusterUuid !== "";
  return {
    ...withClusterFields(afterLostEntries(state, wallMs), {
      version,
      ...(isNamed && settledAt("kubernetes")),
    }),
    leader: leader.epoch === 0 ? leader : { ...leader, epoch, home: "kubernetes" },
    logIndex: logIndex + gapCount,
  };
}

/** Decides whether `cluster rewrite` may start a new log from the state of one master. Pure. */
import { type ClusterState, backendOf } from "../../../common/model/model.js";
import { rejection, type Rejection } from "../../state/outcome.js";
import type { EpochLeader } from "../../cluster/machine/machine.js";
import type { RecordedBatch } from "./lease-records.js";
import { obsoleteText } from "./log-damage.js";
import {
  type LogSurvey,
  masterBeyond,
  reportedBy,
  slotFor,
  type SurveyedSlot,
} from "./log-fences.js";
import type { MasterAddress } from "./master-reports.js";

export interface Rewriter {
  readonly cluster: Pick<ClusterState, "clusterUuid" | "home">;
  readonly leader: Pick<EpochLeader, "epoch" | "home" | "nodeId">;
  /** Last applied position, from before the survey. */
  readonly position: number;
  /**
   * Start of the log, and UID of the object that must hold the next position. Absent if the master
   * knows that the next position was never written.
   */
  readonly end?: { readonly base: number; readonly nextUid: string | undefined };
  /** Highest position that the master has seen recorded. The survey may no longer show it. */
  readonly recordedPosition?: number;
  /** True if Raft masters have marked this state as obsolete (raft-mark.ts). */
  readonly isObsolete?: boolean;
  /** True if the master has found the log damaged. */
  readonly isDamaged: boolean;
  /** Checksum of the batch that the master applied at a position, if known. */
  readonly checksumAt: (position: number) => number | undefined;
  readonly acceptsDataLoss: boolean;
}

const lossCommand = "`quidditch-admin cluster rewrite --accept-data-loss`";

export function rewriteProblem(self: Rewriter, survey: LogSurvey): Rejection | undefined {
  const { leader, position } = self;
  if (isLedInRaft(leader) || self.isObsolete === true) {
    if (!self.acceptsDataLoss) return rejection("wrong_state", ledInRaftText(self));
  } else if (!self.isDamaged && isReadableUpTo(position, survey)) {
    const text =
      "the log is intact: there is nothing to rewrite. Restart masters that report damage";
    return rejection("wrong_state", text);
  }
  const ahead = masterBeyond(survey, position);
  if (ahead !== undefined) {
    const { nodeId, grpcAddress } = ahead;
    const text = `master ${nodeId} (${grpcAddress}) has applied the log up to ${String(ahead.position)}`;
    const own = `this one up to ${String(position)}`;
    return rejection("wrong_state", `${text}, ${own}: use that one`, { nodeId, grpcAddress });
  }
  const loss = self.acceptsDataLoss ? undefined : lossText(self, survey);
  return loss === undefined ? undefined : rejection("wrong_state", loss);
}

/** The reason not to rewrite while these masters may have applied entries that etcd has lost. */
export function unreportedText(masters: readonly MasterAddress[]): string {
  const names = masters.map(({ nodeId, grpcAddress }) => `${nodeId} (${grpcAddress})`).join(", ");
  return (
    "these masters have not reported their position since the Kubernetes API was unreachable, " +
    `and may have newer changes: ${names}. Try again when they reach the API. ` +
    `If they have stopped, run ${lossCommand}`
  );
}

/** True after a takeover, and while the log is only a copy of a cluster in Raft mode. */
export function isLedInRaft(leader: Pick<EpochLeader, "epoch" | "home">): boolean {
  return leader.epoch > 0 && backendOf(leader) === "raft";
}

function ledInRaftText({ leader, isObsolete }: Rewriter): string {
  const ledText = `master ${leader.nodeId} leads the cluster in Raft mode, so this log is not used`;
  return (
    `${isObsolete === true ? obsoleteText : ledText}. Only if no Raft master serves the cluster ` +
    `or can serve it again, stop them all and continue from this log with ${lossCommand}`
  );
}

/** True if a new master would find every position up to `position`. */
function isReadableUpTo(position: number, survey: LogSurvey): boolean {
  for (let next = (survey.snapshot?.position ?? 0) + 1; next <= position; next += 1) {
    if (slotFor(survey, next)?.position !== next) return false;
  }
  return true;
}

/** True if the object after this master's position was deleted, and may have been written. */
function isNextLost({ position, end }: Rewriter, survey: LogSurvey): boolean {
  const next = slotFor(survey, position + 1);
  if (end === undefined || (next?.position ?? 0) > position) return false;
  if (end.base === position) return position > 0 && !wasRestored(position, survey);
  const isReused = position + 1 - survey.ringSize > end.base;
  const isLost = end.nextUid === undefined ? isReused && !next : next?.uid !== end.nextUid;
  return isLost && !wasRestored(position, survey);
}

/** A restore of etcd leaves a log that ends earlier, but lacks no object at that end. */
function wasRestored(position: number, survey: LogSurvey): boolean {
  const highest = Math.max(0, ...[...survey.slots.values()].map((slot) => slot.position));
  const next = slotFor(survey, highest + 1);
  if (highest === 0 || highest >= position) return false;
  const nextUid = slotFor(survey, highest)?.nextUid;
  if (nextUid !== undefined) return nextUid === next?.uid;
  return next !== undefined || highest + 1 - survey.ringSize <= (survey.snapshot?.base ?? 0);
}

function forkText(
  { checksumAt }: Rewriter,
  recorded: RecordedBatch | undefined,
  slots: readonly SurveyedSlot[],
): string | undefined {
  const differs = ({ position, checksum }: Pick<SurveyedSlot, "position" | "checksum">): boolean =>
    checksum !== undefined && (checksumAt(position) ?? checksum) !== checksum;
  const other = slots.find(differs);
  if (other !== undefined) {
    return (
      `other masters have continued the log with other changes at position ${String(other.position)}, ` +
      "or a delayed request has arrived there. This master has changes that the log lacks. To keep " +
      `them, run ${lossCommand} at this master. Only if other masters still accept writes, and ` +
      "you keep their changes instead, restart this master"
    );
  }
  if (recorded === undefined || !differs(recorded)) return undefined;
  return (
    `another master has applied other changes at position ${String(recorded.position)}, which the ` +
    `log has lost: use that master. If it has stopped, run ${lossCommand}`
  );
}

function lossText(self: Rewriter, survey: LogSurvey): string | undefined {
  const { cluster, position } = self;
  if (cluster.clusterUuid !== "" && backendOf(cluster) === "raft") {
    return (
      "the cluster was moving to Raft, and the log no longer shows whether a Raft master took it " +
      "over. If one did, use that master. Otherwise, stop the master with --from-kubernetes, and " +
      `run ${lossCommand}`
    );
  }
  const slots = [...survey.slots.values()].filter(({ marker }) => marker?.kind !== "rewrite");
  const fork = forkText(self, survey.leaseBatch, slots);
  if (fork !== undefined) return fork;
  const written = slots.map((slot) => slot.position);
  const recorded = [self.recordedPosition ?? 0, survey.snapshot?.position ?? 0];
  const highest = Math.max(...recorded, ...written, ...reportedBy(survey));
  if (highest > position) {
    return (
      `the log had reached position ${String(highest)}, but this master has applied it only up to ` +
      `${String(position)}: use a master with a newer state. If there is none, and the cluster has ` +
      `not moved to Raft, run ${lossCommand}`
    );
  }
  if (isNextLost(self, survey)) {
    return (
      `the object after position ${String(position)} was deleted, and may have had changes that this ` +
      `master lacks: use a master with a newer state. If there is none, run ${lossCommand}`
    );
  }
  return undefined;
}

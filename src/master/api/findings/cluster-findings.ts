/**
 * Turns the facts (the cluster state and the health of masters and data nodes, collected by
 * monitor.ts) into findings (problems that `status` shows, with advice), the most severe first.
 */
import { severities } from "../../../common/base/finding-kinds/section.js";
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { noClusterYetPrefix } from "../../cluster/member.js";
import { clusterHealth } from "../../state/health.js";
import { copyFindings } from "./copy-findings.js";
import type { ClusterFacts } from "./facts.js";
import { blockFindings, purgeFindings } from "./index-findings.js";
import { intentFindings } from "./intent-findings.js";
import { lifecycleFindings } from "./lifecycle-findings.js";
import { nodeFindings } from "./node-findings.js";
import { recentLossFindings } from "./loss-findings.js";
import { hasHappened, lossFindings } from "./loss-risks.js";
import { masterFindings } from "./master-findings.js";
import { nodeAccessFindings } from "./node-access.js";
import { protectionFindings } from "./protection-findings.js";
import { snapshotFindings } from "./snapshot-findings.js";
import { counted, timeText } from "../words.js";
import { durationText } from "../../../common/base/text.js";
import type { ClusterState } from "../../../common/model/model.js";
import { featureFindings } from "./feature-findings.js";
import { formatFindings } from "./format-findings.js";
import { heldDeletionFindings } from "./held-deletion-findings.js";
import { retentionFindings } from "./retention-findings.js";

export function clusterFindings(facts: ClusterFacts): Finding[] {
  const { state, movedTo } = facts;
  if (movedTo !== undefined) return [clusterMovedFinding(movedTo, facts)];
  if (state.clusterUuid === "") return [noClusterFinding(facts)];
  const findings = [
    ...masterFindings(facts),
    ...blockFindings(state),
    ...nodeFindings(facts),
    ...nodeAccessFindings(facts),
    ...copyFindings(facts),
    ...intentFindings(facts),
    ...formatFindings(facts),
    ...featureFindings(facts.featureNeeds),
    ...purgeFindings(state, facts.nowMs),
    ...recentLossFindings(state, facts.nowMs),
    ...protectionFindings(state),
    ...lossFindings(facts.losses, (loss) => hasHappened(loss, state)),
    ...snapshotFindings(facts),
    ...retentionFindings(facts.state),
    ...lifecycleFindings(facts),
    ...heldDeletionFindings(facts),
    ...backupFindings(facts),
  ].sort((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity));
  const isCritical = findings.some(({ severity }) => severity === "critical");
  const { redShards } = clusterHealth(state);
  return redShards === 0 || isCritical ? findings : [redShardsFinding(redShards), ...findings];
}

/** Fallback that keeps the status critical if shards are red and no other finding explains it. */
function redShardsFinding(redShardsCount: number): Finding {
  return newFinding("shards_unusable", {
    text: `${counted(redShardsCount, "shard has", "shards have")} no usable copy`,
    commands: ["shard explain", "index list"],
  });
}

/** The last resort, by the backend to which the cluster has moved. */
const lostSideAdvice = {
  raft:
    "Only if no Raft master serves the cluster or can serve it again, stop them all and run " +
    "`quidditch-admin cluster rewrite --accept-data-loss`",
  kubernetes:
    "Only if those masters and their log are lost, and no other masters serve the cluster, run " +
    "`quidditch-admin cluster move --cancel --accept-data-loss`",
} as const;

function clusterMovedFinding(
  movedTo: string,
  { pendingMove, backend, state }: ClusterFacts,
): Finding {
  if (pendingMove === undefined) {
    const text = `These masters no longer serve the cluster: ${movedTo}`;
    return newFinding("cluster_moved", { text, advice: lostSideAdvice[backend] });
  }
  const text = "These masters accept no changes, because a move to the other mode has not ended";
  const { blockedBecause } = pendingMove;
  if (blockedBecause !== undefined) {
    const commands = [
      backend === "raft" ? "cluster rewrite" : "cluster move --cancel --accept-data-loss",
    ];
    return newFinding("cluster_moved", {
      text,
      advice: `The move cannot continue: ${blockedBecause}`,
      commands,
    });
  }
  const advice =
    state.backendMove?.phase === "cancelling"
      ? "The move is being cancelled, which needs the Kubernetes API. This command shows the progress"
      : "Start the masters of the new mode, or cancel the move";
  return newFinding("cluster_moved", { text, advice, commands: ["cluster move --cancel"] });
}

/** Only a warning while the cluster has a leader, because a routine repair must not page anyone. */
function noClusterFinding({ waitsBecause, reachedLeaderId }: ClusterFacts): Finding {
  const reason = waitsBecause?.replace(noClusterYetPrefix, "");
  return newFinding("no_cluster", {
    severity: reachedLeaderId === undefined ? "critical" : "warning",
    text: `This master is not part of a cluster yet: ${reason ?? "it has received no cluster state"}`,
    advice:
      reachedLeaderId === undefined
        ? ""
        : `The leader of the cluster is ${reachedLeaderId}. For the state of the cluster, run \`status\` there`,
    commands: ["member list"],
  });
}

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/** A backup is overdue after this multiple of the usual interval between backups. */
const overdueIntervalsCount = 3;
/**
 * While fewer intervals between backups than this are known, the usual interval is assumed to be at
 * least a day, instead of at least an hour. The first backups are often manual, and say little
 * about the schedule.
 */
const reliableIntervalsCountMin = 10;

export function backupFindings({
  state,
  nowMs,
}: {
  readonly state: Pick<ClusterState, "backups">;
  /** Current wall-clock time, comparable to the timestamps in the cluster state. */
  readonly nowMs: number;
}): Finding[] {
  const times = state.backups.map((backup) => backup.atMs);
  const lastMs = times.at(-1);
  if (lastMs === undefined) return [];
  const intervalMs = usualIntervalMs(times);
  const startedMs = lastMs + overdueIntervalsCount * intervalMs;
  if (nowMs <= startedMs) return [];
  const last = timeText(lastMs);
  const usual = durationText(intervalMs);
  return [
    newFinding("backup_overdue", {
      text: `The last backup was created at ${last}, and the usual interval is ${usual}`,
      consequences: ["If all masters lose their data, later changes of the cluster state are lost"],
      advice: "Check why the regular backups have stopped, and create one now",
      commands: ["backup create DIR"],
      startedMs,
    }),
  ];
}

/**
 * Uses the 90th percentile of the intervals between backups, so that rare long gaps do not count.
 * The median would be too short if several masters create backups shortly after each other.
 */
function usualIntervalMs(times: readonly number[]): number {
  const intervals = times.slice(1).map((atMs, at) => atMs - (times[at] ?? atMs));
  intervals.sort((a, b) => a - b);
  const percentile = intervals[Math.ceil(0.9 * intervals.length) - 1] ?? 0;
  return Math.max(percentile, intervals.length < reliableIntervalsCountMin ? dayMs : hourMs);
}

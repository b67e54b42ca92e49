/**
 * Findings (problems that `status` shows, with advice) about the masters: a missing leader, lost
 * masters, and the problems that each master reports about itself (`own`).
 *
 * If `backend` is `kubernetes`, the masters store their log in the Kubernetes API, so they need no
 * majority. A spare is a Raft learner that is kept to replace a lost voter automatically. `silence`
 * is the reason why a master's API does not respond.
 */
import { hasFlag } from "../../../common/base/finding-kinds.js";
import { type Finding, newFinding } from "../../../common/base/finding.js";
import type { OldMaster, WaitingMaster } from "../../cluster/member.js";
import { compareStrings } from "../../../common/base/sorted.js";
import { commandFor, commandLine, citedCommand } from "../../../common/base/text.js";
import type { ClusterFacts, MasterFacts } from "./facts.js";
import { refusalKind } from "../refused-nodes.js";
import { counted, listed, timeText } from "../words.js";
import type { ServerDeps } from "../deps.js";
import { replaceLostMastersAfterMs } from "../../state/settings/allocation-settings.js";
import { certificateLeftMsMin } from "../limits.js";

/** Under load, it is normal for a follower to be up to this many log entries behind. */
const lagEntriesMax = 1_000;

export function masterFindings(facts: ClusterFacts): Finding[] {
  return [
    ...leaderFindings(facts),
    ...lostMasterFindings(facts),
    ...replacementFindings(facts),
    ...diskFindings(facts),
    ...lagFindings(facts),
    ...silentApiFindings(facts),
    ...reportedFindings(facts),
    ...upgradeFindings(facts),
  ];
}

interface Votes {
  readonly voters: readonly MasterFacts[];
  readonly respondingCount: number;
  readonly neededCount: number;
}

function sortedIds(masters: readonly MasterFacts[]): string[] {
  return masters.map(({ nodeId }) => nodeId).sort();
}

function votesOf({ masters }: ClusterFacts): Votes {
  const voters = masters.filter((master) => master.isVoter);
  return {
    voters,
    respondingCount: voters.filter((master) => master.isResponding).length,
    neededCount: Math.floor(voters.length / 2) + 1,
  };
}

function votesText({ voters, respondingCount, neededCount }: Votes): string {
  const answer = respondingCount === 1 ? "answers" : "answer";
  const needed = counted(neededCount, "is needed", "are needed");
  return `${String(respondingCount)} of ${counted(voters.length, "voting master")} ${answer}, and ${needed}`;
}

function leaderFindings(facts: ClusterFacts): Finding[] {
  if (facts.leaderId !== "") return [];
  const votes = votesOf(facts);
  const silent = votes.voters
    .filter((master) => !master.isResponding)
    .sort((a, b) => compareStrings(a.nodeId, b.nodeId));
  const isOnKubernetes = facts.backend === "kubernetes";
  const reason =
    silent.length === 0 || isOnKubernetes ? (facts.waitsBecause ?? "") : votesText(votes);
  return [
    newFinding("no_leader", {
      text: reason === "" ? "There is no leader" : `There is no leader: ${reason}`,
      consequences: [
        ...silent.map(silenceText),
        "Changes wait, and lost copies are not replaced. Searches continue",
      ],
      advice: silent.length === 0 ? "" : majorityAdvice(silent, votes),
      commands: ["member list"],
      ...certificateRemedy(facts),
      ...(facts.leaderLostMs !== undefined && { startedMs: facts.leaderLostMs }),
    }),
  ];
}

const electionAdvice =
  "A majority runs, and can elect a leader. If it does not, check the disks of these masters, " +
  "and that they reach each other on their Raft ports";
const revivalAdvice =
  "Only if their data is lost for good, follow 'When most masters lost their data' in " +
  "docs/members.md (`quidditch-admin cluster revive`)";

function majorityAdvice(silent: readonly MasterFacts[], votes: Votes): string {
  const stopped = sortedIds(silent.filter((master) => master.hasEmptyDisk !== true));
  const empty = sortedIds(silent.filter((master) => master.hasEmptyDisk === true));
  const mount =
    empty.length === 1
      ? `If the disk of ${listed(empty)} is not mounted, mount it and restart that master`
      : `If the disks of ${listed(empty)} are not mounted, mount them and restart these masters`;
  return [
    ...(stopped.length === 0 ? [] : [`Start ${listed(stopped)}`]),
    ...(empty.length === 0 ? [] : [mount]),
    votes.respondingCount >= votes.neededCount ? electionAdvice : revivalAdvice,
  ].join(". ");
}

/**
 * Returns advice to renew certificates if any are rejected, because the masters then cannot elect a
 * leader even if all of them run.
 */
function certificateRemedy({
  masters,
}: ClusterFacts): Pick<Finding, "advice" | "commands"> | undefined {
  const own = masters.flatMap((master) => master.own ?? []);
  const rejected = own.filter((finding) => hasFlag(finding, "isRejectedByPeers"));
  const silent = masters.filter(({ silence }) => isCertificateProblem(silence));
  if (rejected.length + silent.length === 0) return undefined;
  const renewals = [
    ...rejected.flatMap(({ commands }) => commands),
    ...silent.map(({ nodeId }) => commandFor("tls issue master", nodeId)),
  ];
  return {
    advice: rejected[0]?.advice ?? "Renew the certificates of these masters",
    commands: [...new Set(renewals), "member list"],
  };
}

function silenceText({ nodeId, silence, hasEmptyDisk }: MasterFacts): string {
  if (hasEmptyDisk === true) return `Master ${nodeId} runs with an empty disk, and has no vote`;
  return `Master ${nodeId} does not answer${silence === "" ? "" : `: ${silence}`}`;
}

function lostMasterFindings(facts: ClusterFacts): Finding[] {
  if (facts.leaderId === "") return [];
  const isOnKubernetes = facts.backend === "kubernetes";
  const votes = votesOf(facts);
  const cannotLoseVoter = !isOnKubernetes && votes.respondingCount <= votes.neededCount;
  const consequence = `The cluster stops if one more master is lost: ${votesText(votes)}`;
  const silent = facts.masters.filter((master) => !master.isResponding);
  const findings = silent.map((master): Finding => {
    const { nodeId, isPlaceholder, isSpare } = master;
    const consequences = cannotLoseVoter && !isSpare ? [consequence] : [];
    const waiting = facts.waitingMasters?.find((one) => one.nodeId === nodeId);
    if (waiting !== undefined) return { ...emptyDiskFinding(waiting, master), consequences };
    return newFinding(isPlaceholder ? "master_not_restored" : "master_lost", {
      subjects: [nodeId],
      severity: isSpare ? "info" : "warning",
      text: isPlaceholder
        ? `Master ${nodeId} has not joined since the cluster was restored from a backup`
        : silenceText(master),
      consequences,
      advice: isPlaceholder
        ? "Start it with an empty data directory"
        : lostMasterAdvice(facts, master),
      commands:
        isReplaceable(facts, master) && !isReplacedSoon(facts, master)
          ? ["member list", commandLine`member replace ${nodeId} HOST:9300`]
          : ["member list"],
    });
  });
  const { voters } = votes;
  const isLossReported = silent.some(({ isSpare }) => !isSpare);
  if (isLossReported || !cannotLoseVoter || voters.length === 0) return findings;
  return [
    ...findings,
    newFinding("no_spare_master", {
      subjects: sortedIds(voters),
      text: `The cluster has only ${counted(voters.length, "voting master")}`,
      consequences: ["The cluster stops if a master is lost"],
      advice: "Add masters until there are three, and start each with --join",
      commands: ["member add HOST:9300"],
    }),
  ];
}

function emptyDiskFinding(
  { nodeId, untilMs }: WaitingMaster,
  { peerAddress = "HOST:9300" }: MasterFacts,
): Omit<Finding, "consequences"> {
  const isManual = untilMs === undefined;
  const remedy = isManual
    ? "restart it with --join, and replace it"
    : `wait until it rejoins at ${timeText(untilMs)}, or replace it now`;
  return {
    kind: "master_lost",
    subjects: [nodeId],
    severity: "warning",
    text: `Master ${nodeId} runs with an empty disk, and has no vote`,
    advice: `If the disk is only unmounted, stop ${nodeId}. Otherwise, ${remedy}`,
    // A master that rejoins automatically has its old address.
    commands: [
      "member list",
      commandLine`member replace ${nodeId} ${isManual ? "HOST:9300" : peerAddress}`,
    ],
  };
}

/**
 * Returns findings about the automatic replacement of lost masters, but only while a master does
 * not respond.
 */
function replacementFindings({
  leaderId,
  masters,
  automaticChanges = [],
  waitsForUpgrade = false,
}: ClusterFacts): Finding[] {
  const [text, ...consequences] = automaticChanges.map((sentence) => sentence.replace(/\.$/, ""));
  if (leaderId === "" || masters.every((master) => master.isResponding)) return [];
  const commands = ["member list"];
  const blocked = newFinding("replacement_waits_for_upgrade", {
    text: "The masters run different releases, so a lost master is not replaced",
    advice: "Start the lost master, or install the same release on all masters",
    commands,
  });
  const changes =
    text === undefined
      ? []
      : [newFinding("masters_replaced_automatically", { text, consequences, commands })];
  return [...(waitsForUpgrade ? [blocked] : []), ...changes];
}

function isReplaceable(
  { backend }: ClusterFacts,
  { silence, isPlaceholder }: MasterFacts,
): boolean {
  return backend === "raft" && !isPlaceholder && !isCertificateProblem(silence);
}

/** True if a spare will automatically take over the vote of this lost master. */
function isReplacedSoon({ masters, state }: ClusterFacts, { isVoter }: MasterFacts): boolean {
  const hasSpare = masters.some(({ isSpare, isResponding }) => isSpare && isResponding);
  return isVoter && hasSpare && replaceLostMastersAfterMs(state.settings) > 0;
}

function isCertificateProblem(silenceReason: string): boolean {
  return silenceReason.includes("certificate");
}

function lostMasterAdvice(facts: ClusterFacts, master: MasterFacts): string {
  if (isCertificateProblem(master.silence)) {
    return `Renew its certificate with ${citedCommand(commandFor("quidditch-admin tls issue master", master.nodeId))}`;
  }
  if (!isReplaceable(facts, master)) return "";
  const reason = "'journalctl -u quidditch-master -n 20' on its machine shows the reason";
  if (isReplacedSoon(facts, master)) {
    return `${reason}. If it does not return, a spare master replaces it as a voter: 'quidditch-admin member list' shows when`;
  }
  return (
    `${reason}. Only if its machine or its data is lost for good, start a new master with --join, ` +
    "and replace this one"
  );
}

function diskFindings(facts: ClusterFacts): Finding[] {
  const { voters, neededCount } = votesOf(facts);
  const withSpace = voters.filter(({ disk }) => disk !== "low" && disk !== "full");
  const isRejecting = withSpace.length < neededCount && facts.backend === "raft";
  return (["full", "low"] as const).flatMap((disk): Finding[] => {
    const subjects = sortedIds(facts.masters.filter((master) => master.disk === disk));
    if (subjects.length === 0) return [];
    const masters = subjects.length === 1 ? "master" : "masters";
    return [
      newFinding(disk === "full" ? "master_disk_full" : "master_disk_nearly_full", {
        subjects,
        text: `The disk of the data directory is ${disk === "full" ? "full" : "nearly full"} on ${masters} ${listed(subjects)}`,
        consequences: [
          isRejecting
            ? "The cluster rejects changes until most masters have free disk space"
            : "If most masters have no free disk space, the cluster rejects changes",
        ],
        advice: "Free disk space there",
      }),
    ];
  });
}

function lagFindings({ masters }: ClusterFacts): Finding[] {
  const behind = masters.filter((one) => one.isResponding && one.lagEntriesCount > lagEntriesMax);
  const subjects = sortedIds(behind);
  if (subjects.length === 0) return [];
  return [
    newFinding("master_behind", {
      subjects,
      text: `${counted(subjects.length, "master is", "masters are")} more than ${String(lagEntriesMax)} log entries behind: ${listed(subjects)}`,
      commands: ["member list"],
    }),
  ];
}

function silentApiFindings({ masters }: ClusterFacts): Finding[] {
  return masters
    .filter((master) => master.hasSilentApi)
    .map(({ nodeId, silence }) =>
      newFinding("master_api_unreachable", {
        subjects: [nodeId],
        text: `Master ${nodeId} does not answer on its API port${silence === "" ? "" : `: ${silence}`}`,
        consequences: ["Data nodes and clients cannot use this master"],
        commands: ["member list"],
      }),
    );
}

/** Returns the findings that the masters report about themselves, merging identical ones. */
function reportedFindings({ masters }: ClusterFacts): Finding[] {
  // node-access.ts reports the findings about refused data nodes.
  const merged = mergedReports(masters, ({ kind, text }) =>
    kind === refusalKind ? undefined : `${kind}/${text}`,
  );
  return merged.map(({ finding, names }) => ({ ...finding, subjects: names }));
}

/**
 * Merges the masters' own findings that have the same key, and starts each text with the sorted
 * `names` of these masters. Findings without a key are omitted.
 */
export function mergedReports(
  masters: readonly Pick<MasterFacts, "nodeId" | "own">[],
  keyOf: (finding: Finding) => string | undefined,
): { readonly finding: Finding; readonly names: string[] }[] {
  const groups = new Map<string, { readonly finding: Finding; readonly names: string[] }>();
  for (const { nodeId, own = [] } of masters) {
    for (const finding of own) {
      const key = keyOf(finding);
      if (key === undefined) continue;
      const group = groups.get(key) ?? { finding, names: [] };
      groups.set(key, group);
      group.names.push(nodeId);
    }
  }
  return [...groups.values()].map(({ finding, names }) => {
    names.sort();
    const prefix = `${names.length === 1 ? "Master" : "Masters"} ${listed(names)}`;
    return { finding: { ...finding, text: `${prefix}: ${finding.text}` }, names };
  });
}

function upgradeFindings({ canFinishUpgrade }: ClusterFacts): Finding[] {
  if (!canFinishUpgrade) return [];
  return [
    newFinding("upgrade_unfinished", {
      text: "All masters run the new release, but the upgrade is not finished",
      consequences: ["The cluster does not use the features of the new release"],
      commands: ["upgrade finish"],
    }),
  ];
}

type OwnFindingsDeps = Pick<
  ServerDeps,
  "memberStatus" | "moveAdmin" | "ownFindings" | "warnings" | "distrustedPeers"
>;

/** Returns the findings of a member about itself, which the leader adds to its report. */
export function ownFindings(deps: OwnFindingsDeps): Finding[] {
  const distrusted = deps.distrustedPeers?.() ?? [];
  const warned = (deps.warnings?.() ?? []).map((text) =>
    newFinding(distrusted.includes(text) ? "peer_distrusted" : "master_warning", { text }),
  );
  return [...statusFindings(deps), ...warned, ...(deps.ownFindings?.() ?? [])];
}

function statusFindings({ memberStatus, moveAdmin }: OwnFindingsDeps): Finding[] {
  const { isSuspect, waitsBecause, selfCheck, slowSyncMs } = memberStatus();
  const differingCount = selfCheck?.differingMembersCount ?? 0;
  const own: Finding[] = [];
  if (isSuspect) {
    const text = "Its data is damaged or outdated, and it copies everything from the other masters";
    own.push(newFinding("master_data_distrusted", { text }));
  }
  if (waitsBecause !== undefined) {
    const text = `It does not take part in the cluster: ${waitsBecause}`;
    own.push(newFinding("master_waiting", { text }));
  }
  if (differingCount > 0) {
    const text = `Its state differs from that of ${counted(differingCount, "other master")}`;
    const advice = "Keep all masters running until the difference is resolved";
    own.push(newFinding("master_state_differs", { text, advice }));
  }
  if (slowSyncMs !== undefined) own.push(slowDiskFinding(slowSyncMs));
  if (moveAdmin?.isMoving === true) {
    const text = "It is moving the cluster between Raft and Kubernetes";
    const advice = "Keep all masters running until the move has ended";
    own.push(newFinding("cluster_moving", { text, advice }));
  }
  return [...own, ...(selfCheck?.oldMasters ?? []).map(oldMasterFinding)];
}

function slowDiskFinding(waitedMs: number): Finding {
  return newFinding("master_disk_slow", {
    text: `The disk is slow: the log has waited up to ${String(Math.round(waitedMs / 1000))} s for a sync`,
    consequences: ["Changes and elections wait for the disks of most masters"],
    advice: "Move other load off this disk, or move the data directory to a faster one",
  });
}

function oldMasterFinding({ nodeId, address, rejoins }: OldMaster): Finding {
  const text = `Rejected the old master ${nodeId} at ${address}, whose data is from before the cluster was revived, restored or moved`;
  const shared = { kind: "old_master" as const, text, subjects: [], commands: ["member list"] };
  if (rejoins) {
    const advice = "Keep it running: it moves its data to set-aside/ and rejoins automatically";
    return { ...shared, severity: "warning", consequences: [], advice };
  }
  return {
    ...shared,
    severity: "critical",
    consequences: ["Changes that the old masters have accepted are not part of this cluster"],
    advice:
      "Stop all old masters, and move the contents of their data directories to another folder. " +
      "Then start those that you still need with --join",
  };
}

/**
 * Returns the problems of this master that make it unsafe to stop another one. `upgrade check`
 * shows them. They are plain texts, so that older releases without support for findings can show
 * them too.
 */
export function stopObstacles(
  deps: OwnFindingsDeps & Pick<ServerDeps, "certificateLeftMs">,
): string[] {
  const own = ownFindings(deps).filter((finding) => hasFlag(finding, "isStopObstacle"));
  const { selfCheck } = deps.memberStatus();
  const leftMs = deps.certificateLeftMs?.() ?? Infinity;
  const fullness =
    selfCheck?.diskCritical === true ? "full, and it accepts no changes" : "nearly full";
  return [
    ...own.map(({ text }) => text),
    ...(selfCheck?.diskLow === true
      ? [`The disk of its data directory is ${fullness}: free disk space there`]
      : []),
    ...(leftMs > 0 && leftMs < certificateLeftMsMin
      ? ["Its certificate expires within a day: renew it"]
      : []),
  ];
}

/** Findings about repositories and snapshot policies, and the newest restorable states. */
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { commandFor, commandLine } from "../../../common/base/text.js";
import type { PolicyHealth, RepositoryHealth, SnapshotHealth } from "../../leader/controller.js";
import type { RestorePoint__Output } from "../../../common/generated/quidditch/master/RestorePoint.js";
import type {
  SnapshotPolicy,
  TaskResult,
  TaskStatus,
  Schedule,
} from "../../../common/model/snapshot-policy.js";
import { listed, shardText, timeText } from "../words.js";
import type { ClusterFacts } from "./facts.js";
import { counted } from "../../../common/base/counted.js";

type Facts = Pick<ClusterFacts, "state" | "nowMs" | "snapshots">;

const minuteMs = 60_000;
const snapshotGraceMs = 60 * minuteMs;
const testGraceMs = 24 * 60 * minuteMs;
/** Both exceed the 15 minutes that an index can wait for an extra snapshot. */
const uploadGraceMs = 20 * minuteMs;
const newIndexGraceMs = 30 * minuteMs;

export function snapshotFindings(facts: Facts): Finding[] {
  const { state, snapshots } = facts;
  if (snapshots === undefined) return [];
  const { wallMs, policyMs } = snapshots;
  const ofPolicies = snapshots.policies.flatMap((health) => {
    const policy = state.snapshotPolicies.get(health.name);
    if (policy === undefined) return [];
    if (!policy.isEnabled) return [stoppedFinding(policy, snapshots)];
    return [
      creationFinding(policy, health, policyMs),
      uploadFinding(health, wallMs),
      unprotectedFinding(policy, health, facts, policyMs),
      testFinding(policy, health, policyMs),
      deletionFinding(policy),
      lateDeletionFinding(policy, health),
    ];
  });
  return [
    ...snapshots.repositories.flatMap((one) => [unreachableFinding(one), unreadableFinding(one)]),
    ...withoutPolicy(snapshots).map(manualFinding),
    ...ofPolicies,
  ].filter((finding) => finding !== undefined);
}

/** Returns one point for each enabled policy, and for each writable repository without one. */
export function restorePoints({ state, snapshots }: Facts): RestorePoint__Output[] {
  const writable = [...state.repositories.values()].filter((one) => !one.isReadOnly);
  if (snapshots === undefined) return writable.map(({ name }) => unknownPoint(name));
  const ofPolicies = snapshots.policies
    .filter(({ isEnabled }) => isEnabled)
    .map(({ name, repository, isKnown, restorableAtMs = 0, unprotected }) => ({
      repository,
      policy: name,
      is_known: isKnown,
      restorable_at_ms: isKnown ? Math.floor(restorableAtMs) : 0,
      tested_at_ms: state.snapshotPolicies.get(name)?.tasks.test.lastSuccess?.endedAtMs ?? 0,
      missing_indices_count: isKnown ? unprotected.length : 0,
    }));
  const others = withoutPolicy(snapshots)
    .filter(({ name }) => writable.some((one) => one.name === name))
    .map(({ name, isLoaded, newestSuccess }) => ({
      ...unknownPoint(name),
      is_known: isLoaded,
      restorable_at_ms: newestSuccess?.startedAtMs ?? 0,
    }));
  return [...ofPolicies, ...others];
}

function unknownPoint(repository: string): RestorePoint__Output {
  return {
    repository,
    policy: "",
    is_known: false,
    restorable_at_ms: 0,
    tested_at_ms: 0,
    missing_indices_count: 0,
  };
}

function withoutPolicy({ repositories, policies }: SnapshotHealth): RepositoryHealth[] {
  const used = new Set(policies.filter((one) => one.isEnabled).map((one) => one.repository));
  return repositories.filter(({ name }) => !used.has(name));
}

function unreachableFinding({ name, problem }: RepositoryHealth): Finding | undefined {
  if (problem === undefined) return undefined;
  return newFinding("repository_unreachable", {
    subjects: [name],
    text: `Requests to repository ${name} fail: ${problem.message}`,
    consequences: ["Snapshots and restores can fail. Writes and searches continue"],
    advice: "Check the mount or the bucket, its free space, and the settings of the data nodes",
    commands: ["snapshot status"],
    startedMs: problem.sinceMs,
  });
}

function unreadableFinding({ name, unreadable: [first] }: RepositoryHealth): Finding | undefined {
  if (first === undefined) return undefined;
  return newFinding("snapshot_unreadable", {
    subjects: [name],
    text: `Snapshot ${first.name} in repository ${name} cannot be read: ${first.reason}`,
    consequences: ["It cannot be restored, and no space is freed in the repository"],
    advice: "Repair the object, or delete the snapshot",
    commands: [commandFor("snapshot delete", first.id, commandLine`--repository ${name}`)],
  });
}

function manualFinding({ name, newest, newestSuccess }: RepositoryHealth): Finding | undefined {
  if (newest === undefined || newest.id === newestSuccess?.id) return undefined;
  return newFinding("snapshot_failed", {
    subjects: [name],
    text: `The last snapshot in repository ${name} is incomplete: ${newest.name}`,
    consequences: newest.failures
      .slice(0, 1)
      .map((one) => `It lacks ${shardText(one.indexName, one.number)}: ${one.reason}`),
    advice: "Correct the cause, and take another snapshot",
    commands: [commandLine`snapshot create --repository ${name}`],
    startedMs: newest.endedAtMs,
  });
}

function stoppedFinding({ name, creation }: SnapshotPolicy, { policies }: SnapshotHealth): Finding {
  return newFinding("snapshot_policy_stopped", {
    subjects: [name],
    severity: policies.some(({ isEnabled }) => isEnabled) ? "info" : "warning",
    text: `Snapshot policy ${name} is stopped`,
    consequences: ["It takes no snapshots, and uploads no new writes"],
    advice: "Start it, or delete it",
    commands: [
      commandLine`snapshot schedule ${namedWhen(creation)} --policy ${name}`,
      commandFor("snapshot unschedule", name),
    ],
  });
}

function creationFinding(
  { name, tasks }: SnapshotPolicy,
  { snapshotDueAtMs: dueAtMs = Infinity }: PolicyHealth,
  nowMs: number,
): Finding | undefined {
  const failure = currentFailure(tasks.creation);
  if (failure !== undefined) {
    return newFinding("snapshot_failed", {
      subjects: [name],
      text: `The last snapshot of policy ${name} has failed: ${failure.detail}`,
      advice: "Correct the cause, and take another snapshot",
      commands: [runCommand(name)],
      startedMs: failure.endedAtMs,
    });
  }
  if (nowMs <= dueAtMs + snapshotGraceMs + 2 * lastDurationMs(tasks.creation)) return undefined;
  return newFinding("snapshot_overdue", {
    subjects: [name],
    text: `A snapshot of policy ${name} was due at ${timeText(dueAtMs)}, and has not succeeded`,
    commands: ["snapshot list"],
    startedMs: dueAtMs,
  });
}

function uploadFinding(health: PolicyHealth, nowMs: number): Finding | undefined {
  const { name, isKnown, restorableAtMs = nowMs, lagging } = health;
  if (!isKnown || lagging === undefined || nowMs - restorableAtMs <= uploadGraceMs) {
    return undefined;
  }
  const reason = lagging.reason === "" ? "" : `: ${lagging.reason}`;
  const { indexName } = lagging;
  const what = indexName === "" ? "changes of the metadata" : `new writes of index ${indexName}`;
  return newFinding("log_not_uploaded", {
    subjects: [name],
    text: `Policy ${name} has not uploaded the ${what}${reason}`,
    consequences: [`Writes after ${timeText(restorableAtMs)} may not be restorable`],
    advice: "Check the repository and the index, and take a snapshot",
    commands: [
      indexName === "" ? "snapshot status" : commandFor("index show", indexName),
      runCommand(name),
    ],
    startedMs: restorableAtMs,
  });
}

function unprotectedFinding(
  { name, updatedAtMs }: SnapshotPolicy,
  { isKnown, unprotected }: PolicyHealth,
  { state, nowMs }: Facts,
  policyMs: number,
): Finding | undefined {
  const limitMs = nowMs - newIndexGraceMs;
  if (!isKnown || Math.abs(policyMs - updatedAtMs) <= newIndexGraceMs) return undefined;
  const old = unprotected.filter((one) => (state.indices.get(one)?.createdAtMs ?? nowMs) < limitMs);
  if (old.length === 0) return undefined;
  return newFinding("indices_without_snapshot", {
    subjects: [name],
    text: `Policy ${name} has no snapshot of ${listed(old)}`,
    advice: "Take a snapshot, unless one is running",
    commands: ["snapshot status", runCommand(name)],
  });
}

function testFinding(
  { name, tasks }: SnapshotPolicy,
  { testDueAtMs: dueAtMs = Infinity }: PolicyHealth,
  nowMs: number,
): Finding | undefined {
  const testCommand = commandLine`snapshot test --policy ${name}`;
  const failure = currentFailure(tasks.test);
  if (failure !== undefined) {
    return newFinding("restore_test_failed", {
      subjects: [name],
      text: `The last restore test of policy ${name} has failed: ${failure.detail}`,
      advice: "Take a snapshot, which uploads damaged shards again, and test it",
      commands: [runCommand(name), testCommand],
      startedMs: failure.endedAtMs,
    });
  }
  if (nowMs <= dueAtMs + testGraceMs + 2 * lastDurationMs(tasks.test)) return undefined;
  return newFinding("restore_test_overdue", {
    subjects: [name],
    text: `A restore test of policy ${name} was due at ${timeText(dueAtMs)}, and has not succeeded`,
    commands: [testCommand],
    startedMs: dueAtMs,
  });
}

function deletionFinding({ name, deletion, tasks }: SnapshotPolicy): Finding | undefined {
  const failure = currentFailure(tasks.deletion);
  if (deletion === undefined || failure === undefined) return undefined;
  return newFinding("snapshot_deletion_failed", {
    subjects: [name],
    text: `Policy ${name} could not delete its expired snapshots: ${failure.detail}`,
    advice: "Correct the cause. The policy tries again on its schedule",
    commands: ["snapshot list"],
    startedMs: failure.endedAtMs,
  });
}

function lateDeletionFinding(
  { name }: SnapshotPolicy,
  { announced }: PolicyHealth,
): Finding | undefined {
  if (announced === undefined) return undefined;
  const { names, untilMs } = announced;
  return newFinding("late_snapshot_deletion", {
    subjects: [name],
    text: `Policy ${name} will delete ${counted(names.length, "snapshot")} at ${timeText(untilMs)}: ${listed(names)}`,
    consequences: ["The deletion is overdue, which can follow a change of the policy or the clock"],
    advice:
      "To keep the snapshots, correct the clock or the policy before that time. The command deletes the policy, and keeps its snapshots",
    commands: [commandFor("snapshot unschedule", name)],
  });
}

/** The command takes only five fields. */
function namedWhen(creation: Schedule | undefined): string {
  return creation?.cron.trim().split(/\s+/).length === 5 ? creation.cron : "daily";
}

function currentFailure({ failuresCount, lastFailure }: TaskStatus): TaskResult | undefined {
  return failuresCount === 0 ? undefined : lastFailure;
}

function lastDurationMs({ lastSuccess }: TaskStatus): number {
  return lastSuccess === undefined ? 0 : lastSuccess.endedAtMs - lastSuccess.startedAtMs;
}

function runCommand(policy: string): string {
  return commandLine`snapshot create --policy ${policy}`;
}

/** The rules for repositories, snapshot jobs and policies that concurrent commands could break. */
import { expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { hashText } from "../../../../src/master/cluster/machine/machine-codec.js";
import type { MachineState } from "../../../../src/master/cluster/machine/machine.js";
import { afterLostEntries } from "../../../../src/master/kubernetes/log/edited-state.js";
import { type Command, validateCommand } from "../../../../src/master/state/commands.js";
import { hashState } from "../../../../src/master/state/encoding/hash.js";
import { limits } from "../../../../src/common/model/limits.js";
import type { SnapshotOutcome } from "../../../../src/common/model/repository.js";
import type { SnapshotPolicy } from "../../../../src/common/model/snapshot-policy.js";
import { withSnapshotsStopped } from "../../../../src/master/state/snapshots/outdated-jobs.js";
import { nextRunOf } from "../../../../src/master/state/snapshots/policy-runs.js";
import {
  clusterWithRepository,
  indexRestore,
  policySet,
  repositorySet,
  snapshotCreate,
  snapshotDelete,
  snapshotNode,
} from "../../../support/state/snapshot-commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import { deletionHold } from "../../../../src/master/state/settings/held-deletions.js";

const removal: Command = { kind: "repository.delete", name: "backups" };
const relocation = repositorySet({
  location: { type: "s3", client: "default", bucket: "b", basePath: "" },
});
const start = (id: string): Command => ({ kind: "snapshot.start", epoch: 1, id });
const deleted = (...ids: string[]): Command => ({ kind: "snapshot.deleted", epoch: 1, ids });

function finish(id: string, outcome: SnapshotOutcome = "success"): Command {
  return { kind: "snapshot.finish", epoch: 1, id, outcome, detail: "" };
}

function create(cluster: StateFixture, name: string): string {
  return cluster.ok(snapshotCreate(cluster.state, name)).indexUuid;
}

function policyOf({ state }: StateFixture): SnapshotPolicy {
  return assertDefined(state.snapshotPolicies.get("daily"), "the policy");
}

it("feature version 21 accepts nothing of snapshots", () => {
  const cluster = new StateFixture();
  cluster.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c", featureVersion: 21 });
  const { state } = cluster;
  const ofJobs = [
    snapshotCreate(state, "a"),
    start("a"),
    finish("a"),
    snapshotDelete(state, "a"),
    deleted("a"),
  ];
  for (const command of [
    snapshotNode("n1"),
    repositorySet(),
    removal,
    policySet(),
    indexRestore(state),
    ...ofJobs,
  ]) {
    expect(cluster.rejects(command, "wrong_state").message).toContain("upgrade finish");
  }
});

it("rejects values that members could not decode, and IDs that are paths", () => {
  const { state } = clusterWithRepository();
  for (const command of [
    repositorySet({ keepDeletedMs: 0.5 }),
    repositorySet({ name: "" }),
    policySet({ creation: { cron: "", timeZone: "", timeLimitMs: -1 } }),
    policySet({ description: "x".repeat(limits.snapshotSpecLengthMax) }),
    snapshotDelete(state, "../a"),
    indexRestore(state, { createdAtMs: NaN }),
  ]) {
    expect(validateCommand(command)?.code).toBe("invalid_argument");
  }
});

it("runs one snapshot of a repository at a time, and a cancellation starts the next", () => {
  const cluster = clusterWithRepository();
  const [first, second] = [create(cluster, "a"), create(cluster, "b")];
  cluster.ok(start(first));
  cluster.unchanged(start(first));
  cluster.rejects(start(second), "snapshot_in_use");
  cluster.unchanged(deleted(first));
  cluster.ok(snapshotDelete(cluster.state, first));
  cluster.rejects(finish(first), "snapshot_not_found");
  cluster.ok(start(second));
  cluster.ok(deleted(first, first));
  expect([...cluster.state.snapshotJobs.keys()]).toEqual([second]);
});

it("rejects the commands of a deposed leader", () => {
  const cluster = clusterWithRepository();
  cluster.ok(policySet());
  const id = create(cluster, "a");
  const run = nextRunOf(policyOf(cluster), "creation", 1);
  const scheduled = [
    snapshotCreate(cluster.state, "b"),
    snapshotDelete(cluster.state, id),
    { kind: "snapshotPolicy.ran" } as const,
  ];
  cluster.epoch = 2;
  for (const command of [start(id), finish(id), deleted(id)])
    cluster.rejects(command, "wrong_state");
  for (const command of scheduled) cluster.rejects({ ...command, run }, "wrong_state");
});

it("rejects a name that another snapshot has taken since the request listed the repository", () => {
  const cluster = clusterWithRepository();
  const late = snapshotCreate(cluster.state, "a");
  const id = create(cluster, "a");
  cluster.rejects(late, "invalid_snapshot_name");
  cluster.ok(finish(id));
  cluster.rejects(late, "invalid_snapshot_name");
  const ids = Array.from({ length: limits.endedJobsCountMax }, (_, at) => `s${at}`);
  cluster.ok(snapshotDelete(cluster.state, ...ids));
  cluster.ok(deleted(...ids));
  cluster.rejects(late, "version_conflict");
});

it("keeps the repository of an unfinished snapshot, but not that of a pending deletion", () => {
  const cluster = clusterWithRepository();
  const id = create(cluster, "a");
  for (const command of [removal, relocation, repositorySet({ isReadOnly: true })]) {
    cluster.rejects(command, "snapshot_in_use");
  }
  cluster.ok(repositorySet({ snapshotBytesPerSecondMax: 1000 }));
  cluster.ok(snapshotDelete(cluster.state, id));
  cluster.ok(removal);
  expect(cluster.state.snapshotJobs.size).toBe(0);
  cluster.rejects(snapshotCreate(cluster.state, "b"), "repository_not_found");
});

it("allows a second name for a location only if one of them is read-only", () => {
  const cluster = clusterWithRepository();
  cluster.unchanged(repositorySet());
  cluster.rejects(repositorySet({ name: "twin" }), "invalid_argument");
  cluster.ok(repositorySet({ isReadOnly: true }));
  cluster.ok(repositorySet({ name: "twin" }));
  cluster.rejects(snapshotCreate(cluster.state, "a"), "wrong_state");
  cluster.rejects(snapshotDelete(cluster.state, "a"), "wrong_state");
});

it("keeps a snapshot and its repository while an index is restored from it", () => {
  const cluster = clusterWithRepository();
  cluster.ok(indexRestore(cluster.state));
  const commands = [snapshotDelete(cluster.state, "s0", "s1"), relocation, removal];
  for (const command of commands) cluster.rejects(command, "snapshot_in_use");
  cluster.ok(snapshotDelete(cluster.state, "s0"));
  cluster.assign("logs", 0, "n1");
  cluster.start("logs", 0);
  for (const command of commands) cluster.ok(command);
});

it("rejects a restore whose snapshot or location has gone since the request read it", () => {
  const cluster = clusterWithRepository();
  const late = indexRestore(cluster.state);
  cluster.ok(snapshotDelete(cluster.state, "s1"));
  cluster.rejects(late, "snapshot_not_found");
  cluster.ok(deleted("s1"));
  cluster.rejects(late, "snapshot_not_found");
  cluster.ok(relocation);
  cluster.rejects(late, "version_conflict");
});

it("records each run of a policy once, with its result", () => {
  const cluster = clusterWithRepository();
  cluster.ok(policySet());
  const { version } = policyOf(cluster);
  for (const outcome of ["failed", "success", "partial"] as const) {
    const run = nextRunOf(policyOf(cluster), "creation", 1);
    const id = cluster.ok({ ...snapshotCreate(cluster.state, outcome), run }).indexUuid;
    cluster.rejects({ ...snapshotCreate(cluster.state, "again"), run }, "version_conflict");
    cluster.ok(finish(id, outcome));
  }
  const extra = {
    ...snapshotCreate(cluster.state, "extra"),
    run: nextRunOf(policyOf(cluster), "extra", 1),
  };
  const id = cluster.ok(extra).indexUuid;
  cluster.ok({
    ...snapshotDelete(cluster.state, id),
    run: nextRunOf(policyOf(cluster), "deletion", 1),
  });
  const result = {
    isSuccess: true,
    startedAtMs: 1,
    snapshotId: "s1",
    snapshotName: "first",
    detail: "",
  };
  cluster.ok({ kind: "snapshotPolicy.ran", run: nextRunOf(policyOf(cluster), "test", 1), result });
  cluster.ok({ ...policySet({ description: "edited" }), expectedVersion: version });
  expect(policyOf(cluster).tasks).toMatchObject({
    creation: { runsCount: 3, failuresCount: 1, lastSuccess: { snapshotName: "success" } },
    extra: { runsCount: 1, lastFailure: { detail: "the snapshot was cancelled" } },
    deletion: { runsCount: 1, lastSuccess: { detail: "deleted 1 snapshot" } },
    test: { runsCount: 1, lastSuccess: { snapshotId: "s1" } },
  });
  cluster.ok(policySet({ repository: "other" }));
  expect(policyOf(cluster).tasks.creation.lastSuccess).toBeUndefined();
});

it("rejects a run or an edit of a policy that has changed since it was read", () => {
  const cluster = clusterWithRepository();
  cluster.ok({ ...policySet(), expectedVersion: 0 });
  cluster.rejects({ ...policySet(), expectedVersion: 0 }, "version_conflict");
  const run = nextRunOf(policyOf(cluster), "deletion", 1);
  const late = [
    { ...snapshotDelete(cluster.state, "s1"), run },
    { ...policySet(), expectedVersion: run.policyVersion },
  ];
  cluster.ok({ kind: "snapshotPolicy.enable", name: "daily", isEnabled: false });
  for (const command of late) cluster.rejects(command, "version_conflict");
  cluster.ok({ kind: "snapshotPolicy.delete", name: "daily" });
  for (const command of late) cluster.rejects(command, "policy_not_found");
});

it("an outdated state keeps only deletions, and a test copy runs nothing", () => {
  const cluster = clusterWithRepository();
  cluster.ok(policySet());
  cluster.ok(start(create(cluster, "a")));
  cluster.ok(snapshotDelete(cluster.state, "s1"));
  const { state } = cluster;
  const next = afterLostEntries(
    {
      cluster: state,
      hash: hashState(state, hashText),
      timeMs: 0,
    } as MachineState,
    1000,
  );
  expect(deletionHold(next.cluster.settings, 2000)?.sinceMs).toBe(1000);
  expect([...next.cluster.snapshotJobs.keys()]).toEqual(["s1"]);
  expect(next.hash).toBe(hashState(next.cluster, hashText));
  const copy = withSnapshotsStopped(state);
  expect([copy.snapshotJobs.size, copy.snapshotPolicies.get("daily")?.isEnabled]).toEqual([
    0,
    false,
  ]);
});

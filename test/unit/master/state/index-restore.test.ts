/** An index that is restored from a snapshot: its creation, its placement and its requests. */
import { expect, it } from "vitest";

import {
  progressOf,
  recoveriesOf,
} from "../../../../src/master/api/opensearch/responses/recoveries.js";
import type { ReportedShard } from "../../../../src/master/leader/requests/data-node.js";
import {
  type Reconciled,
  reconcileShard,
} from "../../../../src/master/leader/requests/shard-reconciler.js";
import { reconcileRestoredState } from "../../../../src/master/leader/restore/restored-state.js";
import { decideCapabilities } from "../../../../src/master/placement/rules/node-state.js";
import type { Command } from "../../../../src/master/state/commands.js";
import type { RecoverySource } from "../../../../src/common/model/model.js";
import {
  nodeContextOf,
  planOnce,
  reportedCopy,
} from "../../../support/data-nodes/report-builders.js";
import { nodeQuestion } from "../../../support/placement/rule-inputs.js";
import {
  engineNode,
  failedItem,
  indexCreate,
  nodeOffline,
} from "../../../support/state/commands.js";
import {
  clusterWithRepository,
  indexRestore,
  snapshotNode,
} from "../../../support/state/snapshot-commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const close = { kind: "index.state", name: "logs", state: "closed" } as const;
const deletion = { kind: "index.delete", name: "logs" } as const;

/** Returns a cluster in which n1 restores the primary. */
function restoring(): StateFixture {
  const cluster = clusterWithRepository();
  cluster.ok(indexRestore(cluster.state));
  cluster.assign("logs", 0, "n1");
  return cluster;
}

function assign(
  cluster: StateFixture,
  slot: number,
  nodeId: string,
  source: RecoverySource,
): Command {
  const allocationId = cluster.freshId();
  return cluster.assignCommand("logs", { action: "assign", slot, nodeId, allocationId, source });
}

function undelete(cluster: StateFixture): Command {
  return { kind: "index.undelete", uuid: cluster.index("logs").uuid, withoutAliases: false };
}

/** Returns the allocator's assignments after all delays. */
function planned(cluster: StateFixture): object[] {
  return planOnce(cluster, { nowMs: 1e9 }).batches.flatMap(({ assignments }) => assignments);
}

function reconciled(cluster: StateFixture, nodeId = "n1"): Reconciled {
  return reconcileShard(nodeContextOf(cluster, nodeId, []), "logs/0");
}

function restoredMasters(
  cluster: StateFixture,
  copy: ReportedShard,
  isComplete: boolean,
): StateFixture {
  const steps = reconcileRestoredState(cluster.state, new Map([["n1", [copy]]]), {
    nowMs: 1,
    isComplete,
  });
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return StateFixture.from(step.value.cluster, cluster);
}

it.each<[string, (cluster: StateFixture) => Command[]]>([
  ["the loss of its node", () => [nodeOffline("n1")]],
  [
    "a failure and a retry",
    (cluster) => [
      {
        kind: "shard.failed",
        epoch: 1,
        items: [failedItem(cluster.ref("logs"), cluster.copy("logs", 0).allocationId)],
      },
      { kind: "shard.retry", shards: [cluster.ref("logs")] },
    ],
  ],
  ["a cancellation", (cluster) => [cluster.assignCommand("logs", { action: "cancel", slot: 0 })]],
  ["an undelete", (cluster) => [deletion, undelete(cluster)]],
  ["closing and opening", () => [close, nodeOffline("n1"), { ...close, state: "open" }]],
  [
    "more replicas",
    () => [
      nodeOffline("n1"),
      { kind: "index.settings", name: "logs", patch: { numberOfReplicas: 2 } },
    ],
  ],
])("restores the primary again after %s, and creates no empty copy", (_, commandsOf) => {
  const cluster = restoring();
  cluster.ok(snapshotNode("n3"));
  for (const command of commandsOf(cluster)) cluster.ok(command);
  expect(planned(cluster)).toMatchObject([{ slot: 0, source: "snapshot" }]);
  cluster.rejects(assign(cluster, 0, "n2", "empty"), "wrong_state");
  cluster.ok(assign(cluster, 0, "n2", "snapshot"));
  for (const source of ["empty", "snapshot", "peer"] as const) {
    cluster.rejects(assign(cluster, 1, "n3", source), "wrong_state");
  }
  expect(planned(cluster)).toEqual([]);
  cluster.start("logs", 0);
  expect(planned(cluster)).toMatchObject([{ source: "peer" }]);
});

it("never restores a shard again that may have accepted writes", () => {
  const cluster = restoring();
  cluster.start("logs", 0);
  cluster.ok(nodeOffline("n1"));
  expect(planned(cluster)).toEqual([]);
  cluster.rejects(assign(cluster, 0, "n2", "snapshot"), "wrong_state");
});

it("uses only a capable node with the engine of the snapshot, and keeps the disk format", () => {
  const cluster = clusterWithRepository();
  cluster.ok(engineNode("old", 2, "other-1"));
  cluster.ok(indexRestore(cluster.state, { engineKind: "other-1" }));
  expect(planned(cluster)).toEqual([]);
  expect(decideCapabilities(nodeQuestion(cluster, "old", { slot: 0 })).code).toBe("no_snapshots");
  for (const nodeId of ["n1", "old"])
    cluster.rejects(assign(cluster, 0, nodeId, "snapshot"), "wrong_state");
  cluster.ok(snapshotNode("new", "other-1"));
  expect(planned(cluster)).toMatchObject([{ nodeId: "new" }]);
  cluster.assign("logs", 0, "new");
  expect(cluster.index("logs").formats).toBeUndefined();
});

it("fails the copy on a node that went back to an older release", () => {
  const cluster = restoring();
  expect(reconciled(cluster).shardRequest).toMatchObject({
    source: "snapshot",
    snapshot: { repository: { name: "backups" }, origin: { snapshotId: "s1" } },
  });
  cluster.ok(engineNode("n1", 1));
  expect(reconciled(cluster).failed?.detail).toContain("cannot restore");
  cluster.rejects(cluster.startCommand("logs", 0), "wrong_state");
});

it("fails a restore that makes no progress", () => {
  const cluster = restoring();
  const copy = reportedCopy(cluster, "logs", 0);
  const context = nodeContextOf(cluster, "n1", [copy], { idleIds: [copy.allocationId] });
  expect(reconcileShard(context, "logs/0").failed?.detail).toContain("no progress");
});

it("names the repository that was removed while the index was deleted", () => {
  const cluster = restoring();
  const removal = { kind: "repository.delete", name: "backups" } as const;
  for (const command of [deletion, removal, undelete(cluster)]) cluster.ok(command);
  cluster.assign("logs", 0, "n1");
  expect(reconciled(cluster).failed?.detail).toContain("[backups] is missing");
});

it("records the loss if an operator forces an empty primary", () => {
  const cluster = restoring();
  cluster.ok(nodeOffline("n1"));
  const forced = { slot: 0, nodeId: "n2", allocationId: "forced", acceptDataLoss: true };
  cluster.ok(cluster.assignCommand("logs", { action: "emptyPrimary", ...forced }));
  expect(reconciled(cluster, "n2").shardRequest).toMatchObject({
    source: "empty",
    acceptDataLoss: true,
  });
  cluster.start("logs", 0);
  expect(cluster.state.losses).toMatchObject([{ indexName: "logs", source: "empty" }]);
});

it("restored masters repeat a restore only if no node can have finished it", () => {
  const cluster = restoring();
  const copy = reportedCopy(cluster, "logs", 0, { allocationId: "later", primaryTerm: 2 });
  const repeated = restoredMasters(cluster, copy, true);
  expect(planned(repeated)).toMatchObject([{ slot: 0, source: "snapshot" }]);
  expect(repeated.shard("logs").superseded).toEqual([{ nodeId: "n1", allocationId: "later" }]);
  expect(planned(restoredMasters(cluster, copy, false))).toEqual([]);
  const finished = restoredMasters(cluster, { ...copy, phase: "started" }, true);
  expect(finished.shard("logs").inSync).toEqual(["later"]);
});

it("replaces only a closed index without a delete block, which can be undeleted", () => {
  const cluster = clusterWithRepository();
  const block = (value: string): Command => ({
    kind: "index.settings",
    name: "logs",
    patch: { custom: { "index.blocks.delete": value } },
  });
  cluster.startedIndex("logs", 1, 2);
  const { uuid } = cluster.index("logs");
  const restore = indexRestore(cluster.state);
  cluster.rejects(restore, "restore_rejected");
  for (const command of [close, block("true")]) cluster.ok(command);
  cluster.rejects(restore, "wrong_state");
  cluster.ok(block("false"));
  expect(cluster.ok(restore).indexUuid).not.toBe(uuid);
  expect(cluster.index("logs")).toMatchObject({
    state: "open",
    createdAtMs: 500,
    shards: [{ everStarted: false }],
  });
  cluster.ok({ kind: "index.undelete", uuid, withoutAliases: false, name: "earlier" });
});

it("keeps the write index of each alias", () => {
  const cluster = clusterWithRepository();
  const writes = { isWriteIndex: true };
  const aliases = { marked: "", only: "" };
  cluster.ok(indexCreate("live", {}, { aliases, aliasOptions: { marked: writes } }));
  const { state } = cluster;
  cluster.ok(
    indexRestore(cluster.state, {
      aliases: { ...aliases, free: "", read: "" },
      aliasOptions: { marked: writes, free: writes },
    }),
  );
  cluster.ok(indexRestore(state, { name: "next", aliases: { read: "", own: "" } }));
  cluster.ok(indexRestore(cluster.state, { name: "later", aliases: { own: "" } }));
  expect(cluster.index("next").aliasOptions).toEqual({ own: writes });
  expect(cluster.index("live").aliasOptions).toEqual({ marked: writes, only: writes });
  expect(cluster.index("logs").aliasOptions).toEqual({
    marked: { isWriteIndex: false },
    free: writes,
  });
});

it("lists a primary that waits for its restore as a recovery", () => {
  const cluster = clusterWithRepository();
  cluster.ok(indexRestore(cluster.state));
  const listed = recoveriesOf(cluster.index("logs"), { state: cluster.state, stats: new Map() });
  expect([...listed]).toMatchObject([{ type: "SNAPSHOT", stage: "INIT", isDone: false }]);
});

it("lists the restore as a recovery, with the bytes that the node reports", () => {
  const cluster = restoring();
  const reported = new Map([["logs/0/n1", { done: 30, total: 40 }]]);
  const listed = (): object[] =>
    [...recoveriesOf(cluster.index("logs"), { state: cluster.state, stats: new Map() })].map(
      (recovery) => ({ ...recovery, ...progressOf(recovery, reported) }),
    );
  const restore = { type: "SNAPSHOT", origin: { snapshotName: "first" } };
  expect(listed()).toMatchObject([{ ...restore, isDone: false, doneBytes: 30, totalBytes: 40 }]);
  cluster.start("logs", 0);
  cluster.assign("logs", 1, "n2");
  cluster.start("logs", 1);
  expect(listed()).toMatchObject([
    { ...restore, isDone: true },
    { type: "PEER", origin: undefined },
  ]);
});

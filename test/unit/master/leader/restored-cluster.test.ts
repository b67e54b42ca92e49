/** The shards of an older state, compared with what data nodes hold by now. */
import { describe, expect, it } from "vitest";

import {
  emptyReport,
  type ReportedShard,
} from "../../../../src/master/leader/requests/data-node.js";
import { limits } from "../../../../src/common/model/limits.js";
import {
  reconcileRestoredState,
  type CorrectedState,
  type ReportsByNode,
} from "../../../../src/master/leader/restore/restored-state.js";
import { checkState } from "../../../support/state/invariants.js";
import { primaryOf } from "../../../../src/common/model/model.js";
import { indexCreate, nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function settled({ state }: StateFixture, stock: ReportsByNode, isComplete = true): CorrectedState {
  const steps = reconcileRestoredState(state, stock, { nowMs: 1, isComplete });
  for (;;) {
    const step = steps.next();
    if (step.done !== true) continue;
    expect([...checkState(step.value.cluster)]).toEqual([]);
    return step.value;
  }
}

function held(cluster: StateFixture, more: Partial<ReportedShard>): ReportedShard {
  const { indexName, indexUuid, shard } = cluster.ref("logs");
  return { ...emptyReport, indexName, indexUuid, shard, phase: "started", ...more };
}

describe("after a restore, a shard that the backup lists as never started", () => {
  const created = (): StateFixture => {
    const cluster = StateFixture.withNodes(2);
    cluster.ok(indexCreate("logs", { numberOfShards: 1, numberOfReplicas: 1 }));
    return cluster;
  };

  it("may start empty if no data node holds a copy", () => {
    const { cluster, changedCount } = settled(created(), new Map([["n1", []]]));
    expect(cluster.indices.get("logs")?.shards[0]?.everStarted).toBe(false);
    expect(changedCount).toBe(0);
  });

  it("gets a much higher primary term", () => {
    const { cluster } = settled(created(), new Map());
    expect(cluster.indices.get("logs")?.shards[0]?.primaryTerm).toBe(limits.restoredTermGapCount);
  });

  it.each(["a node reports a non-primary copy", "a node is silent"])(
    "is not recreated empty if %s",
    (why) => {
      const before = created();
      const isHeld = why !== "a node is silent";
      const copy = held(before, { allocationId: "later", primaryTerm: 1 });
      const stock = new Map([["n1", isHeld ? [copy] : []]]);
      const { cluster, undecidedCount } = settled(before, stock, isHeld);
      // Only an operator makes a primary of it: from the files of a node, or empty.
      expect(cluster.indices.get("logs")?.shards[0]?.everStarted).toBe(true);
      expect(undecidedCount).toBe(1);
    },
  );

  it("uses the storage engine of the node that holds it", () => {
    const before = created();
    before.upgrade();
    before.ok(nodeRegister("e1", { engineKind: "sqlite-1" }));
    const copy = held(before, { allocationId: "later", primaryTerm: 1, isPrimary: true });
    const kindWith = (nodeId: string): unknown =>
      settled(before, new Map([[nodeId, [copy]]])).cluster.indices.get("logs")?.engineKind;
    expect(["e1", "n1"].map(kindWith)).toEqual(["sqlite-1", undefined]);
  });

  it("keeps the primary that a data node reports", () => {
    const before = created();
    const copy = held(before, { allocationId: "later", primaryTerm: 1, isPrimary: true });
    const { cluster, undecidedCount } = settled(before, new Map([["n1", [copy]]]));
    expect(cluster.indices.get("logs")?.shards[0]?.inSync).toEqual(["later"]);
    expect(undecidedCount).toBe(0);
  });
});

it("a restore undoes a forced primary allocation if no node holds the new primary", () => {
  const before = StateFixture.withNodes(2);
  before.startedIndex("logs", 0);
  const { allocationId } = before.copy("logs", 0);
  before.ok({ kind: "node.unregister", nodeId: "n1" });
  const forced = { slot: 0, nodeId: "n2", allocationId: "forced", acceptDataLoss: true };
  before.ok(before.assignCommand("logs", { action: "emptyPrimary", ...forced }));
  const { cluster, undecidedCount } = settled(before, new Map([["n2", []]]));
  const [shard] = cluster.indices.get("logs")?.shards ?? [];
  expect(shard && primaryOf(shard)).toMatchObject({ nodeId: "n1", allocationId });
  expect(undecidedCount).toBe(0);
});

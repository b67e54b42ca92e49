/** The first start of a primary waits for its empty replicas, but not for long. */
import { beforeEach, describe, expect, it } from "vitest";
import { ClusterView } from "../../../../src/master/placement/view/cluster-view.js";
import { NewShardStartGate } from "../../../../src/master/leader/requests/shard-events.js";
import { limits } from "../../../../src/master/leader/limits.js";
import type { Command } from "../../../../src/master/state/commands.js";
import type { ShardStartedItem } from "../../../../src/master/state/commands/shard-reports.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { indexCreate, nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const key = "logs/0";
const capabilities = ["empty_replicas", "fencing", "peer_recovery"] as const;

let cluster: StateFixture;
let view: ClusterView;
let clock: VirtualClock;
let starts: NewShardStartGate;
/** Allocation ids of each group that was passed on. */
let ready: string[][];
let lateCount: number;

function apply(command: Command): void {
  const before = cluster.state;
  const { state, changes } = cluster.apply(command);
  view.apply({ before, after: state, changes }, 0);
  for (const change of changes) starts.note(change);
}

function item(slot: number): ShardStartedItem {
  const { allocationId } = cluster.copy("logs", slot);
  const { primaryTerm } = cluster.shard("logs");
  return { ...cluster.ref("logs"), allocationId, primaryTerm };
}

beforeEach(() => {
  cluster = new StateFixture();
  cluster.upgrade();
  for (const nodeId of ["n1", "n2", "n3"]) cluster.ok(nodeRegister(nodeId, { capabilities }));
  const places = ["n1", "n2", "n3"].map((nodeId, slot) => {
    return { shard: 0, slot, nodeId, allocationId: `id${String(slot)}` };
  });
  cluster.ok(indexCreate("logs", { numberOfReplicas: 2 }, { places }));
  view = new ClusterView(cluster.state, 0);
  clock = VirtualClock.repeatable(1_000_000);
  ready = [];
  lateCount = 0;
  starts = new NewShardStartGate({
    view,
    clock,
    onReady: (items) => ready.push(items.map(({ allocationId }) => allocationId)),
    onLate: (count) => {
      lateCount += count;
    },
    wake: () => undefined,
  });
});

describe("while a new index starts, the leader", () => {
  it("marks a primary and its replicas as started in one batch", () => {
    for (const slot of [2, 0]) starts.started(key, item(slot));
    expect(ready).toEqual([]);
    starts.started(key, item(1));
    expect(ready).toEqual([["id0", "id1", "id2"]]);
    expect(starts.size).toBe(0);
  });

  it("waits at most 300 ms for replicas before marking the primary as started", async () => {
    starts.started(key, item(1));
    await clock.advance(10 * limits.emptyReplicaWaitMs);
    starts.started(key, item(0));
    await clock.advance(limits.emptyReplicaWaitMs - 1);
    starts.started(key, item(0));
    expect(ready).toEqual([]);
    await clock.advance(1);
    expect(ready).toEqual([["id0", "id1"]]);
    expect(starts.size).toBe(0);
  });

  it("stops waiting for a replica that has failed", () => {
    for (const slot of [0, 1]) starts.started(key, item(slot));
    const lost = { ...cluster.ref("logs"), allocationId: "id2", detail: "" };
    apply({
      kind: "shard.failed",
      epoch: cluster.epoch,
      items: [{ ...lost, reason: "allocation_failed" }],
    });
    expect(ready).toEqual([["id0", "id1"]]);
  });

  it("drops pending shard-started reports if the index is deleted", () => {
    for (const slot of [0, 1]) starts.started(key, item(slot));
    apply({ kind: "index.delete", name: "logs" });
    expect(starts.size).toBe(0);
  });
});

describe("a new replica", () => {
  it("is marked as started without delay if the primary has already started", () => {
    starts.started(key, item(1));
    const late = item(2);
    apply({ kind: "shard.started", items: [item(0), item(1)] });
    expect([lateCount, starts.size]).toEqual([1, 0]);
    starts.started(key, late);
    expect(ready).toEqual([["id2"]]);
  });
});

/** Tests when a desired placement is requested, the planner's input, and the use of its answers. */
import { describe, expect, it } from "vitest";
import type {
  DesiredMove,
  FeedItem,
  PlanHandle,
  PlannerPort,
  PlanRequest,
  PlanResult,
} from "../../../../src/master/placement/balancer/planner-port.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { limits } from "../../../../src/master/leader/limits.js";
import type { ShardAssign } from "../../../../src/master/state/commands/shard-assign.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";
import { intentSet } from "../../../support/state/commands.js";

/** A planner whose answers the test triggers. */
class SlowPlanner implements PlannerPort {
  readonly fed: FeedItem[] = [];
  readonly asked: PlanRequest[] = [];
  isClosed = false;
  #onResult: ((result: PlanResult) => void) | undefined;

  feed(items: Iterable<FeedItem>): void {
    this.fed.push(...items);
  }

  request(asked: PlanRequest, onResult: (result: PlanResult) => void): PlanHandle {
    this.asked.push(asked);
    this.#onResult = onResult;
    return {
      cancel: () => {
        this.#onResult = undefined;
      },
    };
  }

  answer(moves: readonly DesiredMove[], isFinal = true): void {
    const result = {
      version: 0,
      isFinal,
      moves,
      strandedCount: 0,
      imbalanceBefore: 0,
      imbalanceAfter: 0,
    };
    this.#onResult?.({ planNo: this.asked.length, ...result });
  }

  close(): void {
    this.isClosed = true;
  }

  kinds(): string[] {
    return [...new Set(this.fed.map((item) => item.kind))].sort();
  }
}

async function leading(
  capable: number,
): Promise<{ readonly harness: LeaderFixture; readonly planner: SlowPlanner }> {
  const planner = new SlowPlanner();
  const harness = await LeaderFixture.start({ capable, startPlanner: () => planner });
  return { harness, planner };
}

function assigned(harness: LeaderFixture): ShardAssign[] {
  return harness.plane.appliedCommands.filter((command) => command.kind === "shard.assign");
}

const toThird: DesiredMove = {
  indexName: "docs",
  shard: 0,
  slot: 1,
  fromNode: "n2",
  toNode: "n3",
  kind: "relocate",
  cause: "balance",
};

describe("the shard allocator", () => {
  it("assigns new shards even if the rebalancing planner never answers", async () => {
    const { harness, planner } = await leading(4);
    await harness.createIndex("docs", { numberOfShards: 10, numberOfReplicas: 1 });
    await harness.clock.advance(5_000);
    expect(planner.asked.length).toBeGreaterThan(0);
    expect(harness.stateCounts("docs")).toBe("STARTED 20");
    expect(harness.startedPerNode("docs")).toEqual([5, 5, 5, 5]);
    expect(assigned(harness).every(({ plan, origin }) => plan === "" && origin === "planner")).toBe(
      true,
    );
  });

  it("batches new indices while an earlier index is still starting", async () => {
    const { harness } = await leading(2);
    await harness.clock.advance(1_000);
    const placed = (): string[] =>
      assigned(harness).map(({ assignments }) =>
        assignments.map(({ indexName }) => indexName).join(),
      );
    await harness.createIndex("a", { numberOfReplicas: 1 });
    expect(placed()).toEqual(["a", "a"]);
    await harness.createIndex("b", {});
    await harness.createIndex("c", {});
    expect(placed()).toEqual(["a", "a"]);
    await harness.clock.advance(limits.indexIterationGapMs);
    expect(placed()).toEqual(["a", "a", "b,c"]);
  });

  it("requests no rebalancing plan until a data node is available", async () => {
    const { harness, planner } = await leading(0);
    await harness.createIndex("docs", { numberOfShards: 3 });
    await harness.clock.advance(10_000);
    expect(planner.asked).toEqual([]);
    await harness.join(harness.createNode("n1", true));
    await harness.clock.advance(1_000);
    expect(planner.asked.length).toBeGreaterThan(0);
    expect(harness.stateCounts("docs")).toBe("STARTED 3");
  });

  it("logs the event 'copies-assigned' only after the assignment succeeds", async () => {
    const { harness } = await leading(2);
    const { plane } = harness;
    const propose = plane.propose.bind(plane);
    plane.propose = (command, options) =>
      command.kind === "shard.assign"
        ? Promise.reject(new MasterError("overloaded", "no room"))
        : propose(command, options);
    const said = (): unknown[] =>
      harness.logged.filter(({ event }) => event === "copies-assigned").map(({ count }) => count);
    await harness.createIndex("docs", { numberOfShards: 3 });
    await harness.clock.advance(1_000);
    expect(said()).toEqual([]);
    plane.propose = propose;
    await harness.clock.advance(5_000);
    expect(said()).toEqual([3]);
  });

  it("keeps the rebalancer up to date with the cluster state", async () => {
    const { harness, planner } = await leading(2);
    await harness.createIndex("docs", { numberOfReplicas: 1 });
    await harness.clock.advance(2_000);
    for (const kind of ["version", "settings", "node", "index", "shard", "ready"]) {
      expect(planner.kinds()).toContain(kind);
    }
    const versions = planner.fed.flatMap((item) => (item.kind === "version" ? [item.version] : []));
    expect(versions).toEqual([...versions].sort((a, b) => a - b));
    expect(versions.at(-1)).toBe(harness.plane.fixture.state.version);
    harness.node("n2").kill();
    await harness.clock.advance(20_000);
    const ready = planner.fed.filter((item) => item.kind === "ready" && item.nodeId === "n2");
    expect(ready).toMatchObject([{ isReady: true }, { isReady: false }]);
  });

  it("executes the moves of a rebalancing plan before it requests the next plan", async () => {
    const { harness, planner } = await leading(3);
    await harness.createIndex("docs", { numberOfReplicas: 1 });
    await harness.clock.advance(10_000);
    const { nodeId: fromNode } = harness.plane.fixture.copy("docs", 1);
    const { nodeId: primary } = harness.plane.fixture.copy("docs", 0);
    const toNode = ["n1", "n2", "n3"].find((id) => id !== fromNode && id !== primary) ?? "";
    planner.answer([{ ...toThird, fromNode, toNode }], false);
    await harness.clock.advance(50);
    const last = assigned(harness).at(-1);
    const { epoch } = harness.plane.fixture;
    expect(last?.plan).toBe(`p${String(epoch)}-${String(planner.asked.length)}`);
    expect(last?.assignments).toMatchObject([{ action: "relocate", nodeId: toNode }]);
    planner.answer([{ ...toThird, fromNode, toNode }], true);
    const before = planner.asked.length;
    await harness.clock.advance(10_000);
    expect(harness.stateCounts("docs")).toBe("STARTED 2");
    const after = planner.asked.length;
    expect(after).toBeGreaterThan(before);
    // For the copy that came, and for the files of the one that left; unanswered, once more.
    expect(after).toBeLessThanOrEqual(before + 3);
    planner.answer([]);
    await harness.clock.advance(60_000);
    expect(planner.asked.length).toBe(after);
  });

  it("limits how often it replans during a burst of node drain requests", async () => {
    const { harness, planner } = await leading(3);
    await harness.clock.advance(5_000);
    planner.answer([]);
    await harness.clock.advance(1_000);
    const before = planner.asked.length;
    await harness.propose(intentSet("n1", { intent: "drain" }));
    await harness.clock.advance(limits.tickMs);
    expect(planner.asked.length).toBe(before + 1);
    for (let i = 0; i < 20; i += 1) {
      await harness.propose(intentSet("n2", { reason: `why ${String(i)}` }));
      await harness.clock.advance(50);
    }
    expect(planner.asked.length).toBeLessThanOrEqual(before + 2);
    await harness.clock.advance(limits.planReplaceGapMs);
    expect(planner.asked.length).toBeLessThanOrEqual(before + 3);
    expect(planner.asked.length).toBeGreaterThan(before + 1);
  });

  it("requests rebalancing plans periodically, even while recoveries keep running", async () => {
    const { harness, planner } = await leading(3);
    await harness.clock.advance(5_000);
    planner.answer([]);
    await harness.clock.advance(1_000);
    const before = planner.asked.length;
    harness.recoveryMs = 2_000;
    for (let i = 0; i < 20; i += 1) {
      await harness.createIndex(`i${String(i)}`, { numberOfReplicas: 1 });
      await harness.clock.advance(500);
      expect(harness.stateCounts(`i${String(i)}`)).not.toBe("STARTED 2");
      planner.answer([]);
    }
    expect(planner.asked.length - before).toBeGreaterThanOrEqual(1);
    expect(planner.asked.length - before).toBeLessThanOrEqual(1 + 10_000 / limits.planGapMs);
  });

  it("replans with backoff while a node drain is stuck", async () => {
    const { harness, planner } = await leading(3);
    await harness.createIndex("docs", { numberOfReplicas: 1 });
    await harness.clock.advance(5_000);
    planner.answer([]);
    const { nodeId: fromNode } = harness.plane.fixture.copy("docs", 1);
    const { nodeId: toNode } = harness.plane.fixture.copy("docs", 0);
    await harness.propose(intentSet(fromNode, { intent: "drain" }));
    await harness.clock.advance(1_000);
    const step: DesiredMove = { ...toThird, fromNode, toNode, cause: "must_leave" };
    const gapsMs: number[] = [];
    for (let round = 0; round < 10; round += 1) {
      const { length } = planner.asked;
      planner.answer([step]);
      for (let ms = 0; planner.asked.length === length; ms += limits.tickMs) {
        expect(ms).toBeLessThanOrEqual(limits.planStuckMaxMs);
        await harness.clock.advance(limits.tickMs);
      }
      const [before, after] = planner.asked.slice(-2);
      gapsMs.push((after?.nowMs ?? 0) - (before?.nowMs ?? 0));
    }
    expect(gapsMs[0]).toBeLessThanOrEqual(limits.planStuckBaseMs + limits.tickMs);
    expect(gapsMs[3]).toBeGreaterThanOrEqual(4 * limits.planStuckBaseMs);
    expect(gapsMs.at(-1)).toBeGreaterThanOrEqual(limits.planStuckMaxMs);
  });

  it("stops the rebalancing planner when its master loses leadership", async () => {
    const { harness, planner } = await leading(2);
    await harness.createIndex("docs", { numberOfReplicas: 1 });
    await harness.clock.advance(5_000);
    harness.plane.setLeading(false);
    expect(planner.isClosed).toBe(true);
    const before = assigned(harness).length;
    planner.answer([toThird]);
    await harness.clock.advance(5_000);
    expect(assigned(harness).length).toBe(before);
  });
});

describe("shard rebalancing", () => {
  it("relocates no shard copies after a short node restart", async () => {
    const harness = await LeaderFixture.start({ capable: 4 });
    await harness.createIndex("docs", { numberOfShards: 8, numberOfReplicas: 1 });
    await harness.clock.advance(5_000);
    const copiesOf = (): string[] =>
      harness.plane.fixture.index("docs").shards.map(({ copies }) =>
        copies
          .map((copy) => copy.nodeId)
          .sort()
          .join(),
      );
    const before = copiesOf();
    const roles = harness.primariesPerNode("docs");
    harness.node("n1").kill();
    await harness.clock.advance(20_000);
    expect(harness.plane.fixture.state.nodes.get("n1")?.status).toBe("offline");
    harness.node("n1").restart();
    await harness.join(harness.node("n1"));
    await harness.clock.advance(20_000);
    expect(harness.stateCounts("docs")).toBe("STARTED 16");
    expect(copiesOf()).toEqual(before);
    expect(Math.max(...harness.primariesPerNode("docs"))).toBe(Math.max(...roles));
    const actions = assigned(harness).flatMap(({ assignments }) =>
      assignments.map((one) => one.action),
    );
    expect(actions).not.toContain("relocate");
  });

  it("uses the latest disk usage to choose where a draining node's shard goes", async () => {
    const harness = await LeaderFixture.start({ capable: 1 });
    await harness.createIndex("docs", {});
    await harness.clock.advance(1_000);
    const disks = { n1: 100, n2: 740, n3: 780 };
    for (const nodeId of ["n2", "n3"]) harness.createNode(nodeId, true);
    for (const [nodeId, usedBytes] of Object.entries(disks)) {
      harness.node(nodeId).disk = { totalBytes: 1_000, usedBytes };
      harness.node(nodeId).bytesOf = () => 100;
      if (nodeId !== "n1") await harness.join(harness.node(nodeId));
    }
    await harness.clock.advance(20_000);
    expect(harness.startedPerNode("docs")).toEqual([1, 0, 0]);
    // Too small to be reported as a change, but enough to change which node has free space.
    harness.node("n2").disk = { totalBytes: 1_000, usedBytes: 780 };
    harness.node("n3").disk = { totalBytes: 1_000, usedBytes: 740 };
    await harness.clock.advance(5_000);
    await harness.propose(intentSet("n1", { intent: "drain" }));
    await harness.clock.advance(5_000);
    expect(harness.startedPerNode("docs")).toEqual([0, 0, 1]);
  });

  it("resumes draining a node once another node has enough disk space", async () => {
    const harness = await LeaderFixture.start({ capable: 2 });
    await harness.createIndex("docs", {});
    await harness.clock.advance(5_000);
    const { nodeId } = harness.plane.fixture.copy("docs", 0);
    const other = harness.node(nodeId === "n1" ? "n2" : "n1");
    harness.node(nodeId).bytesOf = () => 100;
    harness.node(nodeId).disk = { totalBytes: 1_000, usedBytes: 100 };
    other.disk = { totalBytes: 1_000, usedBytes: 770 };
    await harness.clock.advance(10_000);
    await harness.propose(intentSet(nodeId, { intent: "drain" }));
    await harness.clock.advance(60_000);
    expect(other.loadedShardKeys).toEqual([]);
    other.disk = { totalBytes: 1_000, usedBytes: 740 };
    await harness.clock.advance(2 * limits.planStuckMaxMs);
    expect(other.loadedShardKeys).toEqual(["docs/0"]);
  });

  it("empties a drained node and then stops moving copies", async () => {
    const harness = await LeaderFixture.start({ capable: 4 });
    await harness.createIndex("docs", { numberOfShards: 8, numberOfReplicas: 1 });
    await harness.clock.advance(5_000);
    await harness.propose(intentSet("n2", { intent: "drain" }));
    await harness.clock.advance(30_000);
    expect(harness.startedPerNode("docs")[1]).toBe(0);
    expect(harness.stateCounts("docs")).toBe("STARTED 16");
    const { version } = harness.plane.fixture.state;
    await harness.clock.advance(60_000);
    expect(harness.plane.fixture.state.version).toBe(version);
  });
});

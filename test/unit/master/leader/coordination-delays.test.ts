/** The leader keeps primaries off the nodes that Go coordination nodes do not reach yet. */
import { describe, expect, it } from "vitest";
import type { LeaderContext } from "../../../../src/master/api/operations/leader-calls.js";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { createRandom } from "../../../../src/common/base/random.js";
import { runToEnd } from "../../../../src/common/base/steps.js";
import { explainShardInSteps } from "../../../../src/master/placement/explain/explain.js";
import { checkRestartInSteps } from "../../../../src/master/placement/explain/safe-to-restart.js";
import { LeaderFixture } from "../../../support/data-nodes/leader-fixture.js";
import { intentSet } from "../../../support/state/commands.js";

async function join(harness: LeaderFixture, nodeId: string): Promise<void> {
  const node = harness.createNode(nodeId, true);
  node.engineKind = "sqlite-1";
  await harness.join(node);
}

/** Coordination nodes have called e1, and reach all nodes. */
async function withCoordinationNodes(nodesCount: number): Promise<LeaderFixture> {
  const harness = await LeaderFixture.start({ isUpgraded: true });
  harness.plane.useClock(harness.clock);
  harness.plane.fixture.isThorough = false;
  for (let n = 1; n <= nodesCount; n += 1) await join(harness, `e${String(n)}`);
  harness.node("e1").coordinationCallAgeMs = 0;
  await harness.clock.advance(36_000);
  return harness;
}

async function create(
  harness: LeaderFixture,
  shards: number,
  replicas: number,
  name = "logs",
): Promise<void> {
  await harness.createIndex(name, { numberOfShards: shards, numberOfReplicas: replicas });
  await harness.clock.advance(2_000);
}

function leaderOf({ controller }: LeaderFixture): LeaderContext {
  const queries = controller.leader();
  return {
    view: assertDefined(queries.view(), "this member leads"),
    leaderStats: assertDefined(queries.leaderStats(), "this member leads"),
    moves: assertDefined(queries.moves(), "this member leads"),
  };
}

describe("the 35 s ban on primaries for a new data node", () => {
  it("still lets the node receive replicas", async () => {
    const harness = await withCoordinationNodes(2);
    await create(harness, 12, 1);
    await join(harness, "e3");
    await harness.clock.advance(34_000);
    expect(harness.startedPerNode("logs")[2]).toBeGreaterThan(0);
    expect(harness.primariesPerNode("logs")[2]).toBe(0);
    await harness.clock.advance(15_000);
    expect(harness.startedPerNode("logs")).toEqual([8, 8, 8]);
    expect(harness.primariesPerNode("logs")).toEqual([4, 4, 4]);
    const calls = harness.plane.appliedCommands.filter(
      ({ kind }) => kind === "node.coordinationCall",
    );
    expect(calls).toHaveLength(1);
  });

  it("stays in force after a leader change", async () => {
    const harness = await withCoordinationNodes(1);
    await create(harness, 1, 0);
    await join(harness, "e2");
    await harness.propose(intentSet("e1"));
    harness.node("e1").coordinationCallAgeMs = undefined;
    harness.plane.setLeading(false);
    harness.plane.setLeading(true);
    await harness.clock.advance(15_500);
    const { view, leaderStats, moves } = leaderOf(harness);
    const query = { indexName: "logs", shard: 0 };
    const steps = explainShardInSteps(view, leaderStats, query, { plan: moves, nodesMax: 5 });
    expect(runToEnd(steps)?.copies[0]?.next).toMatchObject({
      kind: "wait",
      why: {
        text: expect.stringContaining(
          "waiting 20 s until Go coordination nodes reach e2",
        ) as string,
      },
    });
    await harness.clock.advance(22_000);
    expect(harness.primariesPerNode("logs")).toEqual([0, 1]);
  });

  it("stops applying as soon as an operator turns it off in the cluster settings", async () => {
    const harness = await withCoordinationNodes(1);
    await create(harness, 2, 0);
    await join(harness, "e2");
    await harness.clock.advance(5_000);
    expect(harness.primariesPerNode("logs")).toEqual([2, 0]);
    const changes = { "cluster.routing.allocation.coordination_delays": "off" };
    await harness.propose({ kind: "cluster.settings", changes });
    await harness.clock.advance(3_000);
    expect(harness.primariesPerNode("logs")).toEqual([1, 1]);
  });

  it("is waived if no other node may hold a new index", async () => {
    const harness = await withCoordinationNodes(1);
    await join(harness, "e2");
    await harness.clock.advance(500);
    await create(harness, 4, 1);
    expect(harness.primariesPerNode("logs")).toEqual([4, 0]);
    expect(harness.stateCounts("logs")).toBe("STARTED 8");
    await harness.propose(intentSet("e1", { intent: "exclude" }));
    await create(harness, 2, 0, "books");
    expect(harness.primariesPerNode("books")).toEqual([0, 2]);
  });

  it("does not delay a failover to that node", async () => {
    const harness = await withCoordinationNodes(1);
    await create(harness, 1, 1);
    await join(harness, "e2");
    await harness.clock.advance(5_500);
    const { view, leaderStats } = leaderOf(harness);
    const { together, nodes } = runToEnd(checkRestartInSteps(view, leaderStats));
    expect(together).toEqual(["e2"]);
    expect(nodes[0]?.why).toMatch(/^wait 30 s: e2 could become primary/);
    harness.node("e1").kill();
    await harness.clock.advance(3_000);
    expect(harness.primariesPerNode("logs")).toEqual([0, 1]);
  });

  it.each([1, 2, 3, 4, 5, 6])(
    "holds during random node joins and drains (seed %i)",
    async (seed) => {
      const random = createRandom(seed);
      const harness = await withCoordinationNodes(2);
      await create(harness, 6, random.below(2));
      const joinedAtMs = new Map<string, number>();
      for (let n = 3; n <= 5; n += 1) {
        joinedAtMs.set(`e${String(n)}`, harness.plane.nowMs());
        await join(harness, `e${String(n)}`);
        await harness.clock.advance(random.below(15_000));
        if (n === 3 + (seed % 3)) await harness.propose(intentSet("e2"));
        await create(harness, 1 + random.below(4), random.below(2), `i${String(n)}`);
      }
      let primariesCount = 0;
      for (let step = 0; step < 120; step += 1) {
        await harness.clock.advance(500);
        const copies = ["logs", "i3", "i4", "i5"].flatMap((name) => harness.copies(name));
        for (const { role, nodeId } of copies) {
          const atMs = joinedAtMs.get(nodeId);
          if (role !== "primary" || atMs === undefined) continue;
          primariesCount += 1;
          expect(harness.plane.nowMs() - atMs).toBeGreaterThanOrEqual(35_000);
        }
      }
      expect(primariesCount).toBeGreaterThan(0);
      expect(harness.startedPerNode("logs")[1]).toBe(0);
    },
  );
});

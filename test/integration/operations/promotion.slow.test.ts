/** The leader promotes a replica soon after a real failure, and never after a harmless fault. */
import { status } from "@grpc/grpc-js";
import { describe, expect, it } from "vitest";

import { createRandom } from "../../../src/common/base/random.js";
import { CallError } from "../../../src/node/library/call-error.js";
import { pause } from "../../../src/common/host/pause.js";
import { primaryOf } from "../../../src/common/model/model.js";
import { casesCount } from "../../support/cases.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { startIndex } from "../../support/devnode/operator-actions.js";

function primaryNode(cluster: DevNodeCluster): string {
  return primaryOf(cluster.shard("logs"))?.nodeId ?? "";
}

function lossesOf({ plane }: DevNodeCluster): unknown[] {
  return plane.appliedCommands.filter(
    (one) => one.kind === "node.verdict" && one.status === "offline",
  );
}

async function startWithIndex(nodesCount: number, ageMs = 0): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.upgraded(nodesCount);
  cluster.plane.fixture.isThorough = false;
  await startIndex(cluster, "logs", nodesCount, 1);
  await cluster.clock.advance(ageMs);
  return cluster;
}

describe.each([
  ["newly started", 0],
  ["long-running", 120_000],
])("a %s data node", (_label, ageMs) => {
  it("loses its primary shard as soon as it refuses a connection from the leader", async () => {
    const cluster = await startWithIndex(3, ageMs);
    const node = cluster.node(primaryNode(cluster));
    const handle = node.handle.bind(node);
    let probesCount = 0;
    node.handle = (method, request) => {
      probesCount += 1;
      return handle(method, request);
    };
    node.crash();
    await cluster.clock.advanceUntil(() => probesCount > 0, 3000);
    expect(await cluster.clock.advanceUntil(() => primaryNode(cluster) !== node.nodeId, 10)).toBe(
      true,
    );
  });

  it("loses its primary shard within 6.2 s of becoming unreachable", async () => {
    const cluster = await startWithIndex(3, ageMs);
    const nodeId = primaryNode(cluster);
    cluster.cut(nodeId, "master");
    expect(await cluster.clock.advanceUntil(() => primaryNode(cluster) !== nodeId, 6200)).toBe(
      true,
    );
  });

  it.each([2000, 8000, 30_000])("stays online if the leader pauses for %i ms", async (pauseMs) => {
    const cluster = await startWithIndex(5, ageMs);
    cluster.pauseLeader(pauseMs);
    await cluster.clock.advance(pauseMs + 20_000);
    expect(lossesOf(cluster)).toEqual([]);
  });

  it.each([5000, 15_000])(
    "is not marked offline if the leader loses contact with all data nodes for %i ms",
    async (cutMs) => {
      const cluster = await startWithIndex(5, ageMs);
      for (const nodeId of cluster.nodes.keys()) cluster.cut(nodeId, "master");
      await cluster.clock.advance(cutMs);
      cluster.cuts.clear();
      await cluster.clock.advance(20_000);
      expect(lossesOf(cluster)).toEqual([]);
    },
  );
});

it("the leader marks all data nodes offline if none responds for 30 s", async () => {
  const cluster = await startWithIndex(3);
  for (const nodeId of cluster.nodes.keys()) cluster.cut(nodeId, "master");
  await cluster.clock.advance(30_000);
  expect(lossesOf(cluster)).toHaveLength(3);
});

const nodesCount = casesCount({ all: 20, long: 100 });
const minutesCount = casesCount({ all: 10, long: 60 });

/** A lost message is gone, which is worse than a lost packet, because TCP repeats that. */
it(`none of ${String(nodesCount)} data nodes is marked offline during ${String(minutesCount)} minutes of transient faults`, async () => {
  const cluster = await startWithIndex(nodesCount);
  const { clock } = cluster;
  const random = createRandom(7);
  let paused = { nodeId: "", untilMs: 0 };
  for (const node of cluster.nodes.values()) {
    const handle = node.handle.bind(node);
    node.handle = async (method, request) => {
      if (paused.nodeId === node.nodeId)
        await pause(clock, paused.untilMs - clock.monotonicMs() + 1);
      if (random.below(200) === 0) throw new CallError(status.UNAVAILABLE, "read ECONNRESET");
      return handle(method, request);
    };
  }
  cluster.networkConditions = { delayMsMax: 2, lostOf1000: 50 };
  while (clock.monotonicMs() < minutesCount * 60_000) {
    // Every fourth pause is one of the leader.
    const nodeId = random.below(4) === 0 ? "" : `n${String(1 + random.below(nodesCount))}`;
    if (nodeId === "") cluster.pauseLeader(2000);
    paused = { nodeId, untilMs: clock.monotonicMs() + 2000 };
    cluster.cuts.add(`${nodeId} master`);
    await clock.advance(2000);
    cluster.cuts.clear();
    paused = { nodeId: "", untilMs: 0 };
    await clock.advance(3000 + random.below(2000));
  }
  expect(lossesOf(cluster)).toEqual([]);
}, 900_000);

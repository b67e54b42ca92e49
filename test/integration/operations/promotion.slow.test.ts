/** The leader promotes a replica soon after a real failure, and never after a harmless fault. */
import { describe, expect, it } from "vitest";

import { primaryOf } from "../../../src/common/model/model.js";
import type { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { describeTransientFaults, lossesOf, startWithIndex } from "./promotion.suite.js";

function primaryNode(cluster: DevNodeCluster): string {
  return primaryOf(cluster.shard("logs"))?.nodeId ?? "";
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

describeTransientFaults(20, 10);

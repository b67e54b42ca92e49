/** `node list` during a drain. */
import { expect, it } from "vitest";

import type { ListDataNodesResponse__Output as Nodes } from "../../../src/net/protocol/gen/quidditch/master/ListDataNodesResponse.js";
import { serviceOf } from "../../support/cli/simulated-rollout.js";
import { BusyCluster } from "../../support/data-nodes/busy-cluster.js";
import { intentSet } from "../../support/state/commands.js";

it("omits a drained node from the mean load", async () => {
  const cluster = await BusyCluster.withNodes(4);
  cluster.noiseRatio = 0;
  await cluster.harness.propose(intentSet("n4"));
  for (const key of await cluster.createIndex("logs", 12, 1)) cluster.workloads.set(key, 150);
  await cluster.pass(120_000);
  const caller = { peerAddress: "admin:1", signal: new AbortController().signal };
  const listed = serviceOf(cluster.harness)("ListDataNodes", {}, caller) as Promise<Nodes>;
  await cluster.pass(1_000);
  const { nodes } = await listed;
  expect(nodes.map((node) => (node.load_ms_per_sec ?? 0) > 500)).toEqual([true, true, true, false]);
  expect(nodes.flatMap((node) => node.busy_shards)).toEqual([]);
});

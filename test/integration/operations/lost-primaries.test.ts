/** A primary is lost or restarts while its replica is being created. */
import { expect, it } from "vitest";

import { primaryOf } from "../../../src/common/model/model.js";
import { inBackground } from "../../support/cli/simulated-rollout.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import {
  joinNode,
  requestIndex,
  setIntent,
  startIndex,
  startNode,
} from "../../support/devnode/operator-actions.js";

it.each([2, 3, 4])(
  "all primaries of a new index start even if one of the %i data nodes is unreachable",
  async (nodesCount) => {
    const cluster = await DevNodeCluster.upgraded(nodesCount);
    cluster.cut("n1", "master");
    await requestIndex(cluster, "books", nodesCount, nodesCount - 1);
    await cluster.clock.advance(60_000);
    const { shards } = cluster.plane.fixture.index("books");
    expect(shards.map((shard) => primaryOf(shard)?.state)).toEqual(shards.map(() => "STARTED"));
    const startedCounts = shards.map(
      ({ copies }) => copies.filter(({ state }) => state === "STARTED").length,
    );
    expect(startedCounts).toEqual(shards.map(() => nodesCount - 1));
  },
);

it.each([200, 500, 1_000])(
  "a stale primary that restarted %i ms into a peer recovery acknowledges no write",
  async (restartMs) => {
    const cluster = await DevNodeCluster.upgraded(1);
    await startIndex(cluster, "logs", 1, 0);
    await joinNode(cluster, "n2", { equipment: { recoveryMs: 3_000 } });
    await cluster.setReplicas("logs", 1);
    await cluster.clock.advance(restartMs);
    inBackground(cluster.node("n1").restart());
    await cluster.clock.advance(1_500);
    cluster.cut("n1", "master");
    await cluster.clock.advance(25_000);
    await joinNode(cluster, "n3");
    await setIntent(cluster, "drain", "n2");
    await cluster.clock.advance(10_000);
    expect(primaryOf(cluster.shard("logs"))?.nodeId).toBe("n3");
    const { uuid } = cluster.plane.fixture.index("logs");
    const shard = { index_name: "logs", index_uuid: uuid, shard_id: 0 };
    const document = { document_id: "doc", body: Buffer.from("x") };
    let isAcknowledged = false;
    const write = cluster.node("n1").handle("PutDocument", { ...shard, ...document });
    write.then(
      () => (isAcknowledged = true),
      () => undefined,
    );
    await cluster.clock.advance(20_000);
    expect(isAcknowledged).toBe(false);
  },
);

it("the leader unassigns a recovering replica if its primary, the only other copy, is lost", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 1, 0);
  const source = cluster.node(cluster.shard("logs").copies[0]?.nodeId ?? "");
  for (const node of cluster.nodes.values()) node.setFaults({ recoveryMs: 600_000 });
  await cluster.setReplicas("logs", 1);
  await cluster.clock.advance(5000);
  const states = (): string[] => cluster.shard("logs").copies.map(({ state }) => state);
  expect(states()).toEqual(["STARTED", "INITIALIZING"]);
  source.crash();
  await cluster.clock.advance(30_000);
  expect(states()).toEqual(["UNASSIGNED", "UNASSIGNED"]);
  for (const node of cluster.nodes.values()) if (node !== source) node.setFaults({});
  await startNode(cluster, source.nodeId);
  expect(await cluster.untilComplete("logs")).toBe(true);
});

it("the leader unassigns a replica if its primary is lost before the replica's files are created", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  await startIndex(cluster, "logs", 1, 0);
  const sourceId = cluster.shard("logs").copies[0]?.nodeId ?? "";
  const target = cluster.node(sourceId === "n1" ? "n2" : "n1");
  target.setFaults({ failCreate: true });
  await cluster.setReplicas("logs", 1);
  await cluster.clock.advance(200);
  const states = (): string[] => cluster.shard("logs").copies.map(({ state }) => state);
  expect(states()).toEqual(["STARTED", "INITIALIZING"]);
  inBackground(cluster.node(sourceId).stop());
  await cluster.clock.advance(60_000);
  expect(states()).toEqual(["UNASSIGNED", "UNASSIGNED"]);
  target.setFaults({});
  await startNode(cluster, sourceId);
  expect(await cluster.untilComplete("logs")).toBe(true);
});

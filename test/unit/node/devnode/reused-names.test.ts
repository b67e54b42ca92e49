/** A request without an index UUID reaches the index that has its name in the cluster state. */
import { describe, expect, it } from "vitest";

import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";

async function createLogs(cluster: DevNodeCluster): Promise<void> {
  await cluster.createIndex("logs", 1, 0);
  expect(await cluster.untilComplete("logs")).toBe(true);
}

describe.each([
  ["running", false],
  ["restarted", true],
])("a %s node with two indices of the same name", (_, restarts) => {
  it.each([
    ["the new index, not to the deleted one", false],
    ["the index that was restored from a backup", true],
  ])("routes writes to %s", async (_name, restores) => {
    const cluster = await DevNodeCluster.withNodes(1, 0);
    const { clock, plane } = cluster;
    await cluster.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    const node = cluster.addNode("n1");
    await Promise.all([node.start(), clock.advance(3_000)]);
    await createLogs(cluster);
    const backup = plane.fixture.state;
    await cluster.propose({ kind: "index.delete", name: "logs" });
    await createLogs(cluster);
    const restoring = restores ? cluster.restore(backup) : undefined;
    await clock.advance(20_000);
    await restoring;
    if (restarts) node.crash();
    const starting = restarts ? node.start() : undefined;
    await clock.advance(20_000);
    await starting;
    expect(node.heldShards()).toHaveLength(2);
    const request = { index_name: "logs", shard_id: 0, document_id: "d", body: Buffer.from("x") };
    const writing = node.handle("PutDocument", request);
    await clock.advance(5_000);
    await writing;
    expect(node.documents(cluster.plane.fixture.index("logs").uuid, 0)).toHaveLength(1);
  });
});

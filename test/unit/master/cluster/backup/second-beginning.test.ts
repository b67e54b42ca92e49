/**
 * Masters are lost twice. The second restore uses data that has no record of the first, as when an
 * operator finds a better disk. Data nodes report the first restore.
 */
import { describe, expect, it } from "vitest";

import { limits } from "../../../../../src/master/leader/limits.js";
import { writeDocument } from "../../../../support/devnode/documents.js";
import { DevNodeCluster } from "../../../../support/devnode/dev-node-cluster.js";

/** Lets time pass meanwhile. */
function restored<T>(cluster: DevNodeCluster, restoring: Promise<T>): Promise<T> {
  return cluster.runUntilDone(restoring, 2 * limits.restoreWaitMsMax);
}

describe("a cluster whose masters are restored twice from the same backup", () => {
  it("keeps the documents that were written between the two restores", async () => {
    const cluster = await DevNodeCluster.withNodes(1, 3);
    await cluster.createIndex("logs", 2, 1);
    expect(await cluster.untilComplete("logs")).toBe(true);
    const { state } = cluster.plane.fixture;
    const begun = await restored(cluster, cluster.restore(state));
    expect(await cluster.untilComplete("logs")).toBe(true);
    await cluster.setReplicas("logs", 2);
    expect(await cluster.untilComplete("logs")).toBe(true);
    expect(await writeDocument(cluster, "logs", "a", "between")).toBe(true);
    await restored(cluster, cluster.restore(state, begun));
    expect(await cluster.untilComplete("logs")).toBe(true);
    expect(await writeDocument(cluster, "logs", "b", "after")).toBe(true);
    expect(cluster.writesLostOnCopies("logs")).toEqual([]);
    expect(cluster.duplicatePrimaries()).toEqual([]);
  });
});

describe("restoring the masters from the backup of another cluster", () => {
  it("reports the data nodes whose data does not match the backup's cluster UUID", async () => {
    const cluster = await DevNodeCluster.withNodes(1, 3);
    await cluster.createIndex("logs", 3, 1);
    expect(await cluster.untilComplete("logs")).toBe(true);
    cluster.node("n3").crash();
    const backup = { ...cluster.plane.fixture.state, clusterUuid: "another-cluster" };
    await restored(cluster, cluster.restore(backup));
    expect(cluster.restoreWaitReasons[0]).toMatch(
      /^waiting for data nodes n1, n2, n3 .* 5 min\. The data on n1, n2 belongs to another cluster/,
    );
  });
});

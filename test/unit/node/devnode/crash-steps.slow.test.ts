/** The simulator crashes nodes at random times, and rarely hits these short steps. */
import { expect, it } from "vitest";

import { crashSteps } from "../../../../src/node/devnode/faults.js";
import { inBackground } from "../../../support/cli/simulated-rollout.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";
import { keepWriting } from "../../../support/devnode/documents.js";

const cases = crashSteps
  .filter((step) => step !== "now")
  .flatMap((crashAt) => [100, 20_000].map((downMs) => ({ crashAt, downMs })));

it.each(cases)(
  "a node that crashes at $crashAt for $downMs ms loses no write",
  async ({ crashAt, downMs }) => {
    const cluster = await DevNodeCluster.withNodes(1, 3);
    await cluster.createIndex("books", 1, 1);
    expect(await cluster.untilComplete("books")).toBe(true);
    const stopWriting = keepWriting(cluster, "books");
    await cluster.clock.advance(500);
    const nodes = [...cluster.nodes.values()];
    for (const node of nodes) node.setFaults({ crashAt });
    await cluster.setReplicas("books", crashAt === "delete-ordered" ? 0 : 2);
    const hasCrashed = (): boolean => nodes.some((node) => !node.isUp);
    expect(await cluster.clock.advanceUntil(hasCrashed, 60_000)).toBe(true);
    for (const node of nodes) if (node.isUp) node.setFaults({});
    await cluster.clock.advance(downMs);
    for (const node of nodes) if (!node.isUp) inBackground(node.start());
    await cluster.setReplicas("books", 2);
    await cluster.clock.advance(2_000);
    expect(stopWriting()).toEqual([]);
    await cluster.clock.advance(30_000);
    expect(await cluster.untilComplete("books")).toBe(true);
    expect(cluster.acknowledgedWrites.size).toBeGreaterThan(40);
    expect(cluster.writesLostOnCopies("books")).toEqual([]);
    expect(cluster.duplicatePrimaries()).toEqual([]);
  },
);

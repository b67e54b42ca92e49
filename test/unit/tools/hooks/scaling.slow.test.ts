/** The Jobs around a change of `dataNodes.replicas`, with the real controller in virtual time. */
import { expect, it } from "vitest";

import { Masters } from "../../../../src/tools/hooks/masters.js";
import { drainSurplus, forgetSurplus } from "../../../../src/tools/hooks/scaling.js";
import { clientOf } from "../../../support/cli/simulated-admin.js";
import { inBackground } from "../../../support/cli/simulated-rollout.js";
import { DevNodeCluster } from "../../../support/devnode/dev-node-cluster.js";
import {
  joinNode,
  runCommand,
  setIntent,
  startIndex,
  stopNode,
} from "../../../support/devnode/operator-actions.js";

const nodeIds = ["data-0", "data-1", "data-2", "data-3", "other-9"];

async function start(): Promise<DevNodeCluster> {
  const cluster = await DevNodeCluster.upgraded(0);
  for (const id of nodeIds) await joinNode(cluster, id, { equipment: { recoveryMs: 5000 } });
  await startIndex(cluster, "books", 5, 1);
  return cluster;
}

function job(
  cluster: DevNodeCluster,
  task: typeof drainSurplus,
  count: number,
  isKilled = (): boolean => false,
): Promise<void> {
  const masters = new Masters(clientOf(cluster, { isKilled }));
  return task({ name: "data", count }, { masters, clock: cluster.clock, say: () => undefined });
}

function holders({ state }: DevNodeCluster): string[] {
  const copies = state.indices.get("books")?.shards.flatMap((shard) => shard.copies) ?? [];
  return [...new Set(copies.map(({ nodeId }) => nodeId))].sort();
}

it.each([0, 5, 3000])(
  "a scale-down Job can be rerun after being killed %i ms after its start",
  async (atMs) => {
    const cluster = await start();
    let isKilled = false;
    inBackground(job(cluster, drainSurplus, 2, () => isKilled));
    await cluster.clock.advance(atMs);
    isKilled = true;
    await cluster.runUntilDone(job(cluster, drainSurplus, 2));
    expect(holders(cluster)).toEqual(["data-0", "data-1", "other-9"]);
    const forgotten = job(cluster, forgetSurplus, 2);
    await stopNode(cluster, "data-2");
    cluster.node("data-3").crash();
    await cluster.runUntilDone(forgotten);
    expect(cluster.state.intents.size).toBe(0);
    expect((await runCommand(cluster, "node list")).output).toMatch(/^3 data nodes/);
  },
);

it("a scale-down is aborted if too few data nodes would remain", async () => {
  const cluster = await start();
  await expect(cluster.runUntilDone(job(cluster, drainSurplus, 0), 300_000)).rejects.toThrow(
    /cannot lower dataNodes.replicas to 0.*\[books\]\[\d\] cannot leave data-\d: \w/,
  );
  expect(cluster.state.intents.size).toBe(0);
});

it("a scale-down fails if it would remove the last copy of a deleted but still restorable index", async () => {
  const cluster = await start();
  await startIndex(cluster, "old", 5, 0);
  await runCommand(cluster, "index delete old");
  await expect(cluster.runUntilDone(job(cluster, drainSurplus, 2), 300_000)).rejects.toThrow(
    "index purge",
  );
});

it("a Helm rollback cancels the node drains that a scale-down started, but not manual drains", async () => {
  const cluster = await start();
  await setIntent(cluster, "drain", "data-0");
  await cluster.runUntilDone(job(cluster, drainSurplus, 3));
  await cluster.runUntilDone(job(cluster, forgetSurplus, 4));
  expect(cluster.state.intents.sortedValues()).toMatchObject([{ nodeId: "data-0" }]);
});

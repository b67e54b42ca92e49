/** The Jobs around a change of `dataNodes.replicas`, with the real controller in virtual time. */
import { expect, it } from "vitest";

import { Masters } from "../../../../src/kubernetes/hooks/masters.js";
import { drainSurplus, forgetSurplus } from "../../../../src/kubernetes/hooks/scaling.js";
import { clientOf } from "../../../support/cli/simulated-admin.js";
import { inBackground } from "../../../support/cli/simulated-rollout.js";
import { OperatedCluster } from "../../../support/devnode/operated-cluster.js";

const nodeIds = ["data-0", "data-1", "data-2", "data-3", "other-9"];

async function start(): Promise<OperatedCluster> {
  const operated = await OperatedCluster.start(0);
  for (const id of nodeIds) await operated.addNode(id, { equipment: { recoveryMs: 5000 } });
  await operated.createIndex("books", 5, 1);
  return operated;
}

function job(
  { cluster }: OperatedCluster,
  task: typeof drainSurplus,
  count: number,
  isKilled = (): boolean => false,
): Promise<void> {
  const masters = new Masters(clientOf(cluster, { isKilled }));
  return task({ name: "data", count }, { masters, clock: cluster.clock, say: () => undefined });
}

function holders({ state }: OperatedCluster): string[] {
  const copies = state.indices.get("books")?.shards.flatMap((shard) => shard.copies) ?? [];
  return [...new Set(copies.map(({ nodeId }) => nodeId))].sort();
}

it.each([0, 5, 3000])(
  "a scale-down Job can be rerun after being killed %i ms after its start",
  async (atMs) => {
    const operated = await start();
    let isKilled = false;
    inBackground(job(operated, drainSurplus, 2, () => isKilled));
    await operated.cluster.clock.advance(atMs);
    isKilled = true;
    await operated.runUntilDone(job(operated, drainSurplus, 2));
    expect(holders(operated)).toEqual(["data-0", "data-1", "other-9"]);
    const forgotten = job(operated, forgetSurplus, 2);
    await operated.stopNode("data-2");
    operated.cluster.node("data-3").crash();
    await operated.runUntilDone(forgotten);
    expect(operated.state.intents.size).toBe(0);
    expect((await operated.admin("node list")).output).toMatch(/^3 data nodes/);
  },
);

it("a scale-down is aborted if too few data nodes would remain", async () => {
  const operated = await start();
  await expect(operated.runUntilDone(job(operated, drainSurplus, 0), 300_000)).rejects.toThrow(
    /cannot lower dataNodes.replicas to 0.*\[books\]\[\d\] cannot leave data-\d: \w/,
  );
  expect(operated.state.intents.size).toBe(0);
});

it("a scale-down fails if it would remove the last copy of a deleted but still restorable index", async () => {
  const operated = await start();
  await operated.createIndex("old", 5, 0);
  await operated.admin("index delete old");
  await expect(operated.runUntilDone(job(operated, drainSurplus, 2), 300_000)).rejects.toThrow(
    "index purge",
  );
});

it("a Helm rollback cancels the node drains that a scale-down started, but not manual drains", async () => {
  const operated = await start();
  await operated.setIntent("drain", "data-0");
  await operated.runUntilDone(job(operated, drainSurplus, 3));
  await operated.runUntilDone(job(operated, forgetSurplus, 4));
  expect(operated.state.intents.sortedValues()).toMatchObject([{ nodeId: "data-0" }]);
});

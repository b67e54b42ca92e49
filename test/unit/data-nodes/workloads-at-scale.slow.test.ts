/**
 * Five nodes join 50 whose 1000 shards have two copies of about 10 GiB. 5 % of the shards have 80 %
 * of the load, and each report is wrong by up to 40 %. All settings have their defaults.
 */
import { describe, expect, it } from "vitest";

import { isLongRun } from "../../support/cases.js";
import { BusyCluster, minuteMs } from "../../support/data-nodes/busy-cluster.js";

const patienceMs = 600_000;

async function skewedCluster(seed: number, recoveryMs: number): Promise<BusyCluster> {
  const cluster = await BusyCluster.withNodes(50, seed);
  const keys: string[] = [];
  for (let n = 0; n < 100; n += 1)
    keys.push(...(await cluster.createIndex(`index-${String(n)}`, 10)));
  await cluster.endSetup();
  cluster.recoveryMs = recoveryMs;
  cluster.skew(keys, 4_000);
  expect(cluster.peakRatio()).toBeGreaterThan(1.8);
  return cluster;
}

/** Adds the nodes, and checks the load each minute from the tenth on. The leader changes, too. */
async function expectBalance(cluster: BusyCluster, minutes: number): Promise<void> {
  await cluster.addNodes(5);
  await cluster.advance(10 * minuteMs);
  for (let minute = 10; minute < minutes; minute += 1) {
    expect(cluster.peakRatio(), `after ${String(minute)} min`).toBeLessThanOrEqual(1.3);
    if (minute % 20 === 0) await cluster.changeLeader();
    await cluster.advance(minuteMs);
  }
  expect(cluster.copiesMovedTwice()).toEqual([]);
}

describe("load balancing after 5 nodes join a cluster of 50", () => {
  // Takes two minutes. workloads.test.ts checks the hour in a small cluster.
  if (isLongRun) {
    it(
      "evens out a long-standing imbalance in 10 minutes, and moves no shard twice in an hour",
      async () => {
        const cluster = await skewedCluster(2, minuteMs);
        await cluster.advance(30 * minuteMs);
        await cluster.endSetup();
        await expectBalance(cluster, 70);
        expect(cluster.shardsMovedTwice()).toEqual([]);
      },
      patienceMs,
    );
  }

  it(
    "evens out a recent imbalance within 10 minutes",
    async () => {
      await expectBalance(await skewedCluster(3, 20_000), 15);
    },
    patienceMs,
  );
});

/**
 * Five nodes join 50 whose 1000 shards have two copies of about 10 GiB. 5 % of the shards have 80 %
 * of the load, and each report is wrong by up to 40 %. All settings have their defaults.
 */
import { expect } from "vitest";

import { WorkloadModel, minuteMs } from "../../../support/data-nodes/workload-model.js";

export const patienceMs = 600_000;

export async function skewedModel(seed: number, recoveryMs: number): Promise<WorkloadModel> {
  const model = await WorkloadModel.withNodes(50, seed);
  const keys: string[] = [];
  for (let n = 0; n < 100; n += 1)
    keys.push(...(await model.createIndex(`index-${String(n)}`, 10)));
  await model.endSetup();
  model.recoveryMs = recoveryMs;
  model.skew(keys, 4_000);
  expect(model.peakRatio()).toBeGreaterThan(1.8);
  return model;
}

/** Adds the nodes, and checks the load each minute from the tenth on. The leader changes, too. */
export async function expectBalance(model: WorkloadModel, minutes: number): Promise<void> {
  await model.addNodes(5);
  await model.leader.clock.advance(10 * minuteMs);
  for (let minute = 10; minute < minutes; minute += 1) {
    expect(model.peakRatio(), `after ${String(minute)} min`).toBeLessThanOrEqual(1.3);
    if (minute % 20 === 0) await model.leader.changeLeader();
    await model.leader.clock.advance(minuteMs);
  }
  expect(model.copiesMovedTwice()).toEqual([]);
}

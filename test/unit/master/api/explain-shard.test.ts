import { expect, it } from "vitest";

import { explainShard } from "../../../../src/master/api/operations/explain-shard.js";
import { stuckIndex, stuckCluster } from "../../../support/placement/stuck-situations.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

it("the master yields to the event loop while it computes advice for an unassigned shard", async () => {
  const clock = new VirtualClock();
  const leaderQueries = { reportedCopies: () => undefined, clientOf: () => undefined };
  clock.ticksOnRead = true;
  const worlds = Array.from({ length: 20 }, (_, seed) => stuckCluster(seed));
  let turnsCount = 0;
  let isAnswered = false;
  const count = (): void => {
    turnsCount += 1;
    if (!isAnswered) setImmediate(count);
  };
  setImmediate(count);
  for (const { view, leaderStats } of worlds) {
    const request = { index_name: stuckIndex, shard_id: 0, nodes_max: 0 };
    const leader = { view, leaderStats, moves: { upcoming: () => undefined } };
    const { advice } = await explainShard(request, { leader }, { clock, leaderQueries });
    expect(advice).toBeDefined();
  }
  isAnswered = true;
  expect(turnsCount).toBeGreaterThan(worlds.length);
});

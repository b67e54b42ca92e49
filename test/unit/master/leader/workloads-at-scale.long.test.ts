/**
 * Takes two minutes. Faster: workloads-at-scale.slow.test.ts, and workloads.test.ts, which checks
 * the hour in a small cluster.
 */
import { describe, expect, it } from "vitest";

import { minuteMs } from "../../../support/data-nodes/workload-model.js";
import { expectBalance, patienceMs, skewedModel } from "./workloads-at-scale.js";

describe("load balancing after 5 nodes join a cluster of 50", () => {
  it(
    "evens out a long-standing imbalance in 10 minutes, and moves no shard twice in an hour",
    async () => {
      const model = await skewedModel(2, minuteMs);
      await model.leader.clock.advance(30 * minuteMs);
      await model.endSetup();
      await expectBalance(model, 70);
      expect(model.shardsMovedTwice()).toEqual([]);
    },
    patienceMs,
  );
});

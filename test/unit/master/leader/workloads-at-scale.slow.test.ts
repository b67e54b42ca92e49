import { describe, it } from "vitest";

import { expectBalance, patienceMs, skewedModel } from "./workloads-at-scale.js";

describe("load balancing after 5 nodes join a cluster of 50", () => {
  it(
    "evens out a recent imbalance within 10 minutes",
    async () => {
      await expectBalance(await skewedModel(3, 20_000), 15);
    },
    patienceMs,
  );
});

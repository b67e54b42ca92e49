/** A rollout in an idle cluster never says that it waits for recoveries. */
import { expect, it } from "vitest";

import { OperatedCluster } from "../../support/devnode/operated-cluster.js";

const cases = [1, 2, 3].flatMap((nodesCount) =>
  [0, 1, 3].flatMap((replicasCount) =>
    ["--dry-run", "--dry-run --allow-downtime", "--yes --allow-downtime"].map((flags) => ({
      nodesCount,
      replicasCount,
      flags,
    })),
  ),
);

it.each(cases)(
  "a rolling restart ($flags) reports no recoveries in an idle $nodesCount-node cluster with replica count $replicasCount",
  async ({ nodesCount, replicasCount, flags }) => {
    const operated = await OperatedCluster.start(nodesCount);
    await operated.requestIndex("logs", 2, replicasCount);
    await operated.cluster.clock.advance(10_000);
    const { exit, output } = await operated.admin(`node rollout ${flags}`);
    expect(output).not.toContain("recover");
    if (flags.includes("--allow-downtime")) expect(exit).toBe(0);
  },
);

/** A rollout in an idle cluster never says that it waits for recoveries. */
import { expect, it } from "vitest";

import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { requestIndex, runCommand } from "../../support/devnode/operator-actions.js";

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
    const cluster = await DevNodeCluster.upgraded(nodesCount);
    await requestIndex(cluster, "logs", 2, replicasCount);
    await cluster.clock.advance(10_000);
    const { exit, output } = await runCommand(cluster, `node rollout ${flags}`);
    expect(output).not.toContain("recover");
    if (flags.includes("--allow-downtime")) expect(exit).toBe(0);
  },
);

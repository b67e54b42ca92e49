/** Recoveries that end before the node reports its disk usage again. */
import { expect, it } from "vitest";

import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { joinNode, startIndex } from "../../support/devnode/operator-actions.js";

const gib = 2 ** 30;

it.each([
  [50, 1],
  [40, 2],
  [25, 3],
  [20, 4],
])(
  "the allocator respects the disk watermark when %i GiB replicas recover in quick succession",
  async (copyGib, count) => {
    const copyBytes = copyGib * gib;
    const cluster = await DevNodeCluster.upgraded(1, {
      equipment: { diskBytes: 1_000 * gib, copyBytes },
    });
    const names = ["a", "b", "c", "d", "e"];
    for (const name of names) await startIndex(cluster, name, 1, 0);
    const changes = { "cluster.routing.rebalance.enable": "none" };
    await cluster.propose({ kind: "cluster.settings", changes });
    await joinNode(cluster, "n2", { equipment: { diskBytes: 100 * gib, copyBytes } });
    await cluster.clock.advance(60_000);
    for (const name of names) {
      await cluster.setReplicas(name, 1);
      await cluster.clock.advance(50);
    }
    await cluster.clock.advance(3_000);
    expect(names.filter((name) => cluster.isComplete(name))).toHaveLength(count);
    const replicas = names.flatMap((name) => cluster.shard(name).copies.slice(1));
    // A copy that was assigned, and failed on the full disk, would name its node.
    expect(replicas.filter((copy) => copy.nodeId !== "")).toHaveLength(count);
  },
);

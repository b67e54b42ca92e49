/** The finding about started copies that a restarted node does not finish opening. */
import { expect, it } from "vitest";

import type { TimedFinding } from "../../../src/master/api/findings-report.js";
import { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { findingsOf, joinNode, startIndex } from "../../support/devnode/operator-actions.js";

const minuteMs = 60_000;

/** Restarts n1, which reports the copies of the indices in `opening` as initializing. */
async function restartSlowly(cluster: DevNodeCluster, opening: Set<string>): Promise<void> {
  const node = cluster.node("n1");
  const handle = node.handle.bind(node);
  node.handle = async (method, request) => {
    const response: { readonly shards?: readonly { readonly index_name: string }[] } = await handle(
      method,
      request,
    );
    if (method !== "GetNodeStats") return response;
    const initializing = { state: "SHARD_STATE_INITIALIZING", is_primary: false };
    const shards = response.shards?.map((shard) =>
      opening.has(shard.index_name) ? { ...shard, ...initializing } : shard,
    );
    return { ...response, shards };
  };
  await cluster.runUntilDone(node.restart());
}

async function findingsAfter(
  cluster: DevNodeCluster,
  ms: number,
): Promise<readonly TimedFinding[]> {
  await cluster.clock.advance(ms);
  return (await findingsOf(cluster)).findings;
}

it("'status' warns if a restarted node needs more than 10 min to open its shard copies", async () => {
  const cluster = await DevNodeCluster.upgraded(2);
  for (const name of ["logs", "books", "fast"]) await startIndex(cluster, name, 2, 1);
  const opening = new Set(["logs", "books"]);
  await restartSlowly(cluster, opening);
  expect(await findingsAfter(cluster, 9 * minuteMs)).toEqual([]);
  expect(await findingsAfter(cluster, 2 * minuteMs)).toMatchObject([
    {
      kind: "copies_not_opened",
      severity: "warning",
      subjects: ["n1"],
      text: "Data node n1 has not opened 4 copies for a long time",
    },
  ]);
  await cluster.propose({ kind: "index.delete", name: "books" });
  expect(await findingsAfter(cluster, 5_000)).toMatchObject([
    { text: "Data node n1 has not opened 2 copies for a long time" },
  ]);
  opening.clear();
  expect(await findingsAfter(cluster, minuteMs)).toEqual([]);
});

it("the 'status' command reports a slow peer recovery only as a running recovery", async () => {
  const cluster = await DevNodeCluster.upgraded(1);
  await startIndex(cluster, "logs", 1, 0);
  await joinNode(cluster, "n2", { equipment: { recoveryMs: 15 * minuteMs } });
  await cluster.setReplicas("logs", 1);
  expect(await findingsAfter(cluster, 12 * minuteMs)).toMatchObject([
    { kind: "copies_recovering" },
  ]);
  expect(await cluster.untilComplete("logs", 5 * minuteMs)).toBe(true);
  expect(await findingsAfter(cluster, 0)).toEqual([]);
});

/** The finding about started copies that a restarted node does not finish opening. */
import { expect, it } from "vitest";

import type { TimedFinding } from "../../../src/api/findings-report.js";
import { OperatedCluster } from "../../support/devnode/operated-cluster.js";

const minuteMs = 60_000;

/** Restarts n1, which reports the copies of the indices in `opening` as initializing. */
async function restartSlowly(operated: OperatedCluster, opening: Set<string>): Promise<void> {
  const node = operated.cluster.node("n1");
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
  await operated.runUntilDone(node.restart());
}

async function findingsAfter(
  operated: OperatedCluster,
  ms: number,
): Promise<readonly TimedFinding[]> {
  await operated.cluster.clock.advance(ms);
  return (await operated.findings()).findings;
}

it("'status' warns if a restarted node needs more than 10 min to open its shard copies", async () => {
  const operated = await OperatedCluster.start(2);
  for (const name of ["logs", "books", "fast"]) await operated.createIndex(name, 2, 1);
  const opening = new Set(["logs", "books"]);
  await restartSlowly(operated, opening);
  expect(await findingsAfter(operated, 9 * minuteMs)).toEqual([]);
  expect(await findingsAfter(operated, 2 * minuteMs)).toMatchObject([
    {
      kind: "copies_not_opened",
      severity: "warning",
      subjects: ["n1"],
      text: "Data node n1 has not opened 4 copies for a long time",
    },
  ]);
  await operated.propose({ kind: "index.delete", name: "books" });
  expect(await findingsAfter(operated, 5_000)).toMatchObject([
    { text: "Data node n1 has not opened 2 copies for a long time" },
  ]);
  opening.clear();
  expect(await findingsAfter(operated, minuteMs)).toEqual([]);
});

it("the 'status' command reports a slow peer recovery only as a running recovery", async () => {
  const operated = await OperatedCluster.start(1);
  await operated.createIndex("logs", 1, 0);
  await operated.addNode("n2", { equipment: { recoveryMs: 15 * minuteMs } });
  await operated.cluster.setReplicas("logs", 1);
  expect(await findingsAfter(operated, 12 * minuteMs)).toMatchObject([
    { kind: "copies_recovering" },
  ]);
  expect(await operated.cluster.untilComplete("logs", 5 * minuteMs)).toBe(true);
  expect(await findingsAfter(operated, 0)).toEqual([]);
});

/** The dashboard's data about streams. */
import { expect, it } from "vitest";

import { streamBarsMax } from "../../../../src/master/api/dashboard/limits.js";
import type { IndexDetails, StreamList } from "../../../../src/master/api/dashboard/responses.js";
import { type RunningDashboard, startDashboard } from "../../../support/api/start-dashboard.js";
import { backing, backingCreate, lifecycleSet } from "../../../support/state/lifecycle-commands.js";
import { snapshotNode } from "../../../support/state/snapshot-commands.js";

async function withStream(indicesCount: number): Promise<RunningDashboard> {
  const dashboard = await startDashboard();
  const policy = lifecycleSet({ hot: [{ kind: "read_only" }] });
  dashboard.setup.commit(snapshotNode("n1"), policy);
  for (let generation = 1; generation <= indicesCount; generation += 1) {
    dashboard.setup.commit(backingCreate(generation));
  }
  return dashboard;
}

it("draws the newest indices of a long stream, and has the next step of its oldest", async () => {
  const count = streamBarsMax + 2;
  const { get } = await withStream(count);
  const { rows, problem } = await get<StreamList>("streams");
  expect(problem).toBe("");
  expect(rows).toMatchObject([{ name: "logs", policy: "p", indicesCount: count }]);
  expect(rows[0]?.bars).toHaveLength(streamBarsMax);
  expect(rows[0]?.bars.at(-1)).toMatchObject({ name: backing(count).name, untilMs: null });
  expect(rows[0]?.plans).toMatchObject([
    { indexName: backing(1).name, steps: [{ text: "block writes" }] },
    { indexName: backing(count).name, status: "blocked" },
  ]);
  expect(await get("streams?find=traces")).toMatchObject({ count: 0 });
});

it("shows a stream and the policy of an index while there is no leader", async () => {
  const { get, controlPlane } = await withStream(1);
  controlPlane.setLeader({ ...controlPlane.leaderView, nodeId: "", isSelf: false });
  expect(await get("streams")).toMatchObject({
    problem: "there is no leader",
    rows: [{ bars: [{ state: "hot" }], plans: [] }],
  });
  const index = await get<IndexDetails>(`index?index=${backing(1).name}`);
  expect(index).toMatchObject({ stream: "logs", aliases: [], lifecycle: { policy: "p" } });
});

/** The advice about a shard that a data node refuses, as clients see it. */
import { expect, it } from "vitest";

import { ClusterView } from "../../../../src/master/placement/view/cluster-view.js";
import { noLeaderStats } from "../../../../src/master/placement/view/leader-stats.js";
import { toAdvice } from "../../../../src/master/api/operations/allocation-convert.js";
import { adviseShard } from "../../../support/placement/sync-queries.js";
import { createIndex } from "../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const ref = { indexName: "logs", shard: 0 };

it("the advice for an unassigned shard refers to a data node's log only if that node rejected the shard", () => {
  const cluster = StateFixture.withNodes(1);
  createIndex(cluster, "logs", { numberOfReplicas: 0 });
  const textsWith = (isRefused: boolean): readonly (string | undefined)[] => {
    const leaderStats = { ...noLeaderStats, isRefused: () => isRefused };
    const advice = adviseShard(new ClusterView(cluster.state, 0), leaderStats, ref);
    if (advice === undefined) throw new Error("there is no advice");
    const { text, changes } = toAdvice(advice, ref, 0);
    return [text, changes[0]?.text];
  };
  const log = /^read the reason in the log of data node \[n1\], .* wait for the next attempt/;
  expect(textsWith(true)).toEqual([
    expect.stringMatching(new RegExp(`${log.source}; then the primary in slot 0 is placed$`)),
    expect.stringMatching(log),
  ]);
  cluster.ok(nodeOffline("n1"));
  const back = "bring n1 back into service";
  expect(textsWith(false)).toEqual([`${back}; then the primary in slot 0 is placed`, back]);
});

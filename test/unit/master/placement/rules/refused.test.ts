import { describe, expect, it } from "vitest";
import { decideRefused } from "../../../../../src/master/placement/rules/node-state.js";
import type { LeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import { nodeQuestion, decisionText } from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const refusal = "n1 rejected logs[1]; " + "allocation is retried later, or after n1 restarts";

describe("placement after a node has refused a shard", () => {
  it.each([
    ["does not assign that shard to that node again", "n1", 1, `no refused: ${refusal}`],
    ["allows other shards on that node", "n1", 0, "yes"],
    ["allows that shard on other nodes", "n2", 1, "yes"],
  ])("%s", (_, nodeId, shard, expected) => {
    const cluster = StateFixture.withNodes(2);
    createIndex(cluster, "logs", { numberOfShards: 2 });
    const isRefused: LeaderStats["isRefused"] = (id, ref) =>
      id === "n1" && ref.indexUuid === cluster.index("logs").uuid && ref.shard === 1;
    const question = nodeQuestion(cluster, nodeId, { shard, leaderStats: { isRefused } });
    expect(decisionText(decideRefused(question))).toBe(expected);
  });
});

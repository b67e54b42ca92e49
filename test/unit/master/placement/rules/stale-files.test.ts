import { describe, expect, it } from "vitest";
import { decideStaleFiles } from "../../../../../src/master/placement/rules/node-state.js";
import { limits } from "../../../../../src/common/model/limits.js";
import { nodeQuestion, decisionText } from "../../../../support/placement/rule-inputs.js";
import {
  createIndex,
  goCluster,
  createIndexOn,
} from "../../../../support/data-nodes/report-builders.js";
import { nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

describe("the placement rule for leftover shard files", () => {
  it("rejects a node that has a dangling index with the same name as the new index", () => {
    const cluster = goCluster(2);
    const dangling = [{ indexName: "logs", indexUuid: "", shard: 9 }];
    cluster.ok({ kind: "node.dangling", epoch: 1, nodeId: "g1", dangling });
    createIndex(cluster, "logs");
    createIndex(cluster, "other");
    const no = "no stale_files: g1 has dangling shards of an index named logs";
    expect(decisionText(decideStaleFiles(nodeQuestion(cluster, "g1")))).toBe(no);
    expect(decisionText(decideStaleFiles(nodeQuestion(cluster, "g2")))).toBe("yes");
    expect(decisionText(decideStaleFiles(nodeQuestion(cluster, "g1", { name: "other" })))).toBe(
      "yes",
    );
  });

  it("places no shard on a legacy Go node that has too many dangling shards", () => {
    const cluster = goCluster(1);
    const listOf = (count: number): void => {
      const dangling = Array.from({ length: count }, (_, shard) => ({
        indexName: "old",
        indexUuid: "",
        shard,
      }));
      for (const nodeId of ["g1", "n1"]) {
        cluster.ok({ kind: "node.dangling", epoch: 1, nodeId, dangling });
      }
    };
    cluster.ok(nodeRegister("n1"));
    createIndex(cluster, "zebra");
    listOf(limits.danglingShardsPerNodeMax - 1);
    expect(decisionText(decideStaleFiles(nodeQuestion(cluster, "g1", { name: "zebra" })))).toBe(
      "yes",
    );
    listOf(limits.danglingShardsPerNodeMax + 1);
    const no =
      "no stale_files: g1 has 1000 or more dangling shards, too many to list; " +
      "delete those that are not needed";
    expect(decisionText(decideStaleFiles(nodeQuestion(cluster, "g1", { name: "zebra" })))).toBe(no);
    expect(decisionText(decideStaleFiles(nodeQuestion(cluster, "n1", { name: "zebra" })))).toBe(
      "yes",
    );
  });

  it("rejects a legacy Go node that has files of a deleted index with the same name", () => {
    const cluster = goCluster(2);
    createIndexOn(cluster, "logs", "g2");
    cluster.ok({ kind: "index.delete", name: "logs" });
    createIndex(cluster, "logs");
    const no =
      "no stale_files: g2 has files of a deleted index named logs; " +
      "stop g2, delete these files, and start it again";
    expect(decisionText(decideStaleFiles(nodeQuestion(cluster, "g2")))).toBe(no);
    expect(decisionText(decideStaleFiles(nodeQuestion(cluster, "g1")))).toBe("yes");
  });

  it("rejects a node that cannot delete its old copy of the shard", () => {
    const cluster = StateFixture.withNodes(2);
    createIndexOn(cluster, "logs", "n1");
    const move = { action: "relocate", slot: 0, nodeId: "n2", allocationId: "m1" } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    cluster.start("logs", 1);
    const question = (): string =>
      decisionText(decideStaleFiles(nodeQuestion(cluster, "n1", { slot: 1 })));
    expect(question()).toBe("yes");
    cluster.ok(nodeRegister("n1", { capabilities: [] }));
    const no = "no stale_files: n1 has files of an earlier copy of this shard";
    expect(question()).toBe(no);
  });

  it("lets a failed allocation of a new shard be retried on the same node", () => {
    const cluster = goCluster(1);
    createIndex(cluster, "logs");
    for (const detail of ["once", "twice"]) {
      const allocationId = cluster.assign("logs", 0, "g1");
      const item = { ...cluster.ref("logs"), allocationId, detail };
      const items = [{ ...item, reason: "allocation_failed" as const }];
      cluster.ok({ kind: "shard.failed", epoch: 1, items });
    }
    expect(cluster.shard("logs").superseded).toHaveLength(1);
    expect(decisionText(decideStaleFiles(nodeQuestion(cluster, "g1")))).toBe("yes");
  });
});

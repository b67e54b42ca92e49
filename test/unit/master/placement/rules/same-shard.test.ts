import { describe, expect, it } from "vitest";
import { decideSameShard } from "../../../../../src/master/placement/rules/spread.js";
import {
  nodeQuestion,
  configure,
  registerCommand,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const hostSetting = "cluster.routing.allocation.same_shard.host";

/** n1 with the primary and n2 on one host, n3 and n4 on another. */
function twoHosts(): StateFixture {
  const cluster = new StateFixture();
  for (const nodeId of ["n1", "n2"]) cluster.ok(registerCommand(nodeId, { host: "10.0.0.1" }));
  for (const nodeId of ["n3", "n4"]) cluster.ok(registerCommand(nodeId, { host: "10.0.0.2" }));
  createIndex(cluster, "logs", { numberOfReplicas: 1 });
  cluster.assign("logs", 0, "n1");
  cluster.start("logs", 0);
  return cluster;
}

const onNode = "no same_shard: n1 already has a copy of this shard";
const onHost =
  "no same_host: host 10.0.0.1 already has a copy of this shard, on n1 " +
  `[${hostSetting}=true] (${hostSetting})`;

describe("the rule that separates a shard's copies", () => {
  it.each([0, 1])("rejects a move of slot %i to the node of a lost replica", (slot) => {
    const cluster = StateFixture.withNodes(4);
    cluster.upgrade();
    cluster.startedIndex("logs", 2);
    cluster.ok(nodeOffline("n3"));
    cluster.ok(nodeOffline("n3", { status: "healthy", reason: "" }));
    const verdictOf = (nodeId: string, asked = slot): string =>
      decideSameShard(nodeQuestion(cluster, nodeId, { slot: asked })).verdict;
    expect([verdictOf("n3"), verdictOf("n4"), verdictOf("n3", 2)]).toEqual(["no", "yes", "yes"]);
  });

  it.each([
    ["rejects a replica on the primary's node", "n1", "false", onNode],
    ["allows a replica on the primary's host if same_shard.host is off", "n2", "false", "yes"],
    ["rejects a replica on the primary's host if same_shard.host is on", "n2", "true", onHost],
    ["allows a replica on another host if same_shard.host is on", "n3", "true", "yes"],
    ["rejects a replica on the primary's node if same_shard.host is on", "n1", "true", onNode],
  ])("%s", (_, nodeId, byHost, expected) => {
    const cluster = twoHosts();
    configure(cluster, { [hostSetting]: byHost });
    expect(decisionText(decideSameShard(nodeQuestion(cluster, nodeId, { slot: 1 })))).toBe(
      expected,
    );
  });

  it("lets a copy move between two nodes of the same host", () => {
    const cluster = twoHosts();
    configure(cluster, { [hostSetting]: "true" });
    expect(decisionText(decideSameShard(nodeQuestion(cluster, "n2", { slot: 0 })))).toBe("yes");
  });

  it("counts a relocating copy on its source host until the move ends", () => {
    const cluster = twoHosts();
    configure(cluster, { [hostSetting]: "true" });
    const allocationId = cluster.freshId();
    const move = { action: "relocate", slot: 0, nodeId: "n4", allocationId } as const;
    cluster.ok(cluster.assignCommand("logs", move));
    expect(decisionText(decideSameShard(nodeQuestion(cluster, "n2", { slot: 1 })))).toBe(onHost);
  });

  it("counts copies that the same plan has already placed", () => {
    const cluster = twoHosts();
    configure(cluster, { [hostSetting]: "true" });
    const placement = { nodeId: "n3", indexName: "logs", key: "logs/0", primary: false };
    const question = nodeQuestion(cluster, "n4", {
      slot: 1,
      planned: (loads) => {
        loads.place({ ...placement, empty: false });
      },
    });
    expect(decideSameShard(question).code).toBe("same_host");
    expect(decideSameShard({ ...question, ...nodeOf(cluster, "n3") }).code).toBe("same_shard");
  });
});

function nodeOf(
  cluster: StateFixture,
  nodeId: string,
): Pick<ReturnType<typeof nodeQuestion>, "node"> {
  return { node: nodeQuestion(cluster, nodeId).node };
}

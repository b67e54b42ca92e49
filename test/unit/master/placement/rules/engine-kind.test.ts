import { describe, expect, it } from "vitest";
import { runToEnd } from "../../../../../src/common/base/steps.js";
import { checkDrainInSteps } from "../../../../../src/master/placement/explain/drain-progress.js";
import { OperatorRequestChecker } from "../../../../../src/master/placement/assignment/operator-requests.js";
import { decideEngineKind } from "../../../../../src/master/placement/rules/node-selection.js";
import { assertDefined } from "../../../../../src/common/base/assert.js";
import type { IndexSettings } from "../../../../../src/common/model/model.js";
import {
  nodeQuestion,
  registerCommand,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { AllocationDriver } from "../../../../support/data-nodes/allocation-driver.js";
import { indexCreate, intentSet, nodeOffline } from "../../../../support/state/commands.js";

/** Nodes whose ID starts with "e" have an engine. */
function worldWith(...nodeIds: string[]): AllocationDriver {
  const world = AllocationDriver.withReports();
  world.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c", featureVersion: 18 });
  for (const nodeId of nodeIds) add(world, nodeId);
  return world;
}

function add(world: AllocationDriver, nodeId: string, tier = "hot"): void {
  const engine = nodeId.startsWith("e") && { engineKind: "sqlite-1" };
  world.ok({ ...registerCommand(nodeId, { tier }), ...engine });
}

function nodesOfNewIndex(world: AllocationDriver, settings: Partial<IndexSettings> = {}): string[] {
  world.ok(indexCreate("logs", { numberOfShards: 4, numberOfReplicas: 1, ...settings }));
  return settledNodes(world);
}

/** An unassigned copy is listed as "-". */
function settledNodes(world: AllocationDriver): string[] {
  world.settle();
  const copies = world.cluster.index("logs").shards.flatMap((shard) => shard.copies);
  return [...new Set(copies.map((one) => (one.state === "UNASSIGNED" ? "-" : one.nodeId)))].sort();
}

describe("placement on a mix of SQLite and legacy data nodes", () => {
  it("a new index uses only SQLite nodes by default", () => {
    expect(nodesOfNewIndex(worldWith("n1", "n2", "n3", "e1", "e2"))).toEqual(["e1", "e2"]);
    expect(nodesOfNewIndex(worldWith("n1", "n2", "e1"))).toEqual(["-", "e1"]);
  });

  it("an allocation filter can direct a new index to legacy nodes", () => {
    const custom = { "index.routing.allocation.include._name": "n*" };
    expect(nodesOfNewIndex(worldWith("n1", "n2", "e1"), { custom })).toEqual(["n1", "n2"]);
  });

  it.each([
    [
      "a new index uses legacy nodes if the only SQLite node is offline",
      nodeOffline("e1"),
      ["n1", "n2"],
    ],
    [
      "a new index uses legacy nodes if the only SQLite node is drained",
      intentSet("e1"),
      ["n1", "n2"],
    ],
    [
      "a new index uses legacy nodes if the only SQLite node is cordoned",
      intentSet("e1", { intent: "exclude" }),
      ["n1", "n2"],
    ],
    [
      "a new index stays unassigned while the only SQLite node is briefly unresponsive",
      nodeOffline("e1", { status: "unhealthy" }),
      ["-"],
    ],
  ])("%s", (_, command, expected) => {
    const world = worldWith("n1", "n2", "e1");
    world.ok(command);
    expect(nodesOfNewIndex(world)).toEqual(expected);
  });

  it("the allocator explains why a legacy node cannot take a new index", () => {
    const world = worldWith("n1", "e1");
    world.ok(indexCreate("logs"));
    expect(decisionText(decideEngineKind(nodeQuestion(world.cluster, "n1")))).toBe(
      "no engine_kind: n1 has no engine, but the new index logs goes to nodes with engine " +
        "sqlite-1; to choose other nodes, give it an allocation filter",
    );
  });

  it("an index created in an empty cluster is placed as soon as an SQLite node joins", () => {
    const world = worldWith();
    expect(nodesOfNewIndex(world, { numberOfReplicas: 0 })).toEqual(["-"]);
    add(world, "e1");
    expect(settledNodes(world)).toEqual(["e1"]);
  });
});

describe("an existing index", () => {
  it("is not moved to a preferred tier with an incompatible storage engine", () => {
    const world = worldWith("n1");
    const custom = { "index.routing.allocation.include._tier_preference": "fast,hot" };
    nodesOfNewIndex(world, { custom });
    add(world, "e1", "fast");
    add(world, "n2");
    expect(settledNodes(world)).toEqual(["n1", "n2"]);
  });

  it("cannot move off a draining node to a node with an incompatible storage engine", () => {
    const world = worldWith("e1", "n1");
    nodesOfNewIndex(world, { numberOfShards: 1, numberOfReplicas: 0 });
    world.ok(intentSet("e1"));
    const intent = assertDefined(world.view.intentsOf("e1")[0], "e1 is drained");
    const [stuck] = runToEnd(checkDrainInSteps(world.view, world.leaderStats, intent)).stuck;
    expect(stuck?.decision.code).toBe("engine_kind");
    expect(stuck?.decision.text).toContain("all copies of an index stay on one kind of node");
  });

  it("cannot get a forced empty primary on a node with an incompatible storage engine", () => {
    const world = worldWith("e1", "n1");
    nodesOfNewIndex(world, { numberOfShards: 1, numberOfReplicas: 0 });
    world.ok(nodeOffline("e1"));
    const { assignment, text } = new OperatorRequestChecker(
      world.view,
      world.leaderStats,
      () => "a",
    ).check({
      kind: "emptyPrimary",
      indexName: "logs",
      shard: 0,
      nodeId: "n1",
      acceptDataLoss: true,
      replacesActive: false,
    });
    expect(assignment).toBeUndefined();
    expect(text).toContain("one kind of node");
  });
});

import { describe, expect, it } from "vitest";
import { decideRebalanceEnable } from "../../../../../src/master/placement/rules/copy.js";
import {
  copyQuestion,
  configure,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const ofCluster = "cluster.routing.rebalance.enable";
const ofIndex = "index.routing.rebalance.enable";

/** About the primary and the replica. */
function answers(clusterValue: string, indexValue?: string): string[] {
  const cluster = StateFixture.withNodes(2);
  configure(cluster, { [ofCluster]: clusterValue });
  const custom: Record<string, string> = {};
  if (indexValue !== undefined) custom[ofIndex] = indexValue;
  createIndex(cluster, "logs", { numberOfReplicas: 1, custom });
  return [0, 1].map((slot) => decisionText(decideRebalanceEnable(copyQuestion(cluster, { slot }))));
}

function no(role: string, value: string, setting = ofCluster): string {
  const what = `${role === "primary" ? "primaries" : "replicas"} are not rebalanced`;
  return `no rebalance_disabled: ${what} [${setting}=${value}] (${setting})`;
}

describe("the setting rebalance.enable", () => {
  it.each([
    ["primaries and replicas", "all", ["yes", "yes"]],
    ["only primaries", "primaries", ["yes", no("replica", "primaries")]],
    ["only replicas", "replicas", [no("primary", "replicas"), "yes"]],
    ["no copies", "none", [no("primary", "none"), no("replica", "none")]],
  ])("rebalances %s if set to '%s'", (_label, value, expected) => {
    expect(answers(value)).toEqual(expected);
  });

  it("uses the index's value over the cluster's, whether stricter or looser", () => {
    expect(answers("none", "all")).toEqual(["yes", "yes"]);
    expect(answers("all", "replicas")).toEqual([no("primary", "replicas", ofIndex), "yes"]);
  });
});

import { describe, expect, it } from "vitest";
import { decideAllowRebalance } from "../../../../../src/master/placement/rules/copy.js";
import {
  copyQuestion,
  configure,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex, createIndexOn } from "../../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const setting = "cluster.routing.allocation.allow_rebalance";

type Setup = (cluster: StateFixture) => void;

const calm: Setup = () => undefined;
const replicaMissing: Setup = (cluster) => {
  createIndex(cluster, "other", { numberOfReplicas: 1 });
  cluster.assign("other", 0, "n2");
  cluster.start("other", 0);
};
const replicaStarting: Setup = (cluster) => {
  replicaMissing(cluster);
  cluster.assign("other", 1, "n3");
};
const primaryMissing: Setup = (cluster) => {
  createIndexOn(cluster, "other", "n2");
  cluster.ok(nodeOffline("n2"));
};
const primaryStarting: Setup = (cluster) => {
  createIndex(cluster, "other");
  cluster.assign("other", 0, "n2");
};
const primaryMoving: Setup = (cluster) => {
  createIndexOn(cluster, "other", "n2");
  const move = { action: "relocate", slot: 0, nodeId: "n3", allocationId: "m1" } as const;
  cluster.ok(cluster.assignCommand("other", move));
};

function answer(setup: Setup, value: string): string {
  const cluster = StateFixture.withNodes(3);
  createIndexOn(cluster, "logs", "n1");
  setup(cluster);
  configure(cluster, { [setting]: value });
  return decisionText(decideAllowRebalance(copyQuestion(cluster)));
}

function no(what: string, value: string): string {
  const text = `no rebalancing while some ${what} are inactive`;
  return `no rebalance_not_allowed: ${text} [${setting}=${value}] (${setting})`;
}

const all = no("copies", "indices_all_active");
const primaries = no("primaries", "indices_primaries_active");

describe("the modes of the setting allow_rebalance", () => {
  it.each([
    ["every mode allows rebalancing if all copies are active", calm, "yes", "yes"],
    [
      "an unassigned replica blocks rebalancing only in the mode indices_all_active",
      replicaMissing,
      "yes",
      all,
    ],
    [
      "a starting replica blocks rebalancing only in the mode indices_all_active",
      replicaStarting,
      "yes",
      all,
    ],
    [
      "a lost primary blocks rebalancing in every mode except 'always'",
      primaryMissing,
      primaries,
      all,
    ],
    [
      "a starting primary blocks rebalancing in every mode except 'always'",
      primaryStarting,
      primaries,
      all,
    ],
    ["every mode allows rebalancing while a primary relocates", primaryMoving, "yes", "yes"],
  ])("%s", (_, setup, whilePrimaries, whileAll) => {
    expect(answer(setup, "always")).toBe("yes");
    expect(answer(setup, "indices_primaries_active")).toBe(whilePrimaries);
    expect(answer(setup, "indices_all_active")).toBe(whileAll);
  });

  it("the mode indices_primaries_active gives the same verdict when evaluated twice", () => {
    const cluster = StateFixture.withNodes(2);
    createIndexOn(cluster, "logs", "n1");
    configure(cluster, { [setting]: "indices_primaries_active" });
    const question = copyQuestion(cluster);
    expect(decisionText(decideAllowRebalance(question))).toBe("yes");
    expect(decisionText(decideAllowRebalance({ ...question }))).toBe("yes");
  });
});

import { describe, expect, it } from "vitest";
import {
  decideStorageTier,
  decideStorageTierRemain,
} from "../../../../../src/master/placement/rules/node-selection.js";
import {
  nodeQuestion,
  registerCommand,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { nodeOffline } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const preference = "index.routing.allocation.include._tier_preference";

/** Nodes h1 (hot), w1 (warm), c1 (cold); those named are down. */
function tiers(preferred: string, down: readonly string[] = []): StateFixture {
  const cluster = new StateFixture();
  for (const [nodeId, tier] of [
    ["h1", "hot"],
    ["w1", "warm"],
    ["c1", "cold"],
  ] as const) {
    cluster.ok(registerCommand(nodeId, { tier }));
  }
  for (const nodeId of down) cluster.ok(nodeOffline(nodeId, { status: "unhealthy" }));
  createIndex(cluster, "logs", { tiering: { defaultTier: preferred, tierRules: {} } });
  return cluster;
}

function answers(cluster: StateFixture): string[] {
  return ["h1", "w1", "c1"].map((nodeId) =>
    decisionText(decideStorageTier(nodeQuestion(cluster, nodeId))),
  );
}

function remains(cluster: StateFixture): boolean[] {
  return ["h1", "w1", "c1"].map(
    (nodeId) => decideStorageTierRemain(nodeQuestion(cluster, nodeId)).verdict === "yes",
  );
}

function no(current: string, wanted: string, node: string, tier: string): string {
  const need =
    current === ""
      ? "no tier of index logs has a healthy data node"
      : `index logs needs tier ${current}`;
  const text = `${node} has tier ${tier}, but ${need}`;
  const setting = "tiering.default_tier";
  return `no storage_tier: ${text} [${setting}=${wanted}] (${setting})`;
}

describe("placement by storage tier", () => {
  it("an index without a tier is accepted on every tier", () => {
    expect(answers(tiers(""))).toEqual(["yes", "yes", "yes"]);
    expect(remains(tiers(""))).toEqual([true, true, true]);
  });

  it("an index that requires one tier is placed only on nodes of that tier", () => {
    const cluster = tiers("warm");
    const [hot, warm, cold] = answers(cluster);
    expect(hot).toBe(no("warm", "warm", "h1", "hot"));
    expect(warm).toBe("yes");
    expect(cold).toBe(no("warm", "warm", "c1", "cold"));
    expect(remains(cluster)).toEqual([false, true, false]);
  });

  it("an index with several tiers goes to the first tier that has a healthy node", () => {
    const all = tiers("hot,warm");
    expect(answers(all)).toEqual([
      "yes",
      no("hot", "hot,warm", "w1", "warm"),
      no("hot", "hot,warm", "c1", "cold"),
    ]);
    expect(remains(all)).toEqual([true, false, false]);
    const some = tiers("hot,warm", ["h1"]);
    expect(answers(some)[0]).toBe(no("warm", "hot,warm", "h1", "hot"));
    expect(answers(some)[1]).toBe("yes");
  });

  it("a copy may stay on the preferred tier even if that tier has no healthy node", () => {
    expect(remains(tiers("hot,warm", ["h1"]))).toEqual([true, true, false]);
    expect(remains(tiers("warm,hot", ["h1"]))).toEqual([false, true, false]);
  });

  it("an index gets no new copies if none of its tiers has a healthy node", () => {
    const cluster = tiers("hot,frozen", ["h1"]);
    const [hot, warm] = answers(cluster);
    expect(hot).toBe(no("", "hot,frozen", "h1", "hot"));
    expect(warm).toBe(no("", "hot,frozen", "w1", "warm"));
    expect(remains(cluster)).toEqual([true, false, false]);
  });

  it("_tier_preference takes precedence over the default tier of the index", () => {
    const cluster = tiers("hot");
    createIndex(cluster, "other", {
      tiering: { defaultTier: "hot", tierRules: {} },
      custom: { [preference]: "cold,hot" },
    });
    const asked = { name: "other" };
    expect(decisionText(decideStorageTier(nodeQuestion(cluster, "c1", asked)))).toBe("yes");
    const refused = decideStorageTier(nodeQuestion(cluster, "h1", asked));
    expect(refused.setting).toBe(preference);
    expect(decisionText(refused)).toContain(`needs tier cold [${preference}=cold,hot]`);
  });
});

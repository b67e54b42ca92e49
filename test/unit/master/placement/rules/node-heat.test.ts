import { describe, expect, it } from "vitest";
import { decideNodeCpuLoad } from "../../../../../src/master/placement/rules/capacity.js";
import type { LeaderStats } from "../../../../../src/master/placement/view/leader-stats.js";
import {
  nodeQuestion,
  registerCommand,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

/** Processor use of n1, n2, … in percent; undefined = not known. */
function heats(...percents: readonly (number | undefined)[]): Partial<LeaderStats> {
  return {
    cpuLoad: (nodeId) => {
      const cpuPercent = percents[Number(nodeId.slice(1)) - 1];
      return cpuPercent === undefined
        ? undefined
        : { cpuPercent, searchPerSec: 0, indexingPerSec: 0 };
    },
  };
}

function answer(leaderStats: Partial<LeaderStats>, cluster = StateFixture.withNodes(3)): string {
  createIndex(cluster, "logs", { tiering: { defaultTier: "hot", tierRules: {} } });
  return decisionText(decideNodeCpuLoad(nodeQuestion(cluster, "n1", { leaderStats })));
}

function hot(percent: number, mean: number): string {
  const busy = `n1 uses ${String(percent)} % of its CPU`;
  const others = `the nodes eligible for this index use ${String(mean)} % on average`;
  return `not_preferred node_heat: ${busy}; ${others}`;
}

describe("the placement rule for CPU load", () => {
  it.each([
    ["accepts a node if no CPU usage is known", heats(), "yes"],
    ["accepts a node just below 90 percent CPU", heats(89.9, 0, 0), "yes"],
    ["avoids a busy node if the mean load is moderate", heats(90, 30, 30), hot(90, 50)],
    ["avoids a busy node if the mean load is just below 70 %", heats(100, 54, 55), hot(100, 70)],
    ["does not avoid a busy node if the mean load is also high", heats(90, 60, 60), "yes"],
    ["omits nodes with unknown CPU usage from the mean", heats(95, 5, undefined), hot(95, 50)],
    [
      "does not avoid a busy node if the load of all other nodes is unknown",
      heats(95, undefined, undefined),
      "yes",
    ],
  ])("%s", (_, leaderStats, expected) => {
    expect(answer(leaderStats)).toBe(expected);
  });

  it("excludes nodes that the index cannot use from the mean CPU load", () => {
    const cluster = new StateFixture();
    for (const nodeId of ["n1", "n2"]) cluster.ok(registerCommand(nodeId));
    for (const nodeId of ["n3", "n4"]) cluster.ok(registerCommand(nodeId, { tier: "cold" }));
    expect(answer(heats(95, 85, 0, 0), cluster)).toBe("yes");
  });

  it("computes the mean CPU load only once per allocation run", () => {
    const cluster = StateFixture.withNodes(3);
    createIndex(cluster, "logs");
    const asked: string[] = [];
    const { cpuLoad } = heats(95, 5, 5);
    const leaderStats: Partial<LeaderStats> = {
      cpuLoad: (nodeId) => {
        asked.push(nodeId);
        return cpuLoad?.(nodeId);
      },
    };
    const question = nodeQuestion(cluster, "n1", { leaderStats });
    decideNodeCpuLoad(question);
    expect(asked).toEqual(["n1", "n1", "n2", "n3"]);
    decideNodeCpuLoad({ ...question });
    expect(asked).toEqual(["n1", "n1", "n2", "n3", "n1"]);
  });
});

/**
 * All placement rules together: each has a test file in rules/, the worst answer wins, and each
 * question is answered by the right rules.
 */
import { readdirSync } from "node:fs";
import { describe, expect, it } from "vitest";
import {
  allAnswers,
  copyAnswers,
  decideCopy,
  decideNode,
  decideRebalance,
  decideRemain,
} from "../../../../src/master/placement/rules/decider.js";
import type {
  Answer,
  DeciderCode,
  Decision,
  NodeQuestion,
  Verdict,
} from "../../../../src/master/placement/rules/decision.js";
import { placementClass } from "../../../../src/master/placement/rules/node-selection.js";
import { reasonOf, rules } from "../../../../src/master/placement/rules/rule-table.js";
import type { NodeCpuLoad } from "../../../../src/master/placement/view/leader-stats.js";
import { clusterSettings, indexSettings } from "../../../../src/common/model/settings-table.js";
import { nodeOffline } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import {
  copyQuestion,
  nodeQuestion,
  configure,
  setIntent,
  registerCommand,
  decisionText,
} from "../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../support/data-nodes/report-builders.js";

/** The primary of `logs` on n1, its replica unassigned; n2 and n3 are empty. */
function started(): StateFixture {
  const cluster = StateFixture.withNodes(3);
  createIndex(cluster, "logs", { numberOfReplicas: 1 });
  cluster.assign("logs", 0, "n1");
  cluster.start("logs", 0);
  return cluster;
}

function names(answers: readonly Answer[]): string[] {
  return answers.map(({ decider }) => decider);
}

function filesOf(folder: URL, ending: string): string[] {
  const files = readdirSync(folder).filter((file) => file.endsWith(ending));
  return files.map((file) => file.slice(0, -ending.length)).sort();
}

const root = new URL("../../../../", import.meta.url);

/** Test file of a rule. One is named after what the rule does now, not after its public name. */
function testOf(name: string): string {
  return name === "held_back" ? "unfenced-node-delay" : name.replaceAll("_", "-");
}

/** Decisions of all rules that do not accept the node. */
function objections(question: NodeQuestion): Decision[] {
  const decisions = allAnswers(question).map(({ decision }) => decision);
  return decisions.filter(({ verdict }) => verdict !== "yes");
}

describe("the placement rules", () => {
  it("each have a test file in rules/", () => {
    const cluster = started();
    const asked = new Set([
      ...names(copyAnswers(copyQuestion(cluster, { slot: 0 }))),
      ...names(copyAnswers(copyQuestion(cluster, { slot: 1 }))),
      ...names(allAnswers(nodeQuestion(cluster, "n1", { slot: 0 }))),
      ...names(allAnswers(nodeQuestion(cluster, "n1", { slot: 1 }))),
    ]);
    expect([...asked].sort()).toEqual(Object.keys(rules).sort());
    const tests = filesOf(new URL("test/unit/master/placement/rules/", root), ".test.ts");
    const advice = "each rule needs one file in test/unit/master/placement/rules/";
    expect(tests, advice).toEqual([...asked].map(testOf).sort());
  });

  it("cover every supported routing setting", () => {
    const used = new Set(Object.values(rules).flatMap(({ settings }) => settings));
    const unused = [...Object.values(clusterSettings), ...Object.values(indexSettings)].filter(
      (row) => row.key.includes(".routing.") && row.isStoredOnly !== true && !used.has(row),
    );
    expect(unused, "add these to `settings` of their rule in rule-table.ts").toEqual([]);
  });

  it("list only index settings that are part of the planner's cache key", () => {
    const keys = Object.values(rules)
      .filter(({ planner }) => planner === "checks")
      .flatMap(({ settings }) => settings)
      // The planner reads this setting from the index, without a cache.
      .filter((row) => row !== indexSettings.delayedTimeout)
      .map(({ key }) => key);
    const { settings } = started().index("logs");
    const classWith = (custom: Record<string, string>): string =>
      placementClass({ ...settings, custom });
    const ignored = keys.filter(
      (key) => key.startsWith("index.") && classWith({ [key]: "x" }) === classWith({}),
    );
    expect(ignored, "rename these settings, or add them to `placementClass`").toEqual([]);
  });

  it("do not define the same rejection code in two different ways", () => {
    for (const { reasons } of Object.values(rules)) {
      for (const [code, reason] of Object.entries(reasons)) {
        expect(reasonOf(code as DeciderCode), code).toEqual(reason);
      }
    }
  });

  it("accept a copy in a healthy cluster without restrictions", () => {
    const cluster = started();
    for (const [answers, decision] of [
      [
        allAnswers(nodeQuestion(cluster, "n2", { slot: 1 })),
        decideNode(nodeQuestion(cluster, "n2", { slot: 1 })),
      ],
      [allAnswers(nodeQuestion(cluster, "n1")), decideRemain(nodeQuestion(cluster, "n1"))],
      [
        copyAnswers(copyQuestion(cluster, { slot: 1 })),
        decideCopy(copyQuestion(cluster, { slot: 1 })),
      ],
    ] as const) {
      expect(answers.filter((answer) => answer.decision.verdict !== "yes")).toEqual([]);
      expect(decisionText(decision)).toBe("yes");
    }
    cluster.assign("logs", 1, "n2");
    cluster.start("logs", 1);
    expect(decisionText(decideRebalance(copyQuestion(cluster)))).toBe("yes");
  });
});

/** The replica of `started` is checked against n2, which blocks it in these ways. */
function objectionable(kinds: readonly Verdict[]): NodeQuestion {
  const cluster = started();
  if (kinds.includes("throttle")) {
    const key = "cluster.routing.allocation.node_concurrent_incoming_recoveries";
    configure(cluster, { [key]: "0" });
  }
  if (kinds.includes("no")) setIntent(cluster, "n2", "drain");
  const hottest = kinds.includes("not_preferred") ? "n2" : "";
  const cpuLoad = (nodeId: string): NodeCpuLoad => {
    const cpuPercent = nodeId === hottest ? 95 : 5;
    return { cpuPercent, searchPerSec: 0, indexingPerSec: 0 };
  };
  return nodeQuestion(cluster, "n2", { slot: 1, leaderStats: { cpuLoad } });
}

interface SeverityCase {
  readonly kinds: readonly Verdict[];
  readonly verdict: Verdict;
  /** All objections, in the order in which the rules are evaluated. */
  readonly codes: readonly DeciderCode[];
}

const severities: readonly SeverityCase[] = [
  { kinds: [], verdict: "yes", codes: [] },
  { kinds: ["not_preferred"], verdict: "not_preferred", codes: ["node_heat"] },
  { kinds: ["throttle"], verdict: "throttle", codes: ["throttled"] },
  { kinds: ["no"], verdict: "no", codes: ["node_drain"] },
  {
    kinds: ["not_preferred", "throttle"],
    verdict: "throttle",
    codes: ["throttled", "node_heat"],
  },
  { kinds: ["not_preferred", "no"], verdict: "no", codes: ["node_drain", "node_heat"] },
  { kinds: ["throttle", "no"], verdict: "no", codes: ["node_drain", "throttled"] },
];

describe("the combined verdict of the placement rules", () => {
  it.each(severities)(
    "is '$verdict' if the individual verdicts other than 'yes' are $kinds",
    ({ kinds, verdict, codes }) => {
      const question = objectionable(kinds);
      const worst = codes.find((code) =>
        objections(question).some((made) => made.code === code && made.verdict === verdict),
      );
      expect(decideNode(question)).toMatchObject({ verdict, code: worst ?? "ok" });
      expect(objections(question).map(({ code }) => code)).toEqual(codes);
    },
  );

  it("is the most severe verdict of all rules", () => {
    const order: readonly Verdict[] = ["yes", "not_preferred", "throttle", "no"];
    for (const { kinds } of severities) {
      const question = objectionable(kinds);
      const made = allAnswers(question).map(({ decision }) => order.indexOf(decision.verdict));
      expect(order.indexOf(decideNode(question).verdict)).toBe(Math.max(...made));
    }
  });
});

describe("placement decisions", () => {
  it("a drained node must give up its copies and receives no new ones", () => {
    const cluster = started();
    setIntent(cluster, "n1", "drain");
    expect(decideRemain(nodeQuestion(cluster, "n1")).code).toBe("node_drain");
    expect(decideNode(nodeQuestion(cluster, "n2")).verdict).toBe("yes");
    createIndex(cluster, "other");
    expect(decideNode(nodeQuestion(cluster, "n1", { name: "other" })).code).toBe("node_drain");
  });

  it("disabling rebalancing does not block copies that must leave their node", () => {
    const cluster = started();
    cluster.assign("logs", 1, "n2");
    cluster.start("logs", 1);
    configure(cluster, {
      "cluster.routing.rebalance.enable": "none",
      "cluster.routing.allocation.cluster_concurrent_rebalance": "0",
      "cluster.routing.allocation.exclude._name": "n1",
    });
    expect(decideRebalance(copyQuestion(cluster)).code).toBe("rebalance_disabled");
    expect(decideRemain(nodeQuestion(cluster, "n1")).code).toBe("filter");
    expect(decideNode(nodeQuestion(cluster, "n3")).verdict).toBe("yes");
  });

  it("allocation.enable=none blocks both new assignments and moves", () => {
    const cluster = started();
    configure(cluster, { "cluster.routing.allocation.enable": "none" });
    expect(decideCopy(copyQuestion(cluster, { slot: 1 })).code).toBe("allocation_disabled");
    expect(decideNode(nodeQuestion(cluster, "n2")).code).toBe("allocation_disabled");
    expect(decideRemain(nodeQuestion(cluster, "n1")).verdict).toBe("yes");
  });

  it("an unhealthy node receives no new copies, but keeps its existing ones", () => {
    const cluster = started();
    cluster.ok(nodeOffline("n1", { status: "unhealthy" }));
    createIndex(cluster, "other");
    expect(decideNode(nodeQuestion(cluster, "n1", { name: "other" })).code).toBe("node_status");
    expect(decideRemain(nodeQuestion(cluster, "n1")).verdict).toBe("yes");
  });

  it("an even spread of an index is a preference, whereas a node's max_shards is a hard limit", () => {
    const cluster = new StateFixture();
    cluster.ok(registerCommand("n1"));
    cluster.ok(registerCommand("n2", { maxShards: 1 }));
    createIndex(cluster, "logs", { numberOfShards: 4 });
    cluster.assign("logs", 0, "n2", 0);
    for (const shard of [1, 2]) cluster.assign("logs", 0, "n1", shard);
    const verdicts = ["n1", "n2"].map(
      (nodeId) => decideNode(nodeQuestion(cluster, nodeId, { shard: 3 })).verdict,
    );
    expect(verdicts).toEqual(["not_preferred", "no"]);
  });
});

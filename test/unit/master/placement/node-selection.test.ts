/**
 * Warnings, forecasts and the choice of an engine kind do not run the placement rules, so each rule
 * that selects nodes must also be added to them. A rule selects nodes if its `canPlace` reads only
 * an `IndexNodeQuestion`.
 */
import { beforeAll, describe, expect, it } from "vitest";

import { createRandom } from "../../../../src/common/base/random.js";
import type {
  Decision,
  IndexNodeQuestion,
  NodeQuestion,
} from "../../../../src/master/placement/rules/decision.js";
import {
  clusterSettingsAgainst,
  eligibleNodes,
  indexFiltersAgainst,
} from "../../../../src/master/placement/rules/node-selection.js";
import { rules } from "../../../../src/master/placement/rules/rule-table.js";
import { ClusterView } from "../../../../src/master/placement/view/cluster-view.js";
import {
  copyTakersCount,
  replicaWarnings,
} from "../../../../src/master/state/indices/allocation-forecast.js";
import { type IndexRecord, initialState } from "../../../../src/common/model/model.js";
import { engineKindFor } from "../../../../src/master/state/nodes/kind-choice.js";
import { mixedCluster } from "../../../support/placement/random-clusters.js";

/** balancer/properties.slow.test.ts checks that each rule rejects a copy in these clusters. */
const seedsCount = 600;
const engineKinds = [undefined, "sqlite-1", "other-1"];

interface Sample extends IndexNodeQuestion {
  /** Has only the settings of `view`. */
  readonly viewWithoutNodes: ClusterView;
}

interface Selector {
  readonly name: string;
  readonly rejected: readonly Sample[];
  /** Rejections that name a setting. Empty if the rule also depends on other nodes. */
  readonly rejectedBySetting: readonly Sample[];
}

/** The views have no copies and no intents, so that only the selection rejects a node. */
function samplesOf(seed: number): Sample[] {
  const { settings, nodes, indices } = mixedCluster(createRandom(seed), engineKinds).state;
  const view = new ClusterView({ ...initialState(), settings, nodes }, 0);
  const viewWithoutNodes = new ClusterView({ ...initialState(), settings }, 0);
  const healthy = view.dataNodes.filter(({ status }) => status === "healthy");
  return [...indices.values()].flatMap((index) =>
    healthy.map((node) => ({ view, viewWithoutNodes, index, node })),
  );
}

class OtherFieldError extends Error {}

const onlyGivenFields: ProxyHandler<IndexNodeQuestion> = {
  get: (question, field) => {
    if (!(field in question)) throw new OtherFieldError();
    return question[field as keyof IndexNodeQuestion];
  },
};

/** Returns nothing for a rule that reads another field, such as `copy` or `loads`. */
function selectorOf(
  name: string,
  canPlace: (question: NodeQuestion) => Decision,
  samples: readonly Sample[],
): Selector[] {
  const decide = (question: IndexNodeQuestion): Decision =>
    canPlace(new Proxy(question, onlyGivenFields) as NodeQuestion);
  try {
    const rejected = samples.filter((one) => decide(one).verdict === "no");
    const readsOtherNodes = samples.some(
      (one) => decide(one).verdict !== decide({ ...one, view: one.viewWithoutNodes }).verdict,
    );
    const bySetting = rejected.filter((one) => decide(one).setting !== undefined);
    return [{ name, rejected, rejectedBySetting: readsOtherNodes ? [] : bySetting }];
  } catch (thrown) {
    if (thrown instanceof OtherFieldError) return [];
    throw thrown;
  }
}

let selectors: readonly Selector[];

beforeAll(() => {
  const samples = Array.from({ length: seedsCount }, (_, i) => samplesOf(i + 1)).flat();
  selectors = Object.entries(rules).flatMap(([name, { canPlace }]) =>
    canPlace === undefined ? [] : selectorOf(name, canPlace, samples),
  );
}, 60_000);

function rulesWith(
  list: Exclude<keyof Selector, "name">,
  test: (one: Sample) => boolean,
): string[] {
  return selectors.filter((selector) => selector[list].some(test)).map(({ name }) => name);
}

const hasWarningByIndex = new Map<IndexRecord, boolean>();

/** True if the index gets a warning when its shards have one copy more than the nodes can take. */
function warnsOfExtraReplica({ view, index }: Sample): boolean {
  let hasWarning = hasWarningByIndex.get(index);
  if (hasWarning === undefined) {
    const numberOfReplicas = Math.max(1, copyTakersCount(view.dataNodes, view.state, index));
    const settings = { ...index.settings, numberOfReplicas };
    hasWarning = replicaWarnings(view.state, { ...index, settings }).length > 0;
    hasWarningByIndex.set(index, hasWarning);
  }
  return hasWarning;
}

/** True if a new index prefers the engine kind of the node to that of an offline node. */
function choosesKindOfNode({ view, index, node }: Sample): boolean {
  // If no node is allowed, the last name wins.
  const nodes = initialState()
    .nodes.set(node.nodeId, { ...node, engineKind: "a-1" })
    .set("offline", { ...node, nodeId: "offline", status: "offline", engineKind: "b-1" });
  return engineKindFor({ ...view.state, nodes }, { settings: index.settings }) === "a-1";
}

describe("the placement rules that select nodes", () => {
  it("include those for engine kinds, tiers and filters", () => {
    expect(rulesWith("rejected", () => true)).toEqual(
      expect.arrayContaining(["engine_kind", "storage_tier", "filter"]),
    );
    expect(rulesWith("rejectedBySetting", () => true)).toContain("filter");
  });

  it("apply to the forecast of a node loss", () => {
    const unknown = rulesWith("rejected", (one) => eligibleNodes(one).nodes.includes(one.node));
    const advice =
      "call these rules from `findEligible` in src/master/placement/rules/node-selection.ts";
    expect(unknown, advice).toEqual([]);
  });

  it("apply to the warnings about changed settings", () => {
    const unknown = rulesWith(
      "rejectedBySetting",
      ({ view, index, node }) =>
        clusterSettingsAgainst(view.state.settings, node) === undefined &&
        indexFiltersAgainst(index, node) === undefined,
    );
    const advice =
      "call these rules from `clusterSettingsAgainst` or `indexFiltersAgainst` in " +
      "src/master/placement/rules/node-selection.ts";
    expect(unknown, advice).toEqual([]);
  });

  it("apply to the warnings about replicas that can never be allocated", () => {
    const unknown = rulesWith(
      "rejected",
      (one) =>
        copyTakersCount([one.node], one.view.state, one.index) > 0 || !warnsOfExtraReplica(one),
    );
    const advice =
      "add these rules to `eligibleNodes` and `hasAllocationRules` in " +
      "src/master/state/indices/allocation-forecast.ts";
    expect(unknown, advice).toEqual([]);
  });

  it("apply to the choice of an engine kind for a new index", () => {
    const advice = "add these rules to `isAllowed` in src/master/state/nodes/kind-choice.ts";
    expect(rulesWith("rejectedBySetting", choosesKindOfNode), advice).toEqual([]);
  });
});

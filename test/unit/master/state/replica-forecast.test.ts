/** Warnings about copies that no data node can ever take. */
import { describe, expect, it } from "vitest";

import type { ClusterState, IndexSettings } from "../../../../src/common/model/model.js";
import { newIndexWarnings } from "../../../../src/master/state/indices/allocation-forecast.js";
import { PlannedCluster } from "../../../support/placement/planned-cluster.js";
import { indexSettings } from "../../../support/state/commands.js";

type Nodes = Parameters<PlannedCluster["addNode"]>[1];

interface Case {
  readonly nodes?: readonly Nodes[];
  readonly cluster?: Readonly<Record<string, string>>;
  readonly index?: Partial<IndexSettings>;
  /** A node that is being emptied. */
  readonly drained?: string;
  /** The expected warning; undefined = every copy can be allocated. */
  readonly warns: RegExp | undefined;
}

const four: readonly Nodes[] = [{}, {}, {}, {}];
const zones = ["a", "a", "b", "b"].map((zone) => ({ labels: { zone } }));
const awareness = "cluster.routing.allocation.awareness";
const filter = "routing.allocation.exclude._name";

const cases: Readonly<Record<string, Case>> = {
  "does not warn if there are enough nodes": { index: { numberOfReplicas: 3 }, warns: undefined },
  "does not warn if there is no data node yet": { nodes: [], warns: undefined },
  "does not warn if there are enough nodes but one is offline": {
    nodes: [{}, {}, {}, { status: "offline" }],
    index: { numberOfReplicas: 3 },
    warns: undefined,
  },
  "warns if a shard has more copies than there are data nodes": {
    warns:
      /^2 of 5 replicas of each shard of index \[wide\] can never be allocated, because only 4 data nodes can have a copy: add such nodes, or set index\.number_of_replicas=3$/,
  },
  "warns if there is one replica but only one data node": {
    nodes: [{}],
    index: { numberOfReplicas: 1 },
    warns: /^1 of 1 replica .*=0$/,
  },
  "warns if the index's storage tier has too few nodes": {
    nodes: [{ tier: "hot" }, { tier: "hot" }, { tier: "cold" }],
    index: { numberOfReplicas: 2, tiering: { defaultTier: "hot", tierRules: {} } },
    warns: /^1 of 2 replicas .* 2 data nodes .*tier \[cold\]/,
  },
  "warns if a cluster filter excludes too many nodes": {
    cluster: { [`cluster.${filter}`]: "n1,n2" },
    index: { numberOfReplicas: 2 },
    warns: /^1 of 2 replicas .* 2 data nodes .*matches \[cluster\.routing/,
  },
  "warns if an index filter excludes too many nodes": {
    index: { numberOfReplicas: 3, custom: { [`index.${filter}`]: "n1" } },
    warns: /^1 of 3 replicas .* 3 data nodes .*matches \[index\.routing/,
  },
  "warns if too few nodes have the awareness label": {
    nodes: [...zones, {}],
    cluster: { [`${awareness}.attributes`]: "zone" },
    index: { numberOfReplicas: 4 },
    warns: /^1 of 4 replicas .*has no label \[zone\]/,
  },
  "warns if forced awareness reserves a copy for a zone without nodes": {
    nodes: zones.slice(0, 2),
    cluster: {
      [`${awareness}.attributes`]: "zone",
      [`${awareness}.force.zone.values`]: "a,b",
    },
    index: { numberOfReplicas: 1 },
    warns: /^1 of 1 replica .*each value of \[zone\] can hold 1 copy/,
  },
  "warns if same_shard.host is set and all nodes share a host": {
    nodes: [{ host: "10.0.0.1" }, { host: "10.0.0.1" }],
    cluster: { "cluster.routing.allocation.same_shard.host": "true" },
    index: { numberOfReplicas: 1 },
    warns: /^1 of 1 replica .*on 1 host \[cluster.*same_shard\.host=true\]/,
  },
  "warns if total_shards_per_node is too low": {
    index: {
      numberOfShards: 4,
      numberOfReplicas: 1,
      custom: { "index.routing.allocation.total_shards_per_node": "1" },
    },
    warns: /^4 of 8 copies .* can never .*total_shards_per_node=1\]/,
  },
  "warns if the allocation of replicas is disabled": {
    cluster: { "cluster.routing.allocation.enable": "primaries" },
    index: { numberOfReplicas: 1 },
    warns: /^replicas .* stay unassigned while cluster\.routing\.allocation\.enable=primaries$/,
  },
  "warns if too few nodes remain because one is being drained": {
    drained: "n1",
    index: { numberOfReplicas: 3 },
    warns: /^1 of 3 replicas .*\[n1\] has the intent drain/,
  },
  "warns if too few nodes support peer recovery": {
    nodes: [{}, {}, { capabilities: [] }],
    index: { numberOfReplicas: 2 },
    warns: /^1 of 2 replicas .*\[n3\] cannot copy/,
  },
};

function stateOf({ nodes = four, cluster: settings = {}, drained }: Case): ClusterState {
  const cluster = new PlannedCluster();
  for (const [position, node] of nodes.entries()) cluster.addNode(`n${position + 1}`, node);
  if (drained !== undefined) cluster.setIntent("drain", drained);
  return { ...cluster.state, settings };
}

describe("the check of a new index for unallocatable replicas", () => {
  it.each(Object.entries(cases))("%s", (_, one) => {
    const settings = indexSettings({ numberOfReplicas: 5, ...one.index });
    const found = newIndexWarnings(stateOf(one), { name: "wide", settings });
    if (one.warns === undefined) expect(found).toEqual([]);
    else expect(found).toEqual([expect.stringMatching(one.warns)]);
  });
});

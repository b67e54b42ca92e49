import { describe, expect, it } from "vitest";
import {
  decideThrottle,
  decideThrottleBalance,
} from "../../../../../src/master/placement/rules/throttle.js";
import type { Loads, Placement } from "../../../../../src/master/placement/view/loads.js";
import {
  nodeQuestion,
  configure,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const prefix = "cluster.routing.allocation";
const incoming = `${prefix}.node_concurrent_incoming_recoveries`;
const outgoing = `${prefix}.node_concurrent_outgoing_recoveries`;
const both = `${prefix}.node_concurrent_recoveries`;
const initial = `${prefix}.node_initial_primaries_recoveries`;
const inCluster = `${prefix}.cluster_concurrent_recoveries`;

/** Six shards with a replica each; the primary of shard s is started on the s-th of `on`. */
function primaries(on: readonly string[], settings: Record<string, string> = {}): StateFixture {
  const cluster = StateFixture.withNodes(8);
  configure(cluster, settings);
  createIndex(cluster, "logs", { numberOfShards: 6, numberOfReplicas: 1 });
  for (const [shard, nodeId] of on.entries()) {
    cluster.assign("logs", 0, nodeId, shard);
    cluster.start("logs", 0, shard);
  }
  return cluster;
}

const spread = ["n1", "n2", "n3", "n4", "n5", "n6"];

/** About the replica of shard 5. */
function replica(cluster: StateFixture, nodeId: string, planned?: (loads: Loads) => void): string {
  const asked = { shard: 5, slot: 1, ...(planned === undefined ? {} : { planned }) };
  return decisionText(decideThrottle(nodeQuestion(cluster, nodeId, asked)));
}

function later(what: string, setting: string, limit: number): string {
  const governed = `${setting}=${String(limit)}`;
  return `throttle throttled: ${what}, the maximum [${governed}] (${setting})`;
}

function put(shard: number, nodeId: string, empty: boolean): Placement {
  const key = `logs/${String(shard)}`;
  return { nodeId, indexName: "logs", key, primary: empty, empty };
}

describe("recovery throttling", () => {
  it("a node receives at most two recoveries at once", () => {
    const cluster = primaries(spread);
    cluster.assign("logs", 1, "n8", 0);
    expect(replica(cluster, "n8")).toBe("yes");
    cluster.assign("logs", 1, "n8", 1);
    expect(replica(cluster, "n8")).toBe(later("n8 is already receiving 2 copies", incoming, 2));
    expect(replica(cluster, "n7")).toBe("yes");
    cluster.start("logs", 1, 0);
    expect(replica(cluster, "n8")).toBe("yes");
  });

  it("a relocation counts towards the recovery limits", () => {
    const cluster = primaries(spread, { [incoming]: "1" });
    const move = { action: "relocate", slot: 0, nodeId: "n8", allocationId: "m1" } as const;
    cluster.ok(cluster.assignCommand("logs", move, 0));
    const asked = nodeQuestion(cluster, "n8", { shard: 1, slot: 0 });
    expect(decisionText(decideThrottle(asked))).toBe(
      later("n8 is already receiving 1 copy", incoming, 1),
    );
  });

  it("a node sends at most two recoveries at once", () => {
    const cluster = primaries(["n1", "n1", "n1", "n1", "n1", "n1"]);
    cluster.assign("logs", 1, "n2", 0);
    expect(replica(cluster, "n8")).toBe("yes");
    cluster.assign("logs", 1, "n3", 1);
    const fed = later("n1 has the primary and is already sending 2 copies", outgoing, 2);
    expect(replica(cluster, "n8")).toBe(fed);
  });

  it("counts recoveries that the same plan has already started", () => {
    const cluster = primaries(spread);
    const full = replica(cluster, "n8", (loads) => {
      loads.place(put(0, "n8", false));
      loads.place(put(1, "n8", false));
    });
    expect(full).toBe(later("n8 is already receiving 2 copies", incoming, 2));
    const one = primaries(["n1", "n1", "n1", "n1", "n1", "n1"]);
    const fed = replica(one, "n8", (loads) => {
      loads.place(put(0, "n2", false));
      loads.place(put(1, "n3", false));
    });
    expect(fed).toBe(later("n1 has the primary and is already sending 2 copies", outgoing, 2));
  });

  it("the limit for incoming recoveries overrides node_concurrent_recoveries", () => {
    const cluster = primaries(spread, { [both]: "1" });
    cluster.assign("logs", 1, "n8", 0);
    expect(replica(cluster, "n8")).toBe(later("n8 is already receiving 1 copy", incoming, 1));
    configure(cluster, { [incoming]: "5" });
    expect(replica(cluster, "n8")).toBe("yes");
  });

  it("cluster_concurrent_recoveries limits the recoveries of the whole cluster", () => {
    const cluster = primaries(spread, { [inCluster]: "2" });
    cluster.assign("logs", 1, "n7", 0);
    expect(replica(cluster, "n8")).toBe("yes");
    cluster.assign("logs", 1, "n3", 1);
    const all = later("the cluster is already recovering 2 copies", inCluster, 2);
    expect(replica(cluster, "n8")).toBe(all);
    configure(cluster, { [inCluster]: "-1" });
    expect(replica(cluster, "n8")).toBe("yes");
  });

  it("new primaries are limited only by node_initial_primaries_recoveries", () => {
    const cluster = primaries(["n1", "n2"], { [initial]: "2", [inCluster]: "0" });
    const primary = (planned: (loads: Loads) => void): string =>
      decisionText(decideThrottle(nodeQuestion(cluster, "n8", { shard: 5, slot: 0, planned })));
    expect(primary(() => undefined)).toBe("yes");
    cluster.assign("logs", 0, "n8", 2);
    expect(primary(() => undefined)).toBe("yes");
    const full = primary((loads) => {
      loads.place(put(3, "n8", true));
    });
    expect(full).toBe(later("n8 is already creating 2 new primaries", initial, 2));
  });
});

/** Three started shards; copies of the first ones run from `from` into n3. About the last one. */
function balance(from: readonly string[], settings: Record<string, string> = {}): string {
  const cluster = primaries([...from, "n1", "n1", "n1"].slice(0, 3), settings);
  for (const shard of from.keys()) cluster.assign("logs", 1, "n3", shard);
  return decisionText(decideThrottleBalance(nodeQuestion(cluster, "n3", { shard: 2 })));
}

function kept(nodeId: string, setting: string): string {
  const text = `${nodeId} reserves its last recovery slot for unassigned copies [${setting}=2]`;
  return `throttle throttled: ${text} (${setting})`;
}

describe("throttling of rebalancing moves", () => {
  it("stops a move from taking the target node's last free recovery slot", () => {
    expect(balance([])).toBe("yes");
    expect(balance(["n2"])).toBe(kept("n3", incoming));
    expect(balance(["n2"], { [incoming]: "3" })).toBe("yes");
  });

  it("stops a move from taking the source node's last free recovery slot", () => {
    expect(balance(["n2"], { [incoming]: "9" })).toBe("yes");
    expect(balance(["n1"], { [incoming]: "9" })).toBe(kept("n1", outgoing));
  });

  it("lets a move use a node's only recovery slot", () => {
    expect(balance(["n1"], { [both]: "1" })).toBe("yes");
  });
});

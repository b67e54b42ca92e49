/** AdoptAllIndices over a real connection: when masters take over a cluster, and what they skip. */
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { firstReportRetryMs } from "../../../../src/master/api/limits.js";
import type { DataNodeClient } from "../../../../src/master/leader/requests/data-node-calls.js";
import { emptyReport } from "../../../../src/master/leader/requests/data-node.js";
import type { ReportedNodeStats } from "../../../../src/master/placement/view/leader-stats.js";
import type { StoredIndex } from "../../../../src/master/state/encoding/stored-index.js";
import { publicUuidOf } from "../../../../src/common/model/adopted-cluster.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { AllocationOutcomeClient } from "../../../support/api/allocation-outcome-client.js";
import { AllocationSetup } from "../../../support/api/allocation-setup.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { aliasAdd, indexAliases, indexCreate } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

let harness: GrpcHarness;
let scene: AllocationSetup;
let client: AllocationOutcomeClient;
let lost: StateFixture;

beforeEach(async () => {
  harness = new GrpcHarness();
  scene = new AllocationSetup(harness.controlPlane);
  scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  scene.registerNodes("n1", "n2");
  await harness.start();
  client = new AllocationOutcomeClient(harness.port);
  onTestFinished(async () => {
    client.close();
    await harness.stop();
  });
  lost = new StateFixture();
  lost.upgrade();
  for (const name of ["books", "logs"]) lost.ok(indexCreate(name, { numberOfShards: 1 }));
  lost.ok(indexAliases(aliasAdd("books", "all")));
});

interface Holdings {
  readonly clusterUuid?: string;
  readonly peerNodeIds?: readonly string[];
  readonly hasRecords?: boolean;
  readonly primaryTerm?: number;
}

/** The node has the primary of shard 0 of each index. */
function hold(nodeId: string, records: readonly StoredIndex[], holdings: Holdings = {}): void {
  const { clusterUuid = "old", peerNodeIds = [], hasRecords = true, primaryTerm = 1 } = holdings;
  const shards = records.map(({ index }) => ({
    ...emptyReport,
    ...{ indexName: index.name, indexUuid: index.uuid, allocationId: `${nodeId}-${index.name}` },
    ...{ isPrimary: true, primaryTerm, phase: "started", docsCount: 3 },
    ...(hasRecords && { indexVersion: index.version }),
  }));
  const describeIndex = ({ indexUuid }: { indexUuid: string }): Promise<object> => {
    const stored = records.find(({ index }) => index.uuid === indexUuid);
    const value = { stored, peerNodeIds: new Map([[0, peerNodeIds]]) };
    return Promise.resolve({ ok: true, value });
  };
  const value = { nodeId, clusterUuid, epoch: 70, shards };
  const getNodeStats = (): Promise<object> => Promise.resolve({ ok: true, value });
  const fake: unknown = { getNodeStats, records: { describeIndex } };
  const byKey = shards.map((shard) => [`${shard.indexName}/0`, [shard]] as const);
  harness.deps.leaderQueries.copiesByNode.set(nodeId, Object.fromEntries(byKey) as never);
  harness.deps.leaderQueries.clients.set(nodeId, fake as DataNodeClient);
}

function recordOf(name: string): StoredIndex {
  return { index: lost.index(name) };
}

it("new masters change nothing in a dry run, and then restore each index", async () => {
  hold("n1", [recordOf("books"), recordOf("logs")]);
  const { state } = harness.controlPlane;
  const plan = await client.ok("AdoptAllIndices", { dry_run: true });
  expect(harness.controlPlane.state).toBe(state);
  expect(plan).toMatchObject({ adopted_cluster_uuid: "old", node_ids: ["n1"] });
  expect(plan.warnings).toEqual([expect.stringContaining("no response from n2")]);
  const { indices } = await client.ok("AdoptAllIndices", {});
  expect(indices).toEqual(plan.indices);
  expect(indices).toMatchObject([
    { index_name: "books", outcome: "OUTCOME_ADOPTED", aliases: ["all"], docs_count: 3 },
    { index_name: "logs", outcome: "OUTCOME_ADOPTED" },
  ]);
  const after = harness.controlPlane.state;
  expect([publicUuidOf(after), after.adopted?.isPending]).toEqual(["old", undefined]);
  expect((await client.ok("AdoptAllIndices", {})).indices).toEqual([]);
});

it("new masters skip a deleted index and one without a record, and name the commands", async () => {
  hold("n1", [{ ...recordOf("books"), deletedAtMs: 5 }]);
  hold("n2", [recordOf("logs")], { hasRecords: false });
  const { indices } = await client.ok("AdoptAllIndices", {});
  expect(indices.map(({ outcome }) => outcome)).toEqual(["OUTCOME_SKIPPED", "OUTCOME_SKIPPED"]);
  expect(indices.flatMap(({ warnings }) => warnings)).toEqual([
    expect.stringMatching(/\[books\] was deleted.*index adopt/),
    expect.stringMatching(/\[logs\].*index adopt .*--shards N/),
  ]);
});

it("new masters with the old UUID also take over the cluster to adopt one index", async () => {
  const { clusterUuid } = harness.controlPlane.state;
  const index = { ...lost.index("books"), version: 500 };
  hold("n1", [{ index }], { clusterUuid });
  const dangling = [{ indexName: "books", indexUuid: index.uuid, shard: 0 }];
  scene.commit({ kind: "node.dangling", epoch: 1, nodeId: "n1", dangling });
  await client.ok("AdoptIndex", { index_name: "books" });
  const { state } = harness.controlPlane;
  expect(state.indices.get("books")?.version).toBeGreaterThan(index.version);
  expect(publicUuidOf(state)).toBe(clusterUuid);
});

it.each<readonly [string, () => void, RegExp]>([
  ["no node responds", () => undefined, /no data node responds/],
  [
    "a node with another copy does not respond",
    () => {
      hold("n1", [recordOf("books")], { peerNodeIds: ["n2"] });
    },
    /also on node \[n2\].*--accept-data-loss/,
  ],
  [
    "a node no longer has the copy that the chosen one names",
    () => {
      hold("n1", [recordOf("books")], { peerNodeIds: ["n2"] });
      hold("n2", []);
    },
    /no longer on node \[n2\].*--accept-data-loss/,
  ],
  [
    "they have an index, and the UUID but not the epoch of the lost masters",
    () => {
      scene.commit(indexCreate("own"));
      hold("n1", [recordOf("books")], { clusterUuid: harness.controlPlane.state.clusterUuid });
    },
    /only masters without indices/,
  ],
  [
    "the nodes belong to two clusters",
    () => {
      hold("n1", [recordOf("books")]);
      hold("n2", [recordOf("logs")], { clusterUuid: "other" });
    },
    /several clusters: old \(n1\), other \(n2\)/,
  ],
  [
    "they have an index",
    () => {
      scene.commit(indexCreate("own"));
      hold("n1", [recordOf("books")]);
    },
    /only masters without indices/,
  ],
])("new masters change nothing if %s", async (_, arrange, text) => {
  arrange();
  const { state } = harness.controlPlane;
  expect((await client.refused("AdoptAllIndices", {})).text).toMatch(text);
  expect(harness.controlPlane.state).toBe(state);
});

/** Runs `happen` during each call to the present client of n1. It can replace the response. */
function duringCalls(method: string, happen: () => object | undefined): void {
  type Methods = Record<string, (request: object) => Promise<object>>;
  const node = harness.deps.leaderQueries.clients.get("n1");
  const methods = (method === "describeIndex" ? node?.records : node) as unknown as Methods;
  const original = assertDefined(methods[method], "the client has the method");
  methods[method] = (request) => Promise.resolve(happen() ?? original(request));
}

it("an adoption does not overlook a node whose first report arrives meanwhile", async () => {
  const books = recordOf("books");
  hold("n1", [books]);
  const dangling = [{ indexName: "books", indexUuid: books.index.uuid, shard: 0 }];
  for (const nodeId of ["n1", "n2"]) {
    scene.commit({ kind: "node.dangling", epoch: 1, nodeId, dangling });
  }
  duringCalls("describeIndex", () => {
    hold("n2", [books]);
    return undefined;
  });
  await expect(client.ok("AdoptIndex", { index_name: "books" })).rejects.toThrow("n2");
  expect(harness.controlPlane.state.indices.size).toBe(0);
});

it.each(["getNodeStats", "describeIndex"])(
  "an adoption continues if a node registers again during %s",
  async (method) => {
    hold("n1", [recordOf("books")]);
    duringCalls(method, () => {
      hold("n1", [recordOf("books")]);
      return { ok: false };
    });
    const { indices } = await client.ok("AdoptAllIndices", { dry_run: true });
    expect(indices).toMatchObject([{ index_name: "books", outcome: "OUTCOME_ADOPTED" }]);
  },
);

it.each([
  ["AdoptAllIndices", "getNodeStats", {}],
  ["AdoptAllIndices", "describeIndex", {}],
  ["AdoptIndex", "describeIndex", { index_name: "books" }],
] as const)("%s restarts after an election during %s", async (call, method, request) => {
  const { controlPlane, deps } = harness;
  const books = recordOf("books");
  const dangling = [{ indexName: "books", indexUuid: books.index.uuid, shard: 0 }];
  scene.commit({ kind: "node.dangling", epoch: 1, nodeId: "n1", dangling });
  hold("n1", [books]);
  const leader = controlPlane.leaderView;
  const interrupted = Promise.withResolvers<undefined>();
  duringCalls(method, () => {
    controlPlane.setLeader({ ...leader, nodeId: "", grpcAddress: "", isSelf: false });
    deps.leaderQueries.clients.clear();
    setImmediate(interrupted.resolve, undefined);
    return { ok: false };
  });

  const adoption = client.ok(call, request);
  await interrupted.promise;
  hold("n1", [books]);
  controlPlane.setLeader({ ...leader, epoch: leader.epoch + 1 });

  await adoption;
  expect([...controlPlane.state.indices.keys()]).toEqual(["books"]);
});

describe("AdoptIndex on a new leader that lacks the report of n1", () => {
  const unprobed = { isReachable: false, isReady: false } as ReportedNodeStats;

  /** n1 has the newer copy. Calls `meanwhile` when the adoption first checks that node. */
  function prepare(meanwhile: (report: () => void) => void): void {
    const { leaderQueries } = harness.deps;
    const books = recordOf("books");
    const dangling = [{ indexName: "books", indexUuid: books.index.uuid, shard: 0 }];
    for (const nodeId of ["n1", "n2"])
      scene.commit({ kind: "node.dangling", epoch: 1, nodeId, dangling });
    hold("n2", [books]);
    const report = (): void => {
      hold("n1", [books], { primaryTerm: 2 });
    };
    vi.spyOn(leaderQueries, "nodeStats")
      .mockImplementation((nodeId) => (nodeId === "n1" ? unprobed : undefined))
      .mockImplementationOnce(() => {
        setImmediate(() => {
          meanwhile(report);
          harness.clock.advanceSync(firstReportRetryMs);
        });
        return unprobed;
      });
  }

  it.each([
    { accept_data_loss: true },
    { accept_data_loss: false },
    { accept_data_loss: true, node_ids: ["n1"] },
  ])("waits for it, and adopts the newer copy (%j)", async (request) => {
    prepare((report) => {
      report();
    });
    const { shards } = await client.ok("AdoptIndex", { index_name: "books", ...request });
    expect(shards).toMatchObject([{ node_id: "n1", is_away: false }]);
  });

  it("names the silent node before a short deadline", async () => {
    prepare(() => {
      const timer = setInterval(() => {
        harness.clock.advanceSync(firstReportRetryMs);
      }, 20);
      onTestFinished(() => {
        clearInterval(timer);
      });
    });
    const startMs = harness.clock.monotonicMs();
    const adoption = client.ok("AdoptIndex", { index_name: "books" }, { deadlineMs: 2000 });
    await expect(adoption).rejects.toThrow("is also on node [n1], which does not answer");
    expect(harness.clock.monotonicMs() - startMs).toBeLessThan(2000);
  });

  it("restarts if the leadership ends during that wait", async () => {
    const { controlPlane, deps } = harness;
    const leader = controlPlane.leaderView;
    prepare((report) => {
      controlPlane.setLeader({ ...leader, nodeId: "", grpcAddress: "", isSelf: false });
      deps.leaderQueries.copiesByNode.clear();
      vi.mocked(deps.leaderQueries).nodeStats.mockImplementation(() => {
        setImmediate(() => {
          report();
          controlPlane.setLeader({ ...leader, epoch: leader.epoch + 1 });
        });
        return undefined;
      });
    });
    const { shards } = await client.ok("AdoptIndex", {
      index_name: "books",
      accept_data_loss: true,
    });
    expect(shards).toMatchObject([{ node_id: "n1" }]);
  });
});

/** The kind and the subjects of the finding for one problem in an otherwise healthy cluster. */
import { beforeEach, expect, it } from "vitest";

import { clusterFindings } from "../../../../../src/master/api/findings/cluster-findings.js";
import { findDanglingShards } from "../../../../../src/master/api/findings/dangling-findings.js";
import type { ClusterFacts, MasterFacts } from "../../../../../src/master/api/findings/facts.js";
import { groupMissingCopies } from "../../../../../src/master/api/findings/missing-copies.js";
import { AllocationSetup } from "../../../../support/api/allocation-setup.js";
import { FakeControlPlane } from "../../../../support/fake-control-plane.js";
import { indexCreate } from "../../../../support/state/commands.js";
import {
  clusterWithRepository,
  indexRestore,
} from "../../../../support/state/snapshot-commands.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";

/** One hour after the start of the clock that stamps commands. */
const nowMs = 1_700_003_600_000;

let controlPlane: FakeControlPlane;
let scene: AllocationSetup;

beforeEach(() => {
  controlPlane = new FakeControlPlane(new VirtualClock());
  scene = new AllocationSetup(controlPlane);
  scene.registerNodes("n1", "n2", "n3");
});

function resultOf<Result>(steps: Generator<undefined, Result>): Result {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}

/** Returns three healthy masters, with changes to m3. */
function mastersWith(changes: Partial<MasterFacts>): MasterFacts[] {
  return ["m1", "m2", "m3"].map((nodeId) => ({
    nodeId,
    isVoter: true,
    isSpare: false,
    isResponding: true,
    silence: "",
    hasSilentApi: false,
    isPlaceholder: false,
    lagEntriesCount: 0,
    disk: "ok",
    own: [],
    ...(nodeId === "m3" && changes),
  }));
}

/** Returns the kind and the subjects of each finding. */
function found(changes: Partial<ClusterFacts> = {}): string[] {
  const { state = controlPlane.state } = changes;
  const findings = clusterFindings({
    state,
    nowMs,
    missing: resultOf(groupMissingCopies(state, nowMs)),
    dangling: resultOf(findDanglingShards(state)),
    advice: new Map(),
    dataNodes: new Map(),
    leaderId: "m1",
    leaderLostMs: undefined,
    backend: "raft",
    movedTo: undefined,
    waitsBecause: undefined,
    masters: mastersWith({}),
    canFinishUpgrade: false,
    ...changes,
  });
  return findings.map(({ kind, subjects }) => [kind, ...subjects].join(" "));
}

it.each<[string, Partial<MasterFacts>, string[]]>([
  [
    "that has not rejoined since a restore from backup is reported by the health check",
    { isPlaceholder: true, isResponding: false },
    ["master_not_restored m3"],
  ],
  ["that lags by only 1000 log entries passes the health check", { lagEntriesCount: 1_000 }, []],
  [
    "that lags by 1001 log entries is reported as behind by the health check",
    { lagEntriesCount: 1_001 },
    ["master_behind m3"],
  ],
  [
    "whose gRPC API does not respond is reported by the health check",
    { hasSilentApi: true },
    ["master_api_unreachable m3"],
  ],
  [
    "with little free disk space is reported by the health check",
    { disk: "low" },
    ["master_disk_nearly_full m3"],
  ],
])("a master %s", (_case, changes, findings) => {
  expect(found({ masters: mastersWith(changes) })).toEqual(findings);
});

it.each([
  ["is unhealthy", "unhealthy", "silent", "node_unhealthy"],
  [
    "belongs to another cluster",
    "offline",
    "wrong_cluster: the node belongs to cluster other",
    "node_of_other_cluster",
  ],
] as const)("the health check reports a data node that %s", (_case, status, reason, kind) => {
  scene.loseNode("n2", { status, reason });
  expect(found()).toEqual([`${kind} n2`]);
});

it.each([
  ["a data node at 89 percent disk usage passes the health check", 89, 1, []],
  [
    "the health check reports a data node at 91 percent disk usage as nearly full",
    91,
    1,
    ["data_disk_nearly_full n1"],
  ],
  [
    "the health check reports a data node without shards at 96 percent disk usage as only nearly full",
    96,
    0,
    ["data_disk_nearly_full n1"],
  ],
  [
    "the health check reports a data node with shards at 96 percent disk usage as full",
    96,
    1,
    ["data_disk_full n1"],
  ],
])("%s", (_case, percent, copiesCount, findings) => {
  const disk = { totalBytes: 100 * 2 ** 30, usedBytes: percent * 2 ** 30 };
  const dataNodes = new Map([["n1", { lastSeenMs: undefined, disk, copiesCount }]]);
  expect(found({ dataNodes })).toEqual(findings);
});

it("the health check reports a shard copy that has been unassigned for an hour", () => {
  scene.commit(indexCreate("logs"));
  expect(found()).toEqual(["copies_unassigned logs"]);
});

it("the health check does not report the copies of a long restore as unassigned", () => {
  const cluster = clusterWithRepository();
  cluster.ok(indexRestore(cluster.state));
  expect(found({ state: cluster.state })).toEqual(["copies_recovering logs"]);
});

it("the health check reports a shard copy that has used up its allocation retries", () => {
  const custom = { "index.allocation.max_retries": "1" };
  scene.commit(indexCreate("logs", { custom }));
  scene.assign("logs", 0, "n1");
  scene.fail("logs", 0);
  expect(found()).toEqual(["copy_failed logs"]);
});

it("the health check reports red shards only if it finds no other critical problem", () => {
  scene.createStartedIndex("logs", ["n1"]);
  scene.loseNode("n1");
  expect(found()).toEqual(["node_lost n1"]);
  expect(found({ missing: [] })).toEqual(["shards_unusable", "node_lost n1"]);
});

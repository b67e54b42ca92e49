/** Findings computed from states of a cluster, and the heading that follows from them. */
import { beforeEach, describe, expect, it } from "vitest";

import { headingOf, type Finding } from "../../../../src/common/base/finding.js";
import { hasSubjectUse } from "../../../../src/common/base/finding-kinds/subjects.js";
import { clusterFindings } from "../../../../src/master/api/findings/cluster-findings.js";
import { findDanglingShards } from "../../../../src/master/api/findings/dangling-findings.js";
import type { ClusterFacts, MasterFacts } from "../../../../src/master/api/findings/facts.js";
import {
  groupMissingCopies,
  indicesListedMax,
} from "../../../../src/master/api/findings/missing-copies.js";
import { StartTimes } from "../../../../src/master/api/findings/monitor.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import { indexCreate } from "../../../support/state/commands.js";
import { AllocationSetup } from "../../../support/api/allocation-setup.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const dayMs = 86_400_000;
/** The clock that stamps commands starts here. */
const startMs = 1_700_000_000_000;

let elapsedMs: number;
let controlPlane: FakeControlPlane;
let scene: AllocationSetup;

beforeEach(() => {
  elapsedMs = 1_000;
  controlPlane = new FakeControlPlane(new VirtualClock());
  scene = new AllocationSetup(controlPlane);
});

function master(nodeId: string, rest: Partial<MasterFacts> = {}): MasterFacts {
  return {
    ...{ nodeId, isVoter: rest.isSpare !== true, isSpare: false },
    ...{ isResponding: true, silence: "", hasSilentApi: false },
    ...{ isPlaceholder: false, lagEntriesCount: 0, disk: "ok", own: [], ...rest },
  };
}

const lostSpare = { isSpare: true, isVoter: false, isResponding: false } as const;
const threeMasters = ["m1", "m2", "m3"].map((nodeId) => master(nodeId));
const lostWithSpare = [
  ...["m1", "m2"].map((nodeId) => master(nodeId)),
  master("m3", { isResponding: false }),
  master("m4", { isSpare: true }),
];

function resultOf<Result>(steps: Generator<undefined, Result>): Result {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}

function factsNow(rest: Partial<ClusterFacts> = {}): ClusterFacts {
  const { state } = controlPlane;
  const nowMs = startMs + elapsedMs;
  const missing = resultOf(groupMissingCopies(state, nowMs));
  const dangling = resultOf(findDanglingShards(state));
  return {
    ...{ state, nowMs, missing, dangling, advice: new Map(), dataNodes: new Map() },
    ...{ leaderId: "m1", leaderLostMs: undefined, backend: "raft", movedTo: undefined },
    ...{ waitsBecause: undefined, masters: threeMasters, canFinishUpgrade: false },
    ...rest,
  };
}

function onDataNode(copiesCount: number): ClusterFacts["dataNodes"] {
  return new Map([["n1", { lastSeenMs: undefined, disk: undefined, copiesCount }]]);
}

function intend(intent: "drain" | "restart" | "exclude", nodeId: string, expiresAtMs = 0): void {
  const words = { owner: "ann", reason: "", replacementId: "" };
  scene.commit({ kind: "node.intent", intent, nodeId, expiresAtMs, ...words });
}

interface Row {
  readonly name: string;
  readonly arrange?: () => void;
  readonly facts?: () => Partial<ClusterFacts>;
  /** Kinds with their severity, in order. */
  readonly finds: readonly string[];
  readonly says?: readonly string[];
}

const rows: readonly Row[] = [
  { name: "nothing in a healthy cluster", finds: [] },
  {
    name: "the loss of the leader first, with the masters that do not respond",
    arrange: () => {
      scene.createStartedIndex("logs", ["n1", "n2"]);
      scene.loseNode("n2");
    },
    facts: () => ({
      leaderId: "",
      masters: [master("m1"), ...["m3", "m2"].map((id) => master(id, { isResponding: false }))],
    }),
    finds: ["critical no_leader", "warning node_lost"],
    says: [
      "1 of 3 voting masters answers, and 2 are needed",
      "Master m2 does not answer",
      "Start m2 and m3.",
    ],
  },
  {
    name: "masters that run with empty disks, if there is no leader",
    facts: () => ({
      leaderId: "",
      masters: [
        master("m1"),
        master("m2", { isResponding: false, hasEmptyDisk: true }),
        master("m3", { isResponding: false }),
      ],
    }),
    finds: ["critical no_leader"],
    says: ["Master m2 runs with an empty disk", "Start m3. If the disk of m2 is not mounted"],
  },
  {
    name: "that an index is unavailable if there are no data nodes",
    arrange: () => {
      for (const nodeId of ["n1", "n2", "n3"]) {
        scene.commit({ kind: "node.unregister", nodeId });
      }
      scene.commit(indexCreate("logs"));
    },
    finds: ["critical no_data_nodes"],
    says: ["No copy of index logs can be used"],
  },
  {
    name: "a lost node once, as the cause of all its missing shard copies",
    arrange: () => {
      for (const name of ["a", "b", "c"]) scene.createStartedIndex(name, ["n1", "n2"]);
      scene.loseNode("n2");
    },
    finds: ["warning node_lost"],
    says: [
      "3 copies are missing: a (1), b (1) and c (1)",
      "If it is lost for good, remove it with 'quidditch-admin node remove n2'",
    ],
  },
  {
    name: "a stopped node that held a replica",
    arrange: () => {
      scene.createStartedIndex("logs", ["n1", "n2"]);
      scene.commit({ kind: "node.unregister", nodeId: "n2" });
    },
    finds: ["warning node_removed"],
    says: ["Data node n2 left the cluster", "Start it again. Otherwise, other data nodes build"],
  },
  {
    name: "a stopped node that held the only copy of an index",
    arrange: () => {
      scene.createStartedIndex("logs", ["n2"]);
      scene.commit({ kind: "node.unregister", nodeId: "n2" });
    },
    finds: ["critical node_removed"],
    says: ["Data node n2 left the cluster", "Start it if the documents are still needed"],
  },
  {
    name: "an index whose only copy was on a lost node",
    arrange: () => {
      scene.createStartedIndex("logs", ["n1"]);
      scene.loseNode("n1");
    },
    finds: ["critical node_lost"],
    says: ["No copy of index logs can be used"],
  },
  {
    name: "an index with more replicas than there are data nodes",
    arrange: () => {
      scene.createStartedIndex("wide", ["n1", "n2", "n3"], { numberOfReplicas: 5 });
    },
    finds: ["warning too_few_nodes"],
    says: ["too few data nodes for 5 replicas", "3 copies are missing: wide (3)"],
  },
  {
    name: "a node that is down for a planned restart, with the time left",
    arrange: () => {
      scene.createStartedIndex("logs", ["n1", "n2"]);
      intend("restart", "n2", startMs + 18 * 60_000);
      scene.loseNode("n2");
    },
    finds: ["warning node_restarting"],
    says: ["Data node n2 is down for its restart, 18 min left", "Start it"],
  },
  {
    name: "a node drain in progress with severity 'info'",
    arrange: () => {
      intend("drain", "n1");
    },
    facts: () => ({ dataNodes: onDataNode(4) }),
    finds: ["info node_intent"],
    says: ["4 copies have not left yet"],
  },
  {
    name: "that one shard copy remains on a draining node",
    arrange: () => {
      intend("drain", "n1");
    },
    facts: () => ({ dataNodes: onDataNode(1) }),
    finds: ["info node_intent"],
    says: ["1 copy has not left yet"],
  },
  {
    name: "a running node that was drained 21 days ago",
    arrange: () => {
      intend("drain", "n1");
      elapsedMs = 21 * dayMs;
    },
    facts: () => ({ dataNodes: onDataNode(0) }),
    finds: ["warning node_drained"],
    says: ["Data node n1 is drained by ann", "21 days ago", "node undrain n1"],
  },
  {
    name: "a planned node restart that is still unfinished after a day",
    arrange: () => {
      intend("restart", "n1");
      elapsedMs = dayMs;
    },
    finds: ["warning old_node_intent"],
    says: ["node include n1"],
  },
  {
    name: "dangling indices, with the command that imports them",
    arrange: () => {
      const dangling = [{ indexName: "old", indexUuid: "u", shard: 0 }];
      const { epoch } = controlPlane.leader();
      scene.commit({ kind: "node.dangling", epoch, nodeId: "n1", dangling });
    },
    finds: ["warning dangling_indices"],
    says: [
      "does not know: old",
      "index adopt old --shards N",
      "index discard old --accept-data-loss",
    ],
  },
  {
    name: "a takeover that has not finished, instead of its dangling indices",
    arrange: () => {
      const dangling = [{ indexName: "old", indexUuid: "u", shard: 0 }];
      const { epoch } = controlPlane.leader();
      scene.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
      scene.commit({ kind: "node.dangling", epoch, nodeId: "n1", dangling });
      scene.commit({ kind: "cluster.adopt", clusterUuid: "old", highestKnown: 9 });
    },
    finds: ["warning adoption_unfinished"],
    says: ["index adopt --all"],
  },
  {
    name: "the documents and changes that an index has lost",
    arrange: () => {
      scene.createStartedIndex("logs", ["n1"]);
      const { state } = controlPlane;
      const { uuid: indexUuid = "" } = state.indices.get("logs") ?? {};
      const index = { indexName: "logs", indexUuid, atMs: startMs };
      const losses = [
        { ...index, kind: "documents", shard: 0, source: "empty" },
        { ...index, kind: "change", key: "state", value: "closed" },
      ] as const;
      controlPlane.state = { ...state, losses };
    },
    finds: ["warning index_changes_lost", "info documents_lost"],
    says: ["[logs][0] continued with an empty copy", "Before it, index logs was closed"],
  },
  {
    name: "the total number of dangling indices if there are too many to list",
    arrange: () => {
      const dangling = Array.from({ length: 150 }, (_, n) => {
        return { indexName: `old-${String(n)}`, indexUuid: "u", shard: 0 };
      });
      const { epoch } = controlPlane.leader();
      scene.commit({ kind: "node.dangling", epoch, nodeId: "n1", dangling });
    },
    finds: ["warning dangling_indices"],
    says: ["shards of 150 indices", " and 145 more"],
  },
  {
    name: "unused shard copies of an existing index on a node",
    arrange: () => {
      scene.createStartedIndex("logs", ["n1"]);
      const { uuid: indexUuid = "" } = controlPlane.state.indices.get("logs") ?? {};
      const dangling = [0, 1].map((shard) => ({ indexName: "logs", indexUuid, shard }));
      const { epoch } = controlPlane.leader();
      scene.commit({ kind: "node.dangling", epoch, nodeId: "n2", dangling });
    },
    finds: ["warning unused_copies"],
    says: ["2 copies that are not in use, such as shard 0 of index logs on n2"],
  },
  {
    name: "that allocation is disabled",
    arrange: () => {
      const changes = { "cluster.routing.allocation.enable": "none" };
      scene.commit({ kind: "cluster.settings", changes });
    },
    finds: ["warning allocation_disabled"],
    says: ["settings unset cluster.routing.allocation.enable"],
  },
  {
    name: "disabled allocation and the resulting unassigned shards as one problem",
    arrange: () => {
      const changes = { "cluster.routing.allocation.enable": "none" };
      scene.commit({ kind: "cluster.settings", changes }, indexCreate("logs"));
    },
    finds: ["warning allocation_disabled"],
    says: ["missing: logs (1)"],
  },
  {
    name: "that a cluster of two masters cannot tolerate the loss of one",
    facts: () => ({ masters: [master("m1"), master("m2")] }),
    finds: ["warning no_spare_master"],
    says: ["only 2 voting masters", "member add HOST:9300"],
  },
  {
    name: "that a three-master cluster with one lost master cannot tolerate another loss",
    facts: () => ({
      masters: [master("m1"), master("m2"), master("m3", { isResponding: false })],
    }),
    finds: ["warning master_lost"],
    says: ["The cluster stops if one more master is lost", "member replace m3 HOST:9300"],
  },
  {
    name: "that a standby master will replace a lost voter automatically",
    facts: () => ({ masters: lostWithSpare }),
    finds: ["warning master_lost"],
    says: [
      "If it does not return, a spare master replaces it as a voter",
      '"commands":["member list"]',
    ],
  },
  {
    name: "how to replace a lost master if automatic replacement is disabled",
    arrange: () => {
      const changes = { "cluster.masters.replace_lost_after": "0" };
      scene.commit({ kind: "cluster.settings", changes });
    },
    facts: () => ({ masters: lostWithSpare }),
    finds: ["warning master_lost"],
    says: ["start a new master with --join", "member replace m3 HOST:9300"],
  },
  {
    name: "a lost non-voting standby master with severity 'info'",
    facts: () => ({
      masters: [...threeMasters, master("m4", { isSpare: true, isResponding: false })],
    }),
    finds: ["info master_lost"],
  },
  {
    name: "that a cluster with two voters has lost its standby master",
    facts: () => ({
      masters: [master("m1"), master("m2"), master("m3", { isSpare: true, isResponding: false })],
    }),
    finds: ["warning no_spare_master", "info master_lost"],
  },
  {
    name: "when a lost master will be replaced automatically",
    facts: () => ({
      masters: [master("m1"), master("m2"), master("m3", { isResponding: false })],
      automaticChanges: [
        "Last automatic change, 12 minutes ago: moving the vote of m4 to m3.",
        "Next automatic change in 3 minutes: m3 does not respond, and 1 of 1 spare can replace it.",
      ],
    }),
    finds: ["warning master_lost", "info masters_replaced_automatically"],
    says: [
      '"text":"Last automatic change, 12 minutes ago: moving the vote of m4 to m3"',
      "Next automatic change in 3 minutes: m3 does not respond, and 1 of 1 spare can replace it",
    ],
  },
  {
    name: "nothing about past automatic membership changes if all masters respond",
    facts: () => ({ automaticChanges: ["Last automatic change, 12 minutes ago: anything."] }),
    finds: [],
  },
  {
    name: "that an ongoing upgrade delays the replacement of a lost master",
    facts: () => ({
      masters: [master("m1"), master("m2"), master("m3", { isResponding: false })],
      waitsForUpgrade: true,
    }),
    finds: ["warning master_lost", "warning replacement_waits_for_upgrade"],
    says: ["The masters run different releases, so a lost master is not replaced"],
  },
  {
    name: "that the loss of one more voter would stop the cluster",
    facts: () => ({
      masters: [
        ...["m1", "m2"].map((id) => master(id, lostSpare)),
        ...[master("m3", { isResponding: false }), master("m4"), master("m5")],
      ],
    }),
    finds: ["warning master_lost", "info master_lost", "info master_lost"],
    says: ["The cluster stops if one more master is lost: 2 of 3 voting masters answer"],
  },
  {
    name: "how to renew the expired certificate of a lost master",
    facts: () => ({
      masters: [
        master("m1"),
        master("m2"),
        master("m3", { isResponding: false, silence: "its certificate has expired" }),
      ],
    }),
    finds: ["warning master_lost"],
    says: ["Renew its certificate with 'quidditch-admin tls issue master m3'"],
  },
  {
    name: "how to renew the masters' expired certificates if there is no leader",
    facts: () => {
      const expired: Finding = {
        ...{ kind: "certificate_expired", subjects: [], severity: "warning", consequences: [] },
        ...{ text: "It expired", advice: "Renew it", commands: ["tls issue master m1"] },
      };
      const silence = "its certificate has expired";
      const others = ["m2", "m3"].map((id) => master(id, { isResponding: false, silence }));
      return { leaderId: "", masters: [master("m1", { own: [expired] }), ...others] };
    },
    finds: ["critical no_leader", "warning certificate_expired"],
    says: [
      '"advice":"Renew it","commands":["tls issue master m1","tls issue master m2","tls issue master m3"',
    ],
  },
  {
    name: "a problem only once if several masters have it",
    facts: () => {
      const finding: Finding = {
        ...{ kind: "certificate_expires_soon", subjects: [], severity: "warning" },
        ...{ text: "The certificate expires", consequences: [], advice: "", commands: [] },
      };
      const own = [finding];
      return { masters: [master("m1"), master("m2", { own }), master("m3", { own })] };
    },
    finds: ["warning certificate_expires_soon"],
    says: ["Masters m2 and m3: The certificate expires"],
  },
  {
    name: "an unfinished upgrade",
    facts: () => ({ canFinishUpgrade: true }),
    finds: ["warning upgrade_unfinished"],
    says: ["upgrade finish"],
  },
  {
    name: "a critical problem on an old master after the cluster has moved to new masters",
    facts: () => ({ movedTo: "ask the masters in Kubernetes" }),
    finds: ["critical cluster_moved"],
    says: ["ask the masters in Kubernetes"],
  },
  {
    name: "an unfinished migration from Raft to Kubernetes storage, with the command that cancels it",
    facts: () => ({ movedTo: "moved", pendingMove: { blockedBecause: undefined } }),
    finds: ["critical cluster_moved"],
    says: ["Start the masters of the new mode", '"cluster move --cancel"'],
  },
  {
    name: "that a migration from Raft to Kubernetes storage is being cancelled",
    facts: () => {
      const backendMove = { id: 1, to: "kubernetes", phase: "cancelling", atMs: 0 } as const;
      const state = { ...controlPlane.state, backendMove };
      return { state, movedTo: "moved", pendingMove: { blockedBecause: undefined } };
    },
    finds: ["critical cluster_moved"],
    says: ["The move is being cancelled"],
  },
  {
    name: "why a migration from Kubernetes storage to Raft is blocked",
    facts: () => ({
      backend: "kubernetes",
      movedTo: "moved",
      pendingMove: { blockedBecause: "objects were deleted" },
    }),
    finds: ["critical cluster_moved"],
    says: ["objects were deleted", "cluster move --cancel --accept-data-loss"],
  },
];

describe("the cluster health check", () => {
  it("names only some of many unavailable indices, and counts the rest", () => {
    scene.commit({ kind: "node.unregister", nodeId: "n1" });
    const count = indicesListedMax + 234;
    for (let n = 0; n < count; n += 1) {
      scene.commit(indexCreate(`lost-${String(n).padStart(5, "0")}`, { numberOfShards: 1 }));
    }
    const [finding] = clusterFindings(factsNow()).filter(({ kind }) => kind === "no_data_nodes");
    expect(finding?.subjects).toHaveLength(indicesListedMax);
    const [first = ""] = finding?.consequences ?? [];
    expect(first).toMatch(/^No copy of indices lost-\d+, .* can be used$/);
    expect(first).toContain(` and ${String(count - 5)} more `);
  });

  it.each([
    ["primaries", []],
    ["none", ["plain"]],
  ])(
    "reports an index that has allocation disabled (cluster-wide allocation.enable=%s)",
    (value, blocked) => {
      scene.registerNodes("n1");
      const changes = { "cluster.routing.allocation.enable": value };
      const custom = { "index.routing.allocation.enable": "none" };
      scene.commit({ kind: "cluster.settings", changes });
      scene.commit(indexCreate("own", { custom }), indexCreate("plain"));
      const findings = clusterFindings(factsNow());
      expect(
        Object.fromEntries(findings.map(({ kind, subjects }) => [kind, subjects])),
      ).toMatchObject({ allocation_disabled: blocked, index_allocation_disabled: ["own"] });
    },
  );

  const namedRows = rows.map((row) => [row.name, row] as const);

  it.each(namedRows)("reports %s", (_name, { arrange, facts, finds, says = [] }) => {
    scene.registerNodes("n1", "n2", "n3");
    arrange?.();
    const findings = clusterFindings(factsNow(facts?.()));
    const reported = findings.map(({ severity, kind }) => `${severity} ${kind}`);
    const advice = "call each finding's function from `clusterFindings`, and list all in `finds`";
    expect(reported, advice).toEqual(finds);
    // The dashboard must not look for these subjects among the names of the other type.
    for (const { kind, subjects } of findings) {
      const nodeIds = subjects.filter((name) => /^n\d+$/.test(name));
      if (hasSubjectUse(kind, "node")) expect(nodeIds, kind).toEqual(subjects);
      if (hasSubjectUse(kind, "index")) expect(nodeIds, kind).toEqual([]);
    }
    const text = JSON.stringify(findings);
    for (const part of says) expect(text).toContain(part);
    const [worst = "info"] = finds[0]?.split(" ") ?? [];
    const headings: Readonly<Record<string, string>> = {
      critical: "act now",
      warning: "attention",
    };
    expect(headingOf(findings)).toBe(headings[worst] ?? "ok");
  });

  it("reports why a master has not joined a cluster yet", () => {
    const state = { ...controlPlane.state, clusterUuid: "" };
    const waitsBecause = "this member is in no cluster yet: no response from 10.0.0.2:9300";
    expect(clusterFindings(factsNow({ state, waitsBecause }))).toMatchObject([
      {
        kind: "no_cluster",
        text: "This master is not part of a cluster yet: no response from 10.0.0.2:9300",
      },
    ]);
  });

  it.each([
    ["critical", "no leader", undefined, /^$/],
    ["warning", "the leader", "m1", /leader of the cluster is m1/],
  ])(
    "reports a master's pending join with severity '%s' if that master has reached %s",
    (severity, _what, leaderId, advice) => {
      const state = { ...controlPlane.state, clusterUuid: "" };
      const [finding] = clusterFindings(factsNow({ state, reachedLeaderId: leaderId }));
      expect(finding?.severity).toBe(severity);
      expect(finding?.advice).toMatch(advice);
    },
  );

  it("remembers when each problem was first seen", () => {
    const times = new StartTimes();
    const finding = (kind: Finding["kind"], startedMs?: number): Finding => ({
      ...{ kind, subjects: ["n1"], severity: "warning", text: "", consequences: [] },
      ...{ advice: "", commands: [], ...(startedMs !== undefined && { startedMs }) },
    });
    const stamped = (nowMs: number, ...findings: readonly Finding[]): readonly unknown[] =>
      times.stamp(findings, nowMs).map(({ sinceMs, isOlder }) => [sinceMs, isOlder]);
    expect(stamped(1_000, finding("node_lost"))).toEqual([[1_000, true]]);
    expect(stamped(2_000, finding("node_lost"), finding("node_intent"))).toEqual([
      [1_000, true],
      [2_000, false],
    ]);
    expect(stamped(3_000, finding("node_intent"), finding("node_drained", 500))).toEqual([
      [2_000, false],
      [500, false],
    ]);
    times.reset();
    expect(stamped(4_000, finding("node_intent"))).toEqual([[4_000, true]]);
  });
});

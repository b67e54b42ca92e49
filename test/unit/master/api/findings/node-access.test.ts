/** Data nodes that cannot register, report or copy are named, with the reason and the remedy. */
import { describe, expect, it } from "vitest";

import type { NodeConnectionProblem } from "../../../../../src/master/placement/view/leader-stats.js";
import type { Finding } from "../../../../../src/common/base/finding.js";
import type { NodeAccess } from "../../../../../src/master/api/findings/facts.js";
import type { CopyFailure } from "../../../../../src/master/api/findings/missing-copies.js";
import {
  nodeAccessFindings,
  unreachableAdvice,
} from "../../../../../src/master/api/findings/node-access.js";
import { PersistentMap } from "../../../../../src/common/base/persistent-map.js";
import type { NodeRecord } from "../../../../../src/common/model/model.js";

const healthy: NodeAccess = {
  ...{ isReachable: true, heartbeatAgeMs: 1_000, hasSentHeartbeat: true },
  connectionProblems: [],
};

function node(nodeId: string, changes: Partial<NodeRecord> = {}): NodeRecord {
  return {
    nodeId,
    nodeType: "data",
    bindAddr: `${nodeId}.example`,
    grpcPort: 9303,
    attributes: { storageTier: "", maxShards: 0, simdEnabled: false, version: "1", labels: {} },
    capabilities: ["fencing", "peer_recovery"],
    status: "healthy",
    statusReason: "",
    incarnation: 1,
    processUuid: "p",
    joinedAtMs: 0,
    dangling: [],
    ...changes,
  };
}

function problem(changes: Partial<NodeConnectionProblem>): NodeConnectionProblem {
  return {
    ...{ address: "m1:9301", reason: "m1:9301 requires TLS", remedy: "start n1 with --ca" },
    ...{ lastsMs: 100_000, isMaster: true, ...changes },
  };
}

function findings({
  nodes = [node("n1"), node("n2")],
  access = {},
  own = [],
  isMasterLost = false,
  failures = [],
}: {
  readonly nodes?: readonly NodeRecord[];
  readonly access?: Readonly<Record<string, Partial<NodeAccess>>>;
  readonly own?: readonly Finding[];
  readonly isMasterLost?: boolean;
  readonly failures?: readonly CopyFailure[];
}): Finding[] {
  return nodeAccessFindings({
    state: { nodes: PersistentMap.from(nodes.map((one) => [one.nodeId, one])) },
    dataNodes: new Map(
      nodes.map(({ nodeId }) => [nodeId, { access: { ...healthy, ...access[nodeId] } }]),
    ),
    masters: [
      { nodeId: "m1", isResponding: true, own },
      { nodeId: "m2", isResponding: !isMasterLost, own },
    ],
    missing: [{ failures: new Map(failures.map((failure, at) => [String(at), failure])) }],
  });
}

const refusal: Finding = {
  kind: "node_cannot_register",
  subjects: ["n1"],
  severity: "warning",
  text: "Connections from n1.example are refused",
  consequences: [],
  advice: "Start the data node with --ca",
  commands: [],
};

describe("the connectivity check of data nodes", () => {
  it("reports nothing if every node reaches all masters and all other nodes", () => {
    expect(findings({})).toEqual([]);
  });

  const rows: readonly (readonly [string, Parameters<typeof findings>[0], string, string[]])[] = [
    [
      "cannot reach any master",
      { access: { n1: { heartbeatAgeMs: 60_000, connectionProblems: [problem({})] } } },
      "node_cannot_report",
      ["has sent no heartbeat for 60 s: m1:9301 requires TLS", "Start n1 with --ca"],
    ],
    [
      "is rejected by the masters, even if the node reports no error",
      { access: { n1: { heartbeatAgeMs: 60_000 } }, own: [refusal] },
      "node_cannot_report",
      [
        "Master m1 reports: Connections from n1.example are refused",
        "Start the data node with --ca",
      ],
    ],
    [
      "stops sending heartbeats without reporting an error",
      { access: { n1: { heartbeatAgeMs: 60_000 } } },
      "node_cannot_report",
      ["has sent no heartbeat for 60 s", "log of n1"],
    ],
    [
      "reaches only some of the masters",
      { access: { n1: { connectionProblems: [problem({ lastsMs: 70_000 })] } } },
      "node_cannot_report",
      ["can only use some of the masters: m1:9301 requires TLS"],
    ],
    [
      "cannot register after a restart",
      {
        nodes: [node("n1", { status: "unhealthy", statusReason: "wrong_process: another" })],
        access: { n1: { isReachable: false, connectionProblems: [problem({})] } },
      },
      "node_cannot_register",
      ["not registered again: m1:9301 requires TLS"],
    ],
    ["cannot register", { own: [refusal] }, "node_cannot_register", ["Masters m1 and m2: "]],
  ];
  it.each(rows)("warns about a node that %s", (_name, facts, kind, texts) => {
    const found = findings(facts);
    expect(found).toMatchObject([{ kind, subjects: ["n1"], severity: "warning" }]);
    for (const text of texts)
      expect(`${found[0]?.text ?? ""} ${found[0]?.advice ?? ""}`).toContain(text);
  });

  it.each([
    ["is a legacy Go node, which sends no heartbeats", { heartbeatAgeMs: undefined }, false],
    [
      "is completely unreachable, because a different check covers that case",
      { isReachable: false, heartbeatAgeMs: 60_000 },
      false,
    ],
    [
      "has failed to reach a master for only 5 s",
      { connectionProblems: [problem({ lastsMs: 5_000 })] },
      false,
    ],
    [
      "fails to connect only because the master is down",
      { connectionProblems: [problem({})] },
      true,
    ],
  ])("reports nothing if a node %s", (_name, access, isMasterLost) => {
    expect(findings({ access: { n1: access }, isMasterLost })).toEqual([]);
  });
});

it.each([
  ["is given if the node's heartbeats still arrive", {}, "no answer at n1.example:9303"],
  ["is omitted if the node's last heartbeat is a minute old", { heartbeatAgeMs: 60_000 }, ""],
  ["is omitted even if the node's last heartbeat is only 5 s old", { heartbeatAgeMs: 5_000 }, ""],
  [
    "is omitted until the leader receives the node's first heartbeat",
    { hasSentHeartbeat: false },
    "",
  ],
])("the advice to check a node's firewall %s", (_name, changes, advice) => {
  const access = { ...healthy, isReachable: false, ...changes };
  const dataNodes = new Map([["n1", { access }]]);
  const found = unreachableAdvice({ dataNodes }, [node("n1")]);
  if (advice === "") expect(found).toBe("");
  else expect(found).toContain(advice);
});

it("the advice to check a node's firewall ignores heartbeats from before the node lost its shards", () => {
  const dataNodes = new Map([
    ["n1", { access: { ...healthy, isReachable: false, heartbeatAgeMs: 2_500 } }],
  ]);
  expect(unreachableAdvice({ dataNodes }, [node("n1")], 1_000)).toBe("");
  expect(unreachableAdvice({ dataNodes }, [node("n1")], 60_000)).toContain("no answer at");
});

describe("the warning that two data nodes cannot connect", () => {
  const toN2 = problem({
    address: "n2.example:9303",
    isMaster: false,
    reason: "n2 has a firewall",
  });
  const toN1 = { ...toN2, address: "n1.example:9303" };
  const failure: CopyFailure = {
    ...{ nodeId: "n2", primaryNodeId: "n1", indexName: "books", shard: 0, sinceMs: 0 },
    detail: "No connection established. Last error: Failed to connect (2026-12-21T01:52:59Z).",
  };

  it("appears only once if both nodes report the failure", () => {
    const access = { n1: { connectionProblems: [toN2] }, n2: { connectionProblems: [toN1] } };
    const found = findings({ access, failures: [failure] });
    expect(found).toMatchObject([{ kind: "node_cannot_copy", subjects: ["n1", "n2"] }]);
    expect(found[0]?.text).toContain("n1 reports that n2 has a firewall");
  });

  it("names both nodes if a shard recovery fails with a connection error", () => {
    const nodes = [node("n1"), node("n2", { capabilities: ["fencing", "peer_recovery", "tls"] })];
    const [found, ...others] = findings({ nodes, failures: [failure] });
    expect(others).toEqual([]);
    expect(found).toMatchObject({ kind: "node_cannot_copy", subjects: ["n1", "n2"] });
    expect(found?.text).toContain('shard 0 of books failed with "Failed to connect"');
    expect(found?.text).toContain("only n2 uses TLS");
    expect(found?.advice).toContain("Start n1 with a certificate");
  });

  it.each([
    [
      "a shard recovery between the nodes failed only because a disk was full",
      { failures: [{ ...failure, detail: "disk full" }] },
    ],
    [
      "a shard recovery between the nodes failed and one of them is offline",
      { nodes: [node("n1", { status: "offline" }), node("n2")], failures: [failure] },
    ],
    [
      "the connection has failed for only 3 s",
      { access: { n1: { connectionProblems: [{ ...toN2, lastsMs: 3_000 }] } } },
    ],
  ])("is not reported if %s", (_name, facts) => {
    expect(findings(facts)).toEqual([]);
  });
});

it("the health check combines all data nodes with unexplained missing heartbeats into one warning", () => {
  const nodes = Array.from({ length: 1_000 }, (_, at) => node(`n${String(at)}`));
  const late = { heartbeatAgeMs: 60_000 };
  const access = Object.fromEntries(nodes.map(({ nodeId }) => [nodeId, late]));
  const found = findings({
    nodes,
    access: { ...access, n1: { ...late, connectionProblems: [problem({})] } },
  });
  expect(found.map(({ subjects }) => subjects.length)).toEqual([999, 1]);
  expect(found[1]?.text).toContain("requires TLS");
});

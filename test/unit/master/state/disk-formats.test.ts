/** The rules for the disk format of an index, and the findings about it. */
import { expect, it } from "vitest";

import { formatFindings } from "../../../../src/master/api/findings/format-findings.js";
import { restoredFields } from "../../../../src/master/api/operations/adoption-plan.js";
import { assertDefined } from "../../../../src/common/base/assert.js";
import { withNewerRecords } from "../../../../src/master/leader/restore/newer-records.js";
import { decideEngineKind } from "../../../../src/master/placement/rules/node-selection.js";
import type { Command } from "../../../../src/master/state/commands.js";
import { reconcileCommand } from "../../../../src/master/state/commands/reconcile.js";
import {
  decodeStoredIndex,
  encodeStoredIndex,
} from "../../../../src/master/state/encoding/stored-index.js";
import { isFormat2Allowed } from "../../../../src/master/state/nodes/disk-formats.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import {
  engineNode,
  indexAdopt,
  indexCreate,
  nodeOffline,
  nodeRegister,
} from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import { replicaWarnings } from "../../../../src/master/state/indices/allocation-forecast.js";

const created = { current: 2, created: 2 };

function clusterOf(formats: readonly (1 | 2)[], featureVersion = 21): StateFixture {
  const cluster = new StateFixture();
  cluster.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c", featureVersion });
  for (const [at, format] of formats.entries()) cluster.ok(engineNode(`n${at + 1}`, format));
  return cluster;
}

function switchOf(cluster: StateFixture): Command {
  const target = { name: "logs", expectedUuid: cluster.index("logs").uuid };
  return { kind: "index.switchFormat", epoch: 1, ...target, checkedVersion: cluster.state.version };
}

it("feature version 20 accepts nothing of format 2", () => {
  const cluster = clusterOf([1], 20);
  cluster.startedIndex("logs", 0);
  for (const command of [
    engineNode("n1", 2),
    switchOf(cluster),
    indexAdopt("new", ["n1"], { formats: created }),
  ]) {
    expect(cluster.rejects(command, "wrong_state").message).toContain("upgrade finish");
  }
});

it.each<[string, Command]>([
  ["stopped", { kind: "node.unregister", nodeId: "n2" }],
  ["lost", nodeOffline("n2")],
])("an older node with copies that is %s delays format 2 until its removal", (_, leave) => {
  const cluster = clusterOf([2, 1]);
  cluster.startedIndex("logs", 1);
  cluster.ok(leave);
  cluster.rejects(switchOf(cluster), "wrong_state");
  expect(formatFindings({ state: cluster.state, dataNodes: new Map() } as never)).toMatchObject([
    { kind: "conversion_delayed", severity: "info", subjects: ["n2"] },
  ]);
  cluster.ok({ kind: "node.remove", nodeId: "n2", incarnation: 1 });
  cluster.ok(switchOf(cluster));
  expect(cluster.index("logs")).toMatchObject({
    formats: { current: 2, created: 1 },
    version: cluster.state.version,
  });
  cluster.unchanged(switchOf(cluster));
});

it("other kinds, and stopped nodes that are upgraded or empty, do not delay format 2", () => {
  const cluster = clusterOf([2, 2, 1]);
  cluster.startedIndex("logs", 1);
  cluster.ok(nodeRegister("go"));
  cluster.ok(engineNode("other", 1, "other-1"));
  expect(isFormat2Allowed(cluster.state, "sqlite-1")).toBe(false);
  for (const nodeId of ["n2", "n3"]) cluster.ok({ kind: "node.unregister", nodeId });
  expect(
    ["sqlite-1", "other-1", undefined].map((kind) => isFormat2Allowed(cluster.state, kind)),
  ).toEqual([true, false, false]);
});

it("a switch is rejected if a copy was assigned after the check", () => {
  const cluster = clusterOf([2, 1]);
  cluster.startedIndex("logs", 0);
  cluster.ok(engineNode("n2", 2));
  cluster.ok({ kind: "index.settings", name: "logs", patch: { numberOfReplicas: 1 } });
  const command = switchOf(cluster);
  cluster.assign("logs", 1, "n2");
  cluster.rejects(command, "version_conflict");
});

it("an index from before the first node gets format 2 with its first copy, and keeps its version", () => {
  const cluster = clusterOf([]);
  cluster.ok(indexCreate("logs"));
  const { version } = cluster.index("logs");
  cluster.ok(engineNode("n1", 2));
  cluster.assign("logs", 0, "n1");
  expect(cluster.index("logs")).toMatchObject({ formats: created, version });
});

it.each([
  ["exists", false],
  ["is deleted", true],
])(
  "a node that is downgraded while an index %s loses its copy, and gets no other",
  (_, isDeleted) => {
    const cluster = clusterOf([2, 2]);
    cluster.startedIndex("logs", 1);
    const { uuid } = cluster.index("logs");
    if (isDeleted) cluster.ok({ kind: "index.delete", name: "logs" });
    cluster.ok(engineNode("n2", 1));
    if (isDeleted) cluster.ok({ kind: "index.undelete", uuid, withoutAliases: false });
    const assignment = {
      action: "assign",
      slot: 1,
      nodeId: "n2",
      allocationId: "x",
      source: "peer",
    } as const;
    const { message } = cluster.rejects(cluster.assignCommand("logs", assignment), "wrong_state");
    expect(message).toContain("n2 cannot read disk format 2");
    expect(replicaWarnings(cluster.state, cluster.index("logs")).join()).toContain("disk format 2");
    const question = {
      view: cluster,
      index: cluster.index("logs"),
      node: cluster.state.nodes.get("n2"),
    };
    expect(decideEngineKind(question as never)).toMatchObject({
      verdict: "no",
      code: "disk_format",
    });
  },
);

it("an adoption and a restore take the format from the record of a copy", () => {
  const cluster = clusterOf([2]);
  cluster.ok(indexCreate("logs"));
  const backup = cluster.state;
  cluster.assign("logs", 0, "n1");
  cluster.ok({
    kind: "index.mappings",
    name: "logs",
    mapping: '{"properties":{"a":{"meta":{"guessed":"true"},"type":"long"}}}',
  });
  const stored = assertDefined(
    decodeStoredIndex(encodeStoredIndex({ index: cluster.index("logs") })),
    "it is valid",
  );
  const late = StateFixture.from(backup);
  late.ok(reconcileCommand(late.index("logs"), stored));
  late.ok(
    indexAdopt(
      "new",
      ["n1"],
      restoredFields(stored.index, { state: backup, before: backup }).fields,
    ),
  );
  expect([late.index("logs").formats, late.index("new").formats]).toEqual([created, created]);
  const [current, older] = [21, 20].map((featureVersion) =>
    withNewerRecords({ ...backup, featureVersion }, [stored], {
      nowMs: 0,
      log: silentLogger,
    }).indices.get("logs"),
  );
  expect(current).toMatchObject({ formats: created, mappings: stored.index.mappings });
  expect([older?.formats, older?.mappings]).toEqual([undefined, '{"properties":{}}']);
  late.rejects(
    indexAdopt("future", ["n1"], { formats: { current: 3, created: 3 } }),
    "invalid_argument",
  );
});

it("a failed conversion is a finding with its reason", () => {
  const unconverted = [
    { indexName: "logs", shard: 0, docsCount: 1, conversionProblem: "no space" },
  ];
  const [finding] = formatFindings({
    state: clusterOf([2]).state,
    dataNodes: new Map([["n1", { unconverted }]]),
  } as never);
  expect(finding).toMatchObject({ kind: "conversion_failed", subjects: ["n1"] });
  expect(finding?.text).toContain("no space");
});

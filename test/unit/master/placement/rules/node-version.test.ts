import { describe, expect, it } from "vitest";
import {
  canSendTo,
  decideNodeVersion,
  isOlder,
} from "../../../../../src/master/placement/rules/node-state.js";
import type { NodeRecord } from "../../../../../src/common/model/model.js";
import {
  nodeQuestion,
  registerCommand,
  decisionText,
} from "../../../../support/placement/rule-inputs.js";
import { createIndex } from "../../../../support/data-nodes/report-builders.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

/** From old to new. */
const inOrder = [
  "0.9",
  "1.0.0-7",
  "1.0.0--a",
  "1.0.0-alpha",
  "1.0.0-alpha.1",
  "1.0.0-alpha.beta",
  "1.0.0-beta.2",
  "1.0.0-beta.11",
  "1.0.0-rc1",
  "1.0.0",
  "v1.0.1",
  "1.2",
  "1.10.0",
  "2",
  "10.0.0+build.7",
];

describe("version comparison", () => {
  it("follows the order of semantic versioning", () => {
    for (const [i, a] of inOrder.entries()) {
      for (const [j, b] of inOrder.entries()) {
        expect([a, b, isOlder({ version: a }, { version: b })]).toEqual([a, b, i < j]);
      }
    }
  });

  it.each([
    ["1", "1.0.0"],
    ["1.2", "v1.2.0"],
    ["1.2.3+a", "1.2.3+b"],
    ["", "1.0.0"],
    ["dev", "1.0.0"],
    ["1.0.0.0", "2.0.0"],
    ["1.x", "2.0.0"],
  ])("does not order versions that are equal or unparsable ('%s' and '%s')", (a, b) => {
    expect(isOlder({ version: a }, { version: b })).toBe(false);
    expect(isOlder({ version: b }, { version: a })).toBe(false);
  });
});

/** The primary, or just its assignment, on n1. */
function versions(source: string, target: string, isStarted = true): StateFixture {
  const cluster = new StateFixture();
  cluster.ok(registerCommand("n1", { version: source }));
  cluster.ok(registerCommand("n2", { version: target }));
  createIndex(cluster, "logs", { numberOfReplicas: 1 });
  if (!isStarted) return cluster;
  cluster.assign("logs", 0, "n1");
  cluster.start("logs", 0);
  return cluster;
}

const older =
  "no node_version: n1 has the primary and version 2.0.0, but n2 has the older version 1.9.0";

describe("the placement rule for software versions", () => {
  it.each([
    ["rejects a replica on a node older than the primary's node", "2.0.0", "1.9.0", 1, older],
    ["rejects moving the primary to an older node", "2.0.0", "1.9.0", 0, older],
    ["allows a replica on a node newer than the primary's", "1.9.0", "2.0.0", 1, "yes"],
    ["allows a replica on a node with the primary's version", "2.0.0", "2.0.0", 1, "yes"],
    ["allows a replica on a node with an unparsable version", "2.0.0", "nightly", 1, "yes"],
  ])("%s", (...[, source, target, slot, expected]) => {
    const cluster = versions(source, target);
    expect(decisionText(decideNodeVersion(nodeQuestion(cluster, "n2", { slot })))).toBe(expected);
  });

  it("accepts a node of any version while the primary is unassigned", () => {
    const cluster = versions("2.0.0", "1.9.0", false);
    expect(decisionText(decideNodeVersion(nodeQuestion(cluster, "n2", { slot: 0 })))).toBe("yes");
    expect(decisionText(decideNodeVersion(nodeQuestion(cluster, "n2", { slot: 1 })))).toBe("yes");
  });
});

function engineNode(version: string, engineKind: string | undefined): NodeRecord {
  const node: unknown = { capabilities: ["peer_recovery"], attributes: { version }, engineKind };
  return node as NodeRecord;
}

it.each([
  ["sqlite-1", true],
  ["other-1", false],
  [undefined, false],
])("a node with the engine %s sends a copy to an older node: %s", (kind, expected) => {
  const [older, newer] = [engineNode("0.6.0", kind), engineNode("0.7.0", kind)];
  expect([canSendTo(older, newer), canSendTo(newer, older)]).toEqual([true, expected]);
});

/** The commands with which the state continues after the masters have lost data. */
import { describe, expect, it } from "vitest";

import { recentLossFindings } from "../../../../src/master/api/findings/loss-findings.js";
import { reconcileCommand } from "../../../../src/master/state/commands/reconcile.js";
import {
  decodeStoredIndex,
  encodeStoredIndex,
  mappingJsonOf,
} from "../../../../src/master/state/encoding/stored-index.js";
import { leadershipOf, publicUuidOf } from "../../../../src/common/model/adopted-cluster.js";
import type { IndexMetadata } from "../../../../src/common/model/model.js";
import { aliasAdd, indexAliases, nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const dayMs = 24 * 3_600_000;
const mapping = '{"properties":{"year":{"type":"long"}}}';

function begin(): StateFixture {
  const cluster = new StateFixture();
  cluster.ok({ kind: "cluster.init", clusterUuid: "new", clusterName: "test" });
  cluster.upgrade();
  for (const nodeId of ["n1", "n2"]) cluster.ok(nodeRegister(nodeId, { engineKind: "sqlite-1" }));
  return cluster;
}

function findingsOf({ state, nowMs }: StateFixture, laterMs = 0): string[] {
  return recentLossFindings(state, nowMs + laterMs).flatMap((one) => one.consequences);
}

describe("a takeover of another cluster", () => {
  const takeover = { kind: "cluster.adopt", clusterUuid: "old", highestKnown: 5e9 } as const;

  it("continues with its UUID, and with a higher epoch and version", () => {
    const cluster = begin();
    cluster.ok(takeover);
    const { state } = cluster;
    const { clusterUuid, epoch } = leadershipOf(state, cluster.epoch);
    expect([clusterUuid, publicUuidOf(state)]).toEqual(["old", "new"]);
    expect(epoch).toBeGreaterThan(takeover.highestKnown);
    expect(state.version).toBeGreaterThan(takeover.highestKnown);
    cluster.ok({ kind: "cluster.adopted" });
    expect(publicUuidOf(cluster.state)).toBe("old");
    cluster.unchanged({ kind: "cluster.adopted" });
  });

  it("hides the state from the nodes until its end, even if the masters had their UUID", () => {
    const cluster = begin();
    cluster.ok({ ...takeover, clusterUuid: "new" });
    expect(publicUuidOf(cluster.state)).not.toBe("new");
    cluster.ok({ kind: "cluster.adopted" });
    expect(publicUuidOf(cluster.state)).toBe("new");
  });

  it("is rejected by masters that have an index", () => {
    const cluster = begin();
    cluster.startedIndex("logs", 0);
    expect(cluster.rejects(takeover, "wrong_state").message).toContain("these have 1 index");
  });
});

describe("a newer record of an index, after a restore", () => {
  function restored(): { cluster: StateFixture; newer: IndexMetadata } {
    const lost = begin();
    lost.startedIndex("logs", 0);
    const backup = lost.state;
    lost.ok({ kind: "index.mappings", name: "logs", mapping });
    lost.ok(indexAliases(aliasAdd("logs", "all")));
    const stored = decodeStoredIndex(encodeStoredIndex({ index: lost.index("logs") }));
    const cluster = StateFixture.from({ ...backup, version: 1_000_000 }, lost);
    if (stored === undefined) throw new Error("the record was not decoded");
    cluster.ok(reconcileCommand(cluster.index("logs"), stored));
    return { cluster, newer: stored.index };
  }

  it("gives the index its mapping, only once", () => {
    const { cluster, newer } = restored();
    expect(mappingJsonOf(cluster.index("logs"))).toBe(mapping);
    cluster.unchanged(reconcileCommand(cluster.index("logs"), { index: newer }));
  });

  it("leaves a finding for another change, for a day or until the change is repeated", () => {
    const { cluster } = restored();
    expect(findingsOf(cluster)).toEqual(["Before it, index logs had the alias all"]);
    expect(findingsOf(cluster, dayMs)).toEqual([]);
    cluster.ok(indexAliases(aliasAdd("logs", "all")));
    expect(findingsOf(cluster)).toEqual([]);
  });
});

it("a forced primary leaves a finding for a day", () => {
  const cluster = begin();
  cluster.startedIndex("logs", 0);
  cluster.ok({ kind: "node.unregister", nodeId: "n1" });
  const forced = { slot: 0, nodeId: "n2", allocationId: "forced", acceptDataLoss: true };
  cluster.ok(cluster.assignCommand("logs", { action: "emptyPrimary", ...forced }));
  cluster.start("logs", 0);
  expect(findingsOf(cluster)).toEqual([expect.stringMatching(/\[logs\]\[0\] .* an empty copy/)]);
  expect(findingsOf(cluster, dayMs)).toEqual([]);
});

it("a deleted index returns under another name, beside a new one with its name", () => {
  const cluster = begin();
  cluster.startedIndex("logs", 0);
  const { uuid } = cluster.index("logs");
  cluster.ok({ kind: "index.delete", name: "logs" });
  cluster.startedIndex("logs", 0);
  const undelete = { kind: "index.undelete", uuid, withoutAliases: false } as const;
  expect(cluster.rejects(undelete, "index_already_exists").message).toContain("--as NAME");
  cluster.ok({ ...undelete, name: "logs-old" });
  expect(cluster.index("logs-old").uuid).toBe(uuid);
  expect(cluster.index("logs").uuid).not.toBe(uuid);
});

/** Recorded backups: which reports count, how many are kept, and how they are stored. */
import { describe, expect, it } from "vitest";

import { decodeCommand } from "../../../../src/master/state/commands.js";
import { hashState } from "../../../../src/master/state/encoding/hash.js";
import { itemsOf, stateFromItems } from "../../../../src/master/state/encoding/items.js";
import { limits } from "../../../../src/common/model/limits.js";
import { featureVersions } from "../../../../src/master/state/versions.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import { textHash } from "../../../support/state/text-hash.js";

const founded = { kind: "cluster.init", clusterUuid: "c", clusterName: "c" } as const;

function backedUp(version: number): {
  readonly kind: "cluster.backedUp";
  readonly version: number;
} {
  return { kind: "cluster.backedUp", version };
}

function upgraded(): StateFixture {
  const cluster = new StateFixture();
  cluster.ok({ ...founded, featureVersion: featureVersions.backups });
  return cluster;
}

describe("the command that records a completed backup in the cluster state", () => {
  it("stores the backed-up state version and the current time", () => {
    const cluster = upgraded();
    cluster.ok(backedUp(1));
    expect(cluster.state.backups).toEqual([{ version: 1, atMs: cluster.nowMs }]);
    expect(cluster.state.version).toBe(2);
  });

  it("changes nothing if the same backup is recorded twice", () => {
    const cluster = upgraded();
    cluster.ok(backedUp(1));
    cluster.ok(backedUp(2));
    cluster.unchanged(backedUp(1));
    cluster.unchanged(backedUp(2));
  });

  it("drops the oldest record if the maximum number of backups is recorded", () => {
    const cluster = upgraded();
    const extraCount = 3;
    for (let n = 0; n < limits.backupsCountMax + extraCount; n += 1) {
      cluster.ok(backedUp(cluster.state.version));
    }
    const versions = cluster.state.backups.map((backup) => backup.version);
    const expected = Array.from({ length: limits.backupsCountMax }, (_, n) => n + 1 + extraCount);
    expect(versions).toEqual(expected);
  });

  it("rejects a backup of a state version that the cluster never had", () => {
    const cluster = upgraded();
    expect(cluster.rejects(backedUp(2), "invalid_argument").message).toContain("only at version 1");
    cluster.rejects(backedUp(0), "invalid_argument");
    expect(decodeCommand('{"kind":"cluster.backedUp","version":-1}')).toBeUndefined();
    expect(decodeCommand('{"kind":"cluster.backedUp","version":1,"by":"x"}')).toBeUndefined();
  });
});

describe("the list of backups in the serialized cluster state", () => {
  it("is read back unchanged", () => {
    const cluster = upgraded();
    cluster.ok(backedUp(1));
    cluster.ok(backedUp(2));
    const items = [...itemsOf(cluster.state)];
    const { backups } = cluster.state;
    const times = backups.map((backup) => String(backup.atMs));
    expect(new Map(items).get("backups")).toBe(
      `[{"version":1,"atMs":${times[0] ?? ""}},{"version":2,"atMs":${times[1] ?? ""}}]`,
    );
    const decoded = stateFromItems(items);
    if (!decoded.ok) throw new Error(decoded.problem);
    expect(decoded.state.backups).toEqual(backups);
    expect(hashState(decoded.state, textHash)).toBe(hashState(cluster.state, textHash));
    expect(StateFixture.from(decoded.state).apply(backedUp(2)).changes).toEqual([]);
    const others = items.filter(([key]) => key !== "backups");
    for (const [key, value] of [
      ["backups", "{}"],
      ["backups", '[{"version":1}]'],
      ["backups/1", "[]"],
    ] as const) {
      expect(stateFromItems([...others, [key, value]]).ok).toBe(false);
    }
  });

  it("is omitted until the first backup is recorded", () => {
    const cluster = new StateFixture();
    cluster.ok({ ...founded, featureVersion: featureVersions.backups - 1 });
    const keys = [...itemsOf(cluster.state)].map(([key]) => key);
    expect(keys).toEqual(["meta", "settings"]);
    cluster.rejects(backedUp(1), "wrong_state");
    cluster.ok({ kind: "cluster.upgrade", featureVersion: featureVersions.backups });
    expect([...itemsOf(cluster.state)].map(([key]) => key)).toEqual(keys);
    cluster.ok(backedUp(1));
    expect([...itemsOf(cluster.state)].map(([key]) => key)).toEqual([...keys, "backups"]);
  });
});

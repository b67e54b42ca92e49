/** The cluster's name and settings, and what is common to all commands: versions and no-ops. */
import { describe, expect, it } from "vitest";
import {
  decodeCommand,
  dryRun,
  encodeCommand,
  undecodableReason,
  validateCommand,
  type Command,
} from "../../../../src/master/state/commands.js";
import { itemsOf, stateFromItems } from "../../../../src/master/state/encoding/items.js";
import { featureVersionMax, featureVersionProblem } from "../../../../src/master/state/versions.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const init = {
  kind: "cluster.init",
  clusterUuid: "cluster-1",
  clusterName: "quidditch-cluster",
} as const;

describe("the command that initializes a cluster", () => {
  it("cannot change the cluster's name or UUID once they are set", () => {
    const cluster = new StateFixture();
    cluster.ok(init);
    expect(cluster.state).toMatchObject({
      version: 1,
      clusterUuid: "cluster-1",
      clusterName: "quidditch-cluster",
    });
    cluster.unchanged({ ...init, clusterName: "other" });
    const rejection = cluster.rejects({ ...init, clusterUuid: "cluster-2" }, "wrong_state");
    expect(rejection.details).toEqual({ clusterUuid: "cluster-1" });
  });
});

describe("migrating the cluster state between Raft and Kubernetes storage", () => {
  const founded = (): StateFixture => {
    const cluster = new StateFixture();
    cluster.ok({ ...init, featureVersion: featureVersionMax });
    return cluster;
  };

  it("makes the target storage the only one that accepts writes", () => {
    const cluster = founded();
    cluster.ok({ kind: "cluster.move", to: "kubernetes" });
    expect(cluster.state).toMatchObject({ version: 2, home: "kubernetes" });
    const settings = { kind: "cluster.settings", changes: { a: "1" } } as const;
    const { message, details } = cluster.rejects(settings, "wrong_state");
    expect(message).toContain("masters in Kubernetes mode");
    expect(details).toEqual({ home: "kubernetes" });
    const { result } = dryRun(cluster.state, settings, { nowMs: 0, uuid: "u", epoch: 0 });
    expect(result.ok).toBe(true);
    cluster.unchanged({ kind: "cluster.move", to: "kubernetes" });
    cluster.backend = "kubernetes";
    cluster.ok(settings);
    cluster.ok({ kind: "cluster.move", to: "raft" });
    expect(cluster.rejects(settings, "wrong_state").details).toEqual({ home: "raft" });
    cluster.backend = "raft";
    cluster.ok({ kind: "cluster.settings", changes: { a: null } });
    const { settingsHistory } = cluster.state;
    expect(cluster.state).toEqual({ ...founded().state, version: 5, settingsHistory });
  });

  it("changes only the state version in a round trip from Raft to Kubernetes and back", () => {
    const cluster = founded();
    const before = cluster.state;
    cluster.ok({ kind: "cluster.move", to: "kubernetes" });
    cluster.ok({ kind: "cluster.move", to: "raft" });
    expect(cluster.state).toEqual({ ...before, version: 3 });
    cluster.ok({ kind: "cluster.settings", changes: { a: "1" } });
  });

  it("is rejected during a rolling upgrade, or before the cluster is initialized", () => {
    const old = new StateFixture();
    old.ok(init);
    const { message } = old.rejects({ kind: "cluster.move", to: "kubernetes" }, "wrong_state");
    expect(message).toContain("quidditch-admin upgrade finish");
    const none = new StateFixture();
    none.upgrade();
    none.rejects({ kind: "cluster.move", to: "kubernetes" }, "wrong_state");
  });

  it("a cluster that is created on Kubernetes storage stays there", () => {
    const cluster = new StateFixture();
    cluster.backend = "kubernetes";
    cluster.ok({ ...init, featureVersion: featureVersionMax });
    expect(cluster.state.home).toBe("kubernetes");
    cluster.ok({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    cluster.ok({ kind: "cluster.settings", changes: { a: "1" } });
    expect(cluster.state.home).toBe("kubernetes");
  });
});

describe("the command that updates cluster settings", () => {
  it("sets, changes and removes settings, with one new state version per command", () => {
    const cluster = new StateFixture();
    cluster.ok({ kind: "cluster.settings", changes: { b: "2", a: "1" } });
    expect(Object.keys(cluster.state.settings)).toEqual(["a", "b"]);
    cluster.ok({ kind: "cluster.settings", changes: { a: null, b: "3" } });
    expect(cluster.state.settings).toEqual({ b: "3" });
    expect(cluster.state.version).toBe(2);
  });

  it("changes nothing if the values are already set", () => {
    const cluster = new StateFixture();
    cluster.ok({ kind: "cluster.settings", changes: { a: "1" } });
    cluster.unchanged({ kind: "cluster.settings", changes: { a: "1", b: null } });
    cluster.unchanged({ kind: "cluster.settings", changes: {} });
  });

  it("enforces the limit on the total number of cluster settings across commands", () => {
    const cluster = new StateFixture();
    const many = (prefix: string): Record<string, string> =>
      Object.fromEntries(Array.from({ length: 600 }, (_, n) => [`${prefix}${String(n)}`, "x"]));
    cluster.ok({ kind: "cluster.settings", changes: many("a") });
    cluster.rejects({ kind: "cluster.settings", changes: many("b") }, "limit_exceeded");
  });
});

describe("feature versions, which enable new features after an upgrade", () => {
  it.each([0, 2, 3, 4, 5, featureVersionMax + 1])(
    "a cluster cannot be set to the unsupported feature version %i",
    (featureVersion) => {
      const cluster = new StateFixture();
      const upgrade: Command = { kind: "cluster.upgrade", featureVersion };
      expect(validateCommand(upgrade)).toMatchObject({ code: "invalid_argument" });
      const text = encodeCommand(upgrade);
      expect(decodeCommand(text)).toBeUndefined();
      expect(undecodableReason(text)).toBe(featureVersionProblem(featureVersion));
      const items = [...itemsOf({ ...cluster.state, featureVersion })];
      const problem = featureVersionProblem(featureVersion);
      expect(stateFromItems(items)).toEqual({ ok: false, problem });
    },
  );

  it("the error about an obsolete feature version explains how to upgrade", () => {
    expect(featureVersionProblem(4)).toContain("release 0.2 (5eabc74)");
    expect([1, 6, 7, 8].map(featureVersionProblem)).toEqual(Array(4).fill(undefined));
  });

  it("a cluster's feature version never decreases", () => {
    const founded = new StateFixture();
    founded.ok({ ...init, featureVersion: featureVersionMax });
    expect(founded.state.featureVersion).toBe(featureVersionMax);
    const upgraded = new StateFixture();
    upgraded.ok(init);
    expect(upgraded.state.featureVersion).toBe(1);
    upgraded.ok({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    expect(upgraded.state).toMatchObject({ ...founded.state, version: 2 });
    upgraded.unchanged({ kind: "cluster.upgrade", featureVersion: 1 });
    expect(upgraded.state.featureVersion).toBe(featureVersionMax);
  });

  it("a master cannot decode a command with a feature version that is too new", () => {
    const featureVersion = featureVersionMax + 1;
    const newer = [
      { kind: "cluster.upgrade", featureVersion },
      { ...init, featureVersion },
    ];
    for (const command of newer) expect(decodeCommand(JSON.stringify(command))).toBeUndefined();
  });
});

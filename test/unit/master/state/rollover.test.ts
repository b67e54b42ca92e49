/** A rollover creates an index and moves an alias to it, in one change of the state. */
import { describe, expect, it } from "vitest";

import { featureGateProblem } from "../../../../src/master/state/commands.js";
import { optionsOf } from "../../../../src/master/state/commands/aliases.js";
import type { IndexCreate } from "../../../../src/master/state/commands/indices.js";
import { indexNamesOfAlias } from "../../../../src/master/state/health.js";
import { featureVersions } from "../../../../src/master/state/versions.js";
import {
  aliasAdd,
  aliasRemove,
  indexAliases,
  indexCreate,
} from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const filter = '{"term":{"user":"ann"}}';

function clusterWith(...creations: readonly IndexCreate[]): StateFixture {
  const cluster = StateFixture.withNodes(1);
  cluster.upgrade();
  for (const create of creations) cluster.ok(create);
  return cluster;
}

function rollover(name: string, indexName: string, more: Partial<IndexCreate> = {}): IndexCreate {
  return indexCreate(name, {}, { ...more, rollover: { alias: "logs", indexName } });
}

describe("a rollover", () => {
  it("moves the alias to the new index, with its filter and options", () => {
    const options = { logs: { indexRouting: "1" } };
    const old = indexCreate("a", {}, { aliases: { logs: filter, b: "" }, aliasOptions: options });
    const cluster = clusterWith(old);
    const { version } = cluster.state;
    cluster.ok(rollover("a2", "a", { aliases: { other: "" } }));
    expect(cluster.state.version).toBe(version + 1);
    expect(cluster.index("a2").aliases).toEqual({ logs: filter, other: "" });
    expect(optionsOf(cluster.index("a2"), "logs")).toEqual({ indexRouting: "1" });
    expect(cluster.index("a").aliases).toEqual({ b: "" });
    expect(cluster.index("a").aliasOptions).toBeUndefined();
    expect(indexNamesOfAlias(cluster.state, "logs")).toEqual(["a2"]);
  });

  it("keeps the alias on the old index for searches if that index had is_write_index", () => {
    const cluster = clusterWith(indexCreate("a"), indexCreate("b"));
    cluster.ok(indexAliases(aliasAdd("a", "logs", { isWriteIndex: true }), aliasAdd("b", "logs")));
    cluster.ok(rollover("c", "a"));
    const marks = ["a", "b", "c"].map((name) => optionsOf(cluster.index(name), "logs"));
    expect(marks).toEqual([{ isWriteIndex: false }, {}, { isWriteIndex: true }]);
  });

  it("is rejected if the old index is no longer the write index of the alias", () => {
    const cluster = clusterWith(indexCreate("a", {}, { aliases: { logs: "" } }), indexCreate("b"));
    cluster.ok(indexAliases(aliasAdd("b", "logs"), aliasRemove("a", "logs")));
    cluster.rejects(rollover("a2", "a"), "version_conflict");
    cluster.ok(indexAliases(aliasAdd("a", "logs")));
    cluster.rejects(rollover("a2", "a"), "version_conflict");
    cluster.rejects(rollover("b", "a"), "version_conflict");
    expect(cluster.state.indices.has("a2")).toBe(false);
  });

  it("is rejected without moving the alias if the new index already exists", () => {
    const cluster = clusterWith(indexCreate("a", {}, { aliases: { logs: "" } }), indexCreate("b"));
    cluster.rejects(rollover("b", "a"), "index_already_exists");
    expect(indexNamesOfAlias(cluster.state, "logs")).toEqual(["a"]);
  });

  it("is rejected until the cluster has finished upgrading to a release that supports rollovers", () => {
    const older = { clusterUuid: "c", featureVersion: featureVersions.rollover - 1 };
    const why = featureGateProblem(older, rollover("a2", "a"));
    expect(why?.message).toContain("quidditch-admin upgrade finish");
    expect(featureGateProblem(older, indexCreate("a2"))).toBeUndefined();
  });
});

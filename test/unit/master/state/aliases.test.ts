/** Changes of aliases over several indices: all or nothing, by OpenSearch's rules. */
import { describe, expect, it } from "vitest";
import { type AliasAction, optionsOf } from "../../../../src/master/state/commands/aliases.js";
import { indexNamesOfAlias } from "../../../../src/master/state/health.js";
import { limits } from "../../../../src/common/model/limits.js";
import {
  aliasAdd,
  aliasRemove,
  indexAliases,
  indexCreate,
} from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function withIndices(...names: readonly string[]): StateFixture {
  const cluster = StateFixture.withNodes(1);
  cluster.upgrade();
  for (const name of names) cluster.ok(indexCreate(name));
  return cluster;
}

const filter = '{"term":{"user":"ann"}}';

describe("index aliases", () => {
  it("keep their filter, routing and flags in the cluster state until they are removed", () => {
    const cluster = withIndices("a", "b");
    const options = {
      indexRouting: "1",
      searchRouting: "1,2",
      isWriteIndex: true,
      isHidden: false,
    };
    cluster.ok(
      indexAliases(
        { action: "add", indexName: "a", alias: "Both", filter, options },
        aliasAdd("b", "Both"),
      ),
    );
    expect(indexNamesOfAlias(cluster.state, "Both")).toEqual(["a", "b"]);
    expect(cluster.index("a").aliases).toEqual({ Both: filter });
    expect(optionsOf(cluster.index("a"), "Both")).toEqual(options);
    expect(optionsOf(cluster.index("b"), "Both")).toEqual({});
    cluster.unchanged(indexAliases(aliasAdd("b", "Both"), aliasRemove("b", "none", false)));
    cluster.ok(indexAliases(aliasRemove("a", "Both")));
    expect(indexNamesOfAlias(cluster.state, "Both")).toEqual(["b"]);
    expect(cluster.index("a").aliasOptions).toBeUndefined();
  });

  it("cannot get a second write index through the creation of an index", () => {
    const cluster = withIndices("a");
    cluster.ok(indexAliases(aliasAdd("a", "w", { isWriteIndex: true })));
    const create = (isWriteIndex: boolean): ReturnType<typeof indexCreate> =>
      indexCreate("b", {}, { aliases: { w: "" }, aliasOptions: { w: { isWriteIndex } } });
    const { message } = cluster.rejects(create(true), "wrong_state");
    expect(message).toBe("alias [w] has more than one write index [a,b]");
    cluster.ok(create(false));
    expect(optionsOf(cluster.index("b"), "w")).toEqual({ isWriteIndex: false });
  });

  it("move from one index to another in a single cluster state version", () => {
    const cluster = withIndices("old", "new");
    cluster.ok(indexAliases(aliasAdd("old", "live", { isWriteIndex: true })));
    const { version } = cluster.state;
    cluster.ok(
      indexAliases(aliasAdd("new", "live", { isWriteIndex: true }), aliasRemove("old", "live")),
    );
    expect(indexNamesOfAlias(cluster.state, "live")).toEqual(["new"]);
    expect(cluster.state.version).toBe(version + 1);
  });

  it("can take the name of an index that the same command deletes", () => {
    const cluster = withIndices("other");
    cluster.startedIndex("logs", 0);
    const { uuid } = cluster.index("logs");
    const swap = indexAliases(aliasAdd("other", "logs"), {
      action: "removeIndex",
      indexName: "logs",
    });
    cluster.ok(swap);
    expect(cluster.state.indices.sortedKeys()).toEqual(["other"]);
    expect(cluster.state.tombstones.has(uuid)).toBe(true);
    expect(indexNamesOfAlias(cluster.state, "logs")).toEqual(["other"]);
  });

  const many = Array.from({ length: limits.aliasesPerIndexCountMax + 1 }, (_, at) =>
    aliasAdd("a", `x${String(at)}`),
  );
  const long = Array.from(
    { length: limits.aliasesLengthMax / limits.aliasFilterLengthMax + 1 },
    (_, at): AliasAction => ({
      action: "add",
      indexName: "a",
      alias: `x${String(at)}`,
      options: {},
      filter: "x".repeat(limits.aliasFilterLengthMax),
    }),
  );
  it.each<readonly [string, readonly AliasAction[], string, string]>([
    ["an unknown index", [aliasAdd("none", "x")], "index_not_found", "index not found: none"],
    [
      "an alias for an index that it also deletes",
      [{ action: "removeIndex", indexName: "b" }, aliasAdd("b", "x")],
      ...(["index_not_found", "b"] as const),
    ],
    [
      "an alias named like another index",
      [aliasAdd("a", "b")],
      "invalid_argument",
      "is the name of an index",
    ],
    [
      "an alias named like its own index",
      [aliasAdd("a", "a")],
      "invalid_argument",
      "is the name of an index",
    ],
    [
      "the removal of a nonexistent alias",
      [aliasRemove("a", "x")],
      "alias_not_found",
      "required alias [x]",
    ],
    [
      "two write indices for one alias",
      [aliasAdd("a", "x", { isWriteIndex: true }), aliasAdd("b", "x", { isWriteIndex: true })],
      ...(["wrong_state", "more than one write index [a,b]"] as const),
    ],
    [
      "an alias that is hidden on only one of two indices",
      [aliasAdd("a", "x", { isHidden: true }), aliasAdd("b", "x")],
      ...(["invalid_argument", "must be the same on all its indices"] as const),
    ],
    ["too many aliases", many, "limit_exceeded", "5001 aliases"],
    ["filters above the total size limit", long, "limit_exceeded", "use shorter filters"],
    ["no actions", [], "invalid_argument", "name at least one"],
    ["an invalid alias name", [aliasAdd("a", "x,y")], "invalid_argument", "must not contain [,]"],
    [
      "an empty routing value",
      [aliasAdd("a", "x", { indexRouting: "" })],
      ...(["invalid_argument", "index routing must not be empty"] as const),
    ],
  ])("an update is rejected as a whole if it contains %s", (_, actions, code, text) => {
    const cluster = withIndices("a", "b");
    const command = indexAliases(
      ...(actions.length === 0 ? [] : [aliasAdd("b", "fine")]),
      ...actions,
    );
    const { result, state } = cluster.apply(command);
    expect(result).toMatchObject({ ok: false, code });
    expect(!result.ok && result.message).toContain(text);
    expect(indexNamesOfAlias(state, "fine")).toEqual([]);
  });

  it("cannot be hidden on one index and visible on another", () => {
    const cluster = withIndices("a", "b");
    cluster.ok(indexAliases(aliasAdd("a", "x", { isHidden: true })));
    cluster.rejects(indexAliases(aliasAdd("b", "x")), "invalid_argument");
    cluster.rejects(indexCreate("c", {}, { aliases: { x: "" } }), "invalid_argument");
    cluster.ok(indexAliases(aliasAdd("b", "x", { isHidden: true })));
  });
});

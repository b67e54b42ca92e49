/** The state as items: their keys, what a change costs, decoding, damage, and the hash. */
import { describe, expect, it } from "vitest";
import type { StateDelta } from "../../../../src/master/state/changes.js";
import { hashItems, hashState, updateHash } from "../../../../src/master/state/encoding/hash.js";
import { type FieldMapping, initialState } from "../../../../src/common/model/model.js";
import {
  type Item,
  itemDelta,
  itemsOf,
  stateFromItems,
} from "../../../../src/master/state/encoding/items.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import {
  aliasAdd,
  indexAdopt,
  indexAliases,
  indexCreate,
  intentSet,
  nodeOffline,
  tokenSet,
} from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import { textHash } from "../../../support/state/text-hash.js";

function rich(): StateFixture {
  const cluster = StateFixture.withNodes(3);
  cluster.ok({ kind: "cluster.init", clusterUuid: "cu", clusterName: "c" });
  cluster.ok({ kind: "cluster.settings", changes: { b: "2", a: "1" } });
  cluster.startedIndex("logs", 1, 2);
  cluster.startedIndex("old", 0);
  cluster.ok({ kind: "index.delete", name: "old" });
  const properties = { raw: leaf("keyword") };
  const mappings = { title: { ...leaf("text"), properties } };
  cluster.ok(
    indexCreate("books", { custom: { z: "1", a: "2" } }, { mappings, aliases: { b: "f" } }),
  );
  const move = { action: "relocate", slot: 1, nodeId: "n3", allocationId: "moved" } as const;
  cluster.ok(cluster.assignCommand("logs", move));
  cluster.ok(nodeOffline("n1"));
  cluster.ok(intentSet("n1", { intent: "restart", reason: "new kernel" }));
  cluster.ok(intentSet("n9", { intent: "replace", replacementId: "n2" }));
  const dangling = [{ indexName: "X/..", indexUuid: "", shard: 1 }];
  cluster.ok({ kind: "node.dangling", epoch: 1, nodeId: "n2", dangling });
  return cluster;
}

/** The same with all that came with later feature versions. */
function richer(): StateFixture {
  const cluster = rich();
  cluster.upgrade();
  cluster.ok(tokenSet("ci", "a"));
  cluster.ok(tokenSet("ci", "b", { formerUntilMs: cluster.nowMs + 1_000 }));
  const component = { template: "component", name: "a", body: '{"template":{}}' } as const;
  cluster.ok({ kind: "template.set", ...component, mustBeNew: false });
  const body = '{"composed_of":["a"],"index_patterns":["x*"]}';
  cluster.ok({ kind: "template.set", template: "index", name: "a", body, mustBeNew: true });
  cluster.ok(indexAliases(aliasAdd("books", "b", { isWriteIndex: true, searchRouting: "1" })));
  const mapping = '{"_meta":{"by":"ann"},"properties":{"year":{"type":"date"}}}';
  cluster.ok({ kind: "index.mappings", name: "books", mapping });
  cluster.ok(indexAdopt("old", ["n2", "n1"]));
  cluster.ok({ kind: "cluster.backedUp", version: 1 });
  return cluster;
}

function leaf(type: string): FieldMapping {
  return { type, index: true, store: false, analyzer: "", properties: {} };
}

function step(cluster: StateFixture, run: () => void): StateDelta {
  const before = cluster.state;
  const seen: StateDelta["changes"][] = [];
  const apply = cluster.apply.bind(cluster);
  cluster.apply = (command) => {
    const applied = apply(command);
    seen.push(applied.changes);
    return applied;
  };
  run();
  cluster.apply = apply;
  expect(seen).toHaveLength(1);
  return { before, after: cluster.state, changes: seen.flat() };
}

describe("encoding the cluster state as key-value items", () => {
  it("returns one item per node, index, shard, planned node operation, deleted index and shard move", () => {
    const keys = [...itemsOf(rich().state)].map(([key]) => key).sort();
    const tombstone = keys.find((key) => key.startsWith("tombstone/"));
    expect(keys).toEqual([
      "index/books",
      "index/logs",
      "intent/replace/n9",
      "intent/restart/n1",
      "meta",
      ...Array.from({ length: 10 }, (_, at) => `move/${String(at + 1)}`).sort(),
      "node/n1",
      "node/n2",
      "node/n3",
      "settings",
      "shard/books/0",
      "shard/logs/0",
      "shard/logs/1",
      tombstone,
    ]);
  });

  it("writes JSON with fields in their declared order and map keys sorted", () => {
    const items = new Map(itemsOf(rich().state));
    expect(items.get("settings")).toBe('{"a":"1","b":"2"}');
    expect(items.get("meta")).toMatch(
      /^\{"version":\d+,"clusterUuid":"cu","clusterName":"c","featureVersion":1,"lastMoveSeq":10\}$/,
    );
    expect(items.get("index/books")).toContain('"custom":{"a":"2","z":"1"}');
    expect(items.get("index/books")).not.toContain('shards":[');
  });

  it("returns only the keys `meta` and `settings` for the initial state", () => {
    expect([...itemsOf(initialState())].map(([key]) => key)).toEqual(["meta", "settings"]);
  });
});

describe("saving the cluster state incrementally to a key-value store", () => {
  it("does not rewrite other shards when one shard relocates", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 0, 5);
    const delta = step(cluster, () => {
      const move = { action: "relocate", slot: 0, nodeId: "n2", allocationId: "x" } as const;
      cluster.ok(cluster.assignCommand("logs", move, 3));
    });
    const { puts, deletes, previous } = itemDelta(delta);
    expect(puts.map(([key]) => key)).toEqual(["meta", "shard/logs/3", "move/6"]);
    expect(previous.map(([key]) => key)).toEqual(["meta", "shard/logs/3"]);
    expect(deletes).toEqual([]);
  });

  it("writes and deletes the keys of an index together with those of its shards", () => {
    const cluster = StateFixture.withNodes(1);
    const created = itemDelta(
      step(cluster, () => cluster.ok(indexCreate("a", { numberOfShards: 2 }))),
    );
    const keys = ["index/a", "shard/a/0", "shard/a/1"];
    expect(created.puts.map(([key]) => key)).toEqual(["meta", ...keys]);
    expect(created.previous.map(([key]) => key)).toEqual(["meta"]);
    const deleted = itemDelta(step(cluster, () => cluster.ok({ kind: "index.delete", name: "a" })));
    expect(deleted.deletes).toEqual(keys);
    expect(deleted.puts.map(([key]) => key)).toEqual(["meta"]);
  });

  it("writes no shard keys if only the index metadata changed", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.startedIndex("a", 0, 3);
    const patch = { refreshInterval: "9s" };
    const delta = step(cluster, () => cluster.ok({ kind: "index.settings", name: "a", patch }));
    expect(itemDelta(delta).puts.map(([key]) => key)).toEqual(["meta", "index/a"]);
  });

  it("writes and deletes no keys if the state is unchanged", () => {
    const state = initialState();
    const none = { puts: [], deletes: [], previous: [] };
    expect(itemDelta({ before: state, after: state, changes: [] })).toEqual(none);
  });
});

describe("decoding the cluster state from key-value items", () => {
  const decode = (items: Iterable<Item>): string => {
    const decoded = stateFromItems(items);
    return decoded.ok ? "ok" : decoded.problem;
  };

  it("restores the state from items in any order", () => {
    const { state } = richer();
    for (const items of [[...itemsOf(state)], [...itemsOf(state)].reverse()]) {
      const decoded = stateFromItems(items);
      if (!decoded.ok) throw new Error(decoded.problem);
      const plain = (from: typeof state): unknown => ({
        ...from,
        nodes: from.nodes.sortedValues(),
        indices: from.indices.sortedValues(),
        tombstones: from.tombstones.sortedValues(),
        intents: from.intents.sortedValues(),
        tokens: from.tokens.sortedValues(),
        templates: from.templates.sortedValues(),
        moves: from.moves.sortedValues(),
      });
      expect(plain(decoded.state)).toEqual(plain(state));
      expect([...itemsOf(decoded.state)].sort()).toEqual([...itemsOf(state)].sort());
    }
  });

  it("fails if a required key-value item is missing", () => {
    const items = [...itemsOf(rich().state)];
    for (const [key] of items) {
      const without = items.filter(([other]) => other !== key);
      const isNeeded = /^(meta|settings|index|shard|move)/.test(key);
      expect(decode(without) === "ok").toBe(!isNeeded);
    }
    expect(decode([])).toContain("meta");
  });

  it("rejects an item whose value is malformed or does not match its key", () => {
    const items = new Map(itemsOf(richer().state));
    const value = (key: string): string => items.get(key) ?? "";
    const newer = `"featureVersion":${String(featureVersionMax + 1)}`;
    const bad: readonly Item[] = [
      ["meta", "{}"],
      ["meta", value("meta").replace("}", ',"more":1}')],
      ["meta", value("meta").slice(1)],
      ["meta", value("meta").replace(/"featureVersion":\d+/, newer)],
      ["meta", value("meta").replace("}", ',"home":"raft"}')],
      ["meta/x", value("meta")],
      ["settings", '{"a":1}'],
      ["node/n9", value("node/n1")],
      ["node/n1", value("node/n1").replace("offline", "asleep")],
      ["index/other", value("index/books")],
      ["shard/logs/1", value("shard/logs/0")],
      ["shard/logs/7", value("shard/logs/0").replace('"number":0', '"number":7')],
      ["shard/none/0", value("shard/logs/0")],
      ["shard/logs/0", value("shard/logs/0").replace("UNASSIGNED", "LOST")],
      ["shard/logs/0", value("shard/logs/0").replace('"primaryTerm":', '"primaryTerm":-')],
      ["tombstone/x", "[]"],
      ["intent/restart/n2", value("intent/restart/n1")],
      ["intent/drain/n1", value("intent/restart/n1")],
      ["intent/restart/n1", value("intent/restart/n1").replace('"restart"', '"reboot"')],
      ["token/cd", value("token/ci")],
      ["token/ci", value("token/ci").replace('"reader"', '"owner"')],
      ["template/component/b", value("template/component/a")],
      ["template/component/a", value("template/index/a")],
      ["index/books", value("index/books").replace('"searchRouting"', '"routing"')],
      ["move/2", value("move/1")],
      ["move/1", value("move/1").replace('"assigned"', '"vanished"')],
      ["move/11", value("move/1").replace('"seq":1,', '"seq":11,')],
      ["unknown", "{}"],
      ["", ""],
    ];
    for (const [key, text] of bad) {
      const damaged = [...items].filter(([other]) => other !== key);
      expect(decode([...damaged, [key, text]])).not.toBe("ok");
    }
  });

  it("rejects a duplicate item", () => {
    const all = [...itemsOf(richer().state)];
    for (const item of all.filter(([key]) => key.includes("/"))) {
      expect(decode([...all, item])).toContain(item[0]);
    }
  });
});

describe("the hash of the cluster state", () => {
  const emptyHash = "0".repeat(32);

  it("depends on every key-value item, but not on the order of the items", () => {
    const { state } = rich();
    const items = [...itemsOf(state)];
    const hash = hashState(state, textHash);
    expect(hash).toMatch(/^[0-9a-f]{32}$/);
    expect(hashItems(items.reverse(), textHash)).toBe(hash);
    for (const [key, value] of items) {
      const changed = items.map((item): Item => (item[0] === key ? [key, `${value} `] : item));
      expect(hashItems(changed, textHash)).not.toBe(hash);
    }
  });

  it("is updated by adding and subtracting the hashes of changed items, modulo 2^128", () => {
    const large = (): bigint => (1n << 128n) - 1n;
    const put: Item = ["a", "1"];
    const one = updateHash(emptyHash, { puts: [put], deletes: [], previous: [] }, large);
    expect(one).toBe("f".repeat(32));
    const two = updateHash(one, { puts: [put], deletes: [], previous: [] }, large);
    expect(two).toBe(`${"f".repeat(31)}e`);
    const none = updateHash(two, { puts: [], deletes: [], previous: [put, put] }, large);
    expect(none).toBe(emptyHash);
    const below = updateHash(emptyHash, { puts: [], deletes: [], previous: [put] }, large);
    expect(below).toBe("1".padStart(32, "0"));
  });
});

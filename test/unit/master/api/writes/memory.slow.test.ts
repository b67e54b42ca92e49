/** The masters reject growth of the state before the smallest of them runs out of memory. */
import { afterEach, beforeEach, expect, it } from "vitest";

import type { Capacity } from "../../../../../src/master/api/deps.js";
import { memoryFindings } from "../../../../../src/master/api/memory-guard.js";
import {
  MeasuredCapacity,
  stateCapacityBytes,
} from "../../../../../src/common/host/memory-capacity.js";
import type { Command } from "../../../../../src/master/state/commands.js";
import { itemsOf, stateFromItems } from "../../../../../src/master/state/encoding/items.js";
import { growthBytes } from "../../../../../src/master/state/encoding/state-growth.js";
import { copyBytes, stateBytes } from "../../../../../src/master/state/encoding/state-size.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";
import {
  aliasAdd,
  aliasRemove,
  indexAdopt,
  indexAliases,
  indexCreate,
} from "../../../../support/state/commands.js";

const mebibyte = 2 ** 20;
const capacityBytes = 17 * mebibyte;
let capacities: Capacity[];
const pad = "x".repeat(900_000);
let http: HttpHarness;

beforeEach(async () => {
  capacities = [
    { nodeId: "m1", bytes: 1024 * mebibyte },
    { nodeId: "m2", bytes: capacityBytes },
    { nodeId: "down", bytes: Infinity },
  ];
  http = new HttpHarness(undefined, undefined, { capacities: () => Promise.resolve(capacities) });
  await http.start();
});

afterEach(() => http.stop());

function create(name: string): ReturnType<HttpHarness["sendJson"]> {
  const body = { settings: { number_of_replicas: 0 }, mappings: { _meta: { pad, name } } };
  return http.sendJson(`PUT /${name}?wait_for_active_shards=0`, body);
}

/** Only an index with a copy can be restored. */
async function deleteRestorably(name: string): Promise<void> {
  const { controlPlane } = http;
  const index = controlPlane.state.indices.get(name);
  const ref = { indexName: name, indexUuid: index?.uuid ?? "", shard: 0, slot: 0 };
  const place = { nodeId: "n1", allocationId: name, expectedShardVersion: index?.version ?? 0 };
  const cause = { epoch: 0, reason: "test", plan: "", origin: "test" };
  const assignments = [{ action: "assign", source: "empty", ...ref, ...place } as const];
  controlPlane.accept({ kind: "shard.assign", ...cause, assignments });
  await http.sendJson(`DELETE /${name}`);
}

async function fill(): Promise<void> {
  const names = Array.from({ length: 24 }, (_, at) => `logs-${String(at)}`);
  for (const name of names.slice(0, 16)) await create(name);
  await Promise.all(names.slice(16).map(create));
}

it("a master at its memory limit rejects requests that add metadata, but not index deletions", async () => {
  await fill();
  const { state } = http.controlPlane;
  expect(stateBytes(state)).toBeLessThanOrEqual(capacityBytes);
  expect(memoryFindings(state, capacityBytes)).toMatchObject([{ kind: "master_memory_low" }]);
  expect(memoryFindings(state, 2 * capacityBytes)).toEqual([]);
  while ((await create(`more-${String(http.controlPlane.state.version)}`)).status === 200);
  const half = pad.slice(450_000);
  const growth: readonly (readonly [string, object])[] = [
    ["PUT /logs-1/_mapping", { _meta: { pad: `${pad}${pad.slice(800_000)}` } }],
    ["PUT /logs-1/_settings", { "index.plugins.a": half, "index.plugins.b": half }],
    ["PUT /_template/t", { index_patterns: ["t"], mappings: { _meta: { pad } } }],
    ["PUT /logs-*/_alias/a", { filter: { term: { a: pad.slice(850_000) } } }],
  ];
  for (const [request, body] of growth)
    expect(JSON.stringify((await http.sendJson(request, body)).json)).toContain(
      "master [m2] has memory",
    );
  expect((await http.sendJson("PUT /logs-1/_settings", { number_of_replicas: 1 })).status).toBe(
    200,
  );
  expect((await http.sendJson("DELETE /logs-1,logs-2")).status).toBe(200);
  expect((await create("books")).status).toBe(200);
});

it.each([1, 100, 400])(
  "a master does not purge a deleted index if that frees no memory for a new index (new shards: %i)",
  async (shardsCount) => {
    const put = (name: string, count: number): ReturnType<HttpHarness["sendJson"]> =>
      http.sendJson(`PUT /${name}?wait_for_active_shards=0`, {
        settings: { number_of_shards: count, number_of_replicas: 0 },
        mappings: { _meta: { pad } },
      });
    expect((await put("old", 1)).status).toBe(200);
    expect((await create("other")).status).toBe(200);
    await deleteRestorably("old");
    const bytes = stateBytes(http.controlPlane.state) - 1;
    capacities = [{ nodeId: "m2", bytes }];
    // A purge would free nothing that the new index does not need again.
    expect(JSON.stringify((await put("new", shardsCount)).json)).toContain("cannot grow");
    expect([...http.controlPlane.state.tombstones.values()]).toMatchObject([{ kept: {} }]);
    await http.sendJson("DELETE /other");
    expect((await put("new", shardsCount)).status).toBe(200);
    expect(stateBytes(http.controlPlane.state)).toBeLessThanOrEqual(bytes);
  },
);

it("a master at its memory limit accepts a small increase of number_of_replicas, but not a large one", async () => {
  await fill();
  const { controlPlane } = http;
  controlPlane.accept(indexCreate("wide", { numberOfShards: 1000, numberOfReplicas: 0 }));
  const statusOf = async (settings: object): Promise<number> =>
    (await http.sendJson("PUT /wide/_settings", settings)).status;
  expect(await statusOf({ number_of_replicas: 32 })).toBe(400);
  expect(await statusOf({ number_of_replicas: 8 })).toBe(200);
  controlPlane.accept({ kind: "index.settings", name: "wide", patch: { numberOfReplicas: 32 } });
  expect(await statusOf({ "index.plugins.a": "b" })).toBe(400);
  expect(await statusOf({ number_of_replicas: 31, "index.plugins.a": "b" })).toBe(200);
});

it("the master's memory limit for the cluster state counts the replicas that index.auto_expand_replicas adds", async () => {
  const settings = { number_of_shards: 100, number_of_replicas: 0 };
  const expanding = { auto_expand_replicas: "0-all" };
  capacities = [{ nodeId: "m2", bytes: 150 * copyBytes }];
  const statusOf = async (request: string, body: object): Promise<number> =>
    (await http.sendJson(request, body)).status;
  const creation = "PUT /a?wait_for_active_shards=0";
  expect(await statusOf(creation, { settings: { ...settings, ...expanding } })).toBe(400);
  expect(await statusOf(creation, { settings })).toBe(200);
  expect(await statusOf("PUT /a/_settings", expanding)).toBe(400);
  const filter = "index.routing.allocation.exclude._name";
  expect(await statusOf("PUT /a/_settings", { ...expanding, [filter]: "n2" })).toBe(200);
  expect(await statusOf("PUT /a/_settings", { [filter]: null })).toBe(400);
  expect(await statusOf("PUT /a/_settings", { auto_expand_replicas: false, [filter]: null })).toBe(
    200,
  );
});

const long = (length: number): Record<string, string> =>
  Object.fromEntries(Array.from({ length: 50 }, (_, at) => [`k${String(at)}`, "x".repeat(length)]));

it.each<[string, Command]>([
  [
    "long routing values of aliases",
    indexAliases(
      ...Object.entries(long(1000)).map(([alias, text]) =>
        aliasAdd("a", alias, { indexRouting: text, searchRouting: text }),
      ),
    ),
  ],
  [
    "long alias names",
    indexAliases(...Object.keys(long(0)).map((alias) => aliasAdd("a", alias.padEnd(200, "x")))),
  ],
  [
    "the storage tier rules of a new index",
    indexCreate("b", { tiering: { defaultTier: "", tierRules: long(8000) } }),
  ],
  [
    "storage tier rules that are added to an index",
    {
      kind: "index.settings",
      name: "a",
      patch: { tiering: { defaultTier: "", tierRules: long(8000) } },
    },
  ],
  [
    "long index setting values",
    { kind: "index.settings", name: "a", patch: { custom: long(8000) } },
  ],
  [
    "the mapping of an imported dangling index",
    indexAdopt("b", ["n1"], { mappings: `{"_meta":{"pad":"${pad}"}}` }),
  ],
  [
    "a large mapping update",
    { kind: "index.mappings", name: "a", mapping: `{"_meta":{"pad":"${pad}"}}` },
  ],
])("the memory estimate of the cluster state includes %s", (_case, command) => {
  const { controlPlane } = http;
  const storedLength = (): number => [...itemsOf(controlPlane.state)].join("").length;
  controlPlane.accept(indexCreate("a"));
  const before = { state: controlPlane.state, length: storedLength() };
  controlPlane.accept(command);
  const added = storedLength() - before.length;
  expect(growthBytes(before.state, command)).toBeGreaterThan(0.9 * added);
  expect(stateBytes(controlPlane.state) - stateBytes(before.state)).toBeGreaterThan(0.9 * added);
});

it("moving an alias from one index to another does not count as growth of the cluster state", () => {
  const { controlPlane } = http;
  for (const name of ["a", "b", "c"]) controlPlane.accept(indexCreate(name));
  controlPlane.accept(indexAliases(aliasAdd("a", "x")));
  const move = [aliasRemove("a", "x"), aliasAdd("b", "x")];
  expect(growthBytes(controlPlane.state, indexAliases(...move))).toBe(0);
  const twice = indexAliases(...move, aliasRemove("a", "x", false), aliasAdd("c", "x"));
  expect(growthBytes(controlPlane.state, twice)).toBeGreaterThan(0);
});

it("a master that stays low on memory purges the oldest restorable deleted index so that a new index fits", async () => {
  const { controlPlane } = http;
  for (const name of ["old", "new"]) {
    await create(name);
    await deleteRestorably(name);
  }
  capacities.push({ nodeId: "m3", bytes: 2 * mebibyte, lastingBytes: capacityBytes });
  expect(JSON.stringify((await create("last")).json)).toContain("try again in a minute");
  capacities.pop();
  for (let at = 0; at < 17; at += 1) expect((await create(`a${String(at)}`)).status).toBe(200);
  const block = (value: boolean): unknown =>
    http.sendJson("PUT /_cluster/settings", { persistent: { "cluster.blocks.read_only": value } });
  await block(true);
  expect((await create("last")).status).toBe(403);
  expect(controlPlane.state.purges).toEqual([]);
  await block(false);
  const propose = controlPlane.propose.bind(controlPlane);
  controlPlane.propose = (command, options) =>
    propose(command.kind === "index.purge" ? { ...command, uuids: [] } : command, options);
  expect(JSON.stringify((await create("last")).json)).toContain(
    "a purge of deleted indices failed",
  );
  controlPlane.propose = propose;
  expect((await create("last")).status).toBe(200);
  expect(controlPlane.state.purges).toMatchObject([{ indexName: "old", isEarly: true }]);
  const rebuilt = stateFromItems(itemsOf(controlPlane.state));
  expect(rebuilt.ok && stateBytes(rebuilt.state)).toBe(stateBytes(controlPlane.state));
});

it("indices with equal mappings share one mapping object in memory after a master restarts", () => {
  const field = { type: "keyword", index: true, store: false, analyzer: "", properties: {} };
  const fields = Object.fromEntries(["a", "b", "c", "d", "e"].map((name) => [name, field]));
  for (const name of ["one", "two"])
    http.controlPlane.accept({ ...indexCreate(name), mappings: structuredClone(fields) });
  const rebuilt = stateFromItems(itemsOf(http.controlPlane.state));
  const [one, two] = rebuilt.ok ? rebuilt.state.indices.sortedValues() : [];
  expect(one?.mappings).toEqual(fields);
  expect(one?.mappings).toBe(two?.mappings);
});

it.each([
  { heap: 280, cgroup: 512, capacity: 64, container: "a 512 MiB cgroup" },
  { heap: 1048, cgroup: 2048, capacity: 693, container: "a 2048 MiB cgroup" },
  { heap: 280, cgroup: 256, capacity: 16, container: "a 256 MiB cgroup" },
  { heap: 4120, cgroup: 0, capacity: 2844, container: "no cgroup limit" },
])(
  "a master with a $heap MiB heap and $container limits the cluster state to $capacity MiB",
  (one) => {
    const limits = { heapBytes: one.heap * mebibyte, cgroupBytes: one.cgroup * mebibyte };
    expect(Math.abs(stateCapacityBytes(limits) / mebibyte - one.capacity)).toBeLessThan(1);
  },
);

it("the memory estimate of a mapping is two bytes per character if its text is not Latin-1", async () => {
  await http.sendJson("PUT /a?wait_for_active_shards=0", {
    mappings: { _meta: { a: `${pad}名` } },
  });
  expect(stateBytes(http.controlPlane.state)).toBeGreaterThan(2 * pad.length);
});

it("a master lowers its size limit for the cluster state while its heap stays nearly full", () => {
  const capacity = new MeasuredCapacity({ heapBytes: 280 * mebibyte, cgroupBytes: 0 });
  const after = (liveMib: number): number => {
    capacity.note(liveMib * mebibyte, () => 100 * mebibyte, 0);
    return Math.round(capacity.bytes / mebibyte);
  };
  expect([240, 60, 240, 234, 244, 120].map(after)).toEqual([156, 156, 156, 90, 90, 156]);
});

it("a brief spike in heap usage does not lower a master's long-term size limit for the cluster state", () => {
  const capacity = new MeasuredCapacity({ heapBytes: 280 * mebibyte, cgroupBytes: 0 });
  const lasting = [234, 234, 234, 234, 120, 234, 234].map((liveMib, step) => {
    capacity.note(liveMib * mebibyte, () => 100 * mebibyte, step * 25_000);
    return Math.round(capacity.lastingBytes / mebibyte);
  });
  expect(lasting).toEqual([156, 156, 156, 90, 156, 156, 156]);
});

/** Shape and limits of commands: each rule with a value that passes beside one that does not. */
import { describe, expect, it } from "vitest";
import { type Command, validateCommand } from "../../../../src/master/state/commands.js";
import { limits } from "../../../../src/common/model/limits.js";
import type { FieldMapping } from "../../../../src/common/model/model.js";
import {
  failedItem,
  indexCreate,
  nodeOffline,
  nodeRegister,
} from "../../../support/state/commands.js";

const ref = { indexName: "logs", indexUuid: "uuid", shard: 0 };

function problem(command: Command): string | undefined {
  return validateCommand(command)?.message;
}

function field(properties: Record<string, FieldMapping> = {}): FieldMapping {
  return { type: "text", index: true, store: false, analyzer: "", properties };
}

function keys(count: number): Record<string, string> {
  return Object.fromEntries(Array.from({ length: count }, (_, n) => [`k${String(n)}`, "v"]));
}

describe("validation of index names", () => {
  /** Describes a name in a test title. A long name consists of one repeated character. */
  function labelOf(name: string): string {
    if (name.length < 100) return `the name ${JSON.stringify(name).replace("\u0085", "\\u0085")}`;
    const character = String.fromCodePoint(name.codePointAt(0) ?? 0);
    return `a name of ${String(Buffer.byteLength(name))} bytes ("${character}" repeated)`;
  }

  const good = [
    "logs",
    "a",
    "2024.01.01",
    "größe",
    "日本語",
    ".kibana",
    "a_b-c+d",
    "é".repeat(127),
  ];
  it.each(good.map((name) => [labelOf(name), name] as const))("accepts %s", (_label, name) => {
    expect(problem(indexCreate(name))).toBeUndefined();
    expect(problem(indexCreate("other", {}, { aliases: { [name]: "" } }))).toBeUndefined();
  });

  const bad: readonly (readonly [string, string])[] = [
    ["", "empty"],
    [".", "[.]"],
    ["..", "[..]"],
    ["_all", "start with"],
    ["-a", "start with"],
    ["+a", "start with"],
    ["Logs", "lowercase; use [logs]"],
    ["É", "lowercase"],
    ["bad/../name", "[/]"],
    ["a\\b", "[\\]"],
    ["a*", "[*]"],
    ["a?", "[?]"],
    ['a"', '["]'],
    ["a<", "[<]"],
    ["a>", "[>]"],
    ["a|", "[|]"],
    ["a b", "[ ]"],
    ["a,b", "[,]"],
    ["a#b", "[#]"],
    ["a:b", "[:]"],
    ["a\u0000b", "control"],
    ["a\nb", "control"],
    ["a\u0085b", "control"],
    ["a\ud800", "surrogate"],
    ["a".repeat(256), "256 bytes"],
    ["é".repeat(128), "256 bytes"],
    ["😀".repeat(64), "256 bytes"],
  ];
  it.each(bad.map((row) => [labelOf(row[0]), ...row] as const))("rejects %s", (_, name, text) => {
    expect(problem(indexCreate(name))).toContain(text);
    const withAlias = indexCreate("other", {}, { aliases: { [name]: "" } });
    expect(validateCommand(withAlias, 1)?.message).toContain(text);
    expect(validateCommand(indexCreate(name))?.code).toBe("invalid_argument");
  });

  it("accepts uppercase letters in an alias name only in an upgraded cluster (feature version 6)", () => {
    const withAlias = indexCreate("other", {}, { aliases: { Logs: "" } });
    expect(validateCommand(withAlias, 6)).toBeUndefined();
    expect(validateCommand(withAlias, 1)?.message).toContain("lowercase; use [logs]");
  });

  it("allows invalid characters in a request to delete an index", () => {
    expect(problem({ kind: "index.delete", name: "Not A Name" })).toBeUndefined();
    expect(problem({ kind: "index.delete", name: "" })).toContain("empty");
    expect(problem({ kind: "index.delete", name: "x".repeat(2_000) })).toContain("2000");
  });

  it("rejects an alias with the name of its own index", () => {
    expect(problem(indexCreate("logs", {}, { aliases: { logs: "" } }))).toContain("index itself");
  });
});

describe("validation of commands that create, update or delete an index", () => {
  const good: readonly (readonly [string, Parameters<typeof indexCreate>[1]])[] = [
    ["1 shard with 0 replicas", { numberOfShards: 1, numberOfReplicas: 0 }],
    ["1024 shards with 32 replicas", { numberOfShards: 1_024, numberOfReplicas: 32 }],
    ["a delayed_timeout of 0", { delayedTimeoutMs: 0 }],
    ["an empty refresh_interval", { refreshInterval: "" }],
    [
      "a newline in a setting value",
      { custom: { "index.routing.allocation.require.zone": "a\nb" } },
    ],
    ["an empty compression codec name", { compression: { codec: "", level: -1 } }],
  ];
  it.each(good)("accepts %s", (_label, settings) => {
    expect(problem(indexCreate("logs", settings))).toBeUndefined();
  });

  const bad: readonly (readonly [string, Parameters<typeof indexCreate>[1], string])[] = [
    ["0 shards", { numberOfShards: 0 }, "number_of_shards is 0; use an integer from 1 to 1024"],
    ["1025 shards", { numberOfShards: 1_025 }, "number_of_shards"],
    ["1.5 shards", { numberOfShards: 1.5 }, "number_of_shards"],
    ["NaN shards", { numberOfShards: Number.NaN }, "number_of_shards"],
    ["-1 replicas", { numberOfReplicas: -1 }, "number_of_replicas"],
    ["33 replicas", { numberOfReplicas: 33 }, "number_of_replicas"],
    ["a negative delayed_timeout", { delayedTimeoutMs: -1 }, "delayed_timeout"],
    [
      "a delayed_timeout above the maximum",
      { delayedTimeoutMs: limits.delayedTimeoutMsMax + 1 },
      "delayed_timeout",
    ],
    ["an overlong refresh_interval", { refreshInterval: "x".repeat(256) }, "refresh_interval"],
    [
      "a control character in the compression codec name",
      { compression: { codec: "a\u0001", level: 0 } },
      "compression codec",
    ],
    [
      "a compression level of 2^31",
      { compression: { codec: "lz4", level: 2 ** 31 } },
      "compression level",
    ],
    [
      "a data tier name that is too long",
      { tiering: { defaultTier: "x".repeat(256), tierRules: {} } },
      "default tier",
    ],
    [
      "too many storage tier rules (65)",
      { tiering: { defaultTier: "hot", tierRules: keys(65) } },
      "tier rules",
    ],
    ["1001 custom settings", { custom: keys(1_001) }, "index settings"],
    ["an empty setting name", { custom: { "": "x" } }, "empty"],
    ["an overlong setting name", { custom: { ["x".repeat(256)]: "x" } }, "256 characters"],
    ["an overlong setting value", { custom: { a: "x".repeat(524_289) } }, "524289 characters"],
    ["an unpaired UTF-16 surrogate in a setting value", { custom: { a: "\ud800" } }, "surrogate"],
    [
      "the setting name __proto__",
      { custom: Object.fromEntries([["__proto__", "x"]]) },
      "__proto__",
    ],
  ];
  it.each(bad)("rejects %s", (_, settings, text) => {
    expect(problem(indexCreate("logs", settings))).toContain(text);
    const { numberOfShards, ...patch } = settings ?? {};
    if (numberOfShards !== undefined) return;
    expect(problem({ kind: "index.settings", name: "logs", patch })).toContain(text);
  });

  it("rejects a deletion whose precondition has a negative index version or an overlong index UUID", () => {
    const command = { kind: "index.delete", name: "logs" } as const;
    expect(problem({ ...command, expectedVersion: 3, expectedUuid: "u" })).toBeUndefined();
    expect(problem({ ...command, expectedVersion: -1 })).toContain("expected version");
    expect(problem({ ...command, expectedUuid: "u".repeat(65) })).toContain("expected uuid");
  });

  it("rejects too many aliases, and an alias filter that is too long", () => {
    expect(problem(indexCreate("logs", {}, { aliases: keys(5_000) }))).toBeUndefined();
    expect(problem(indexCreate("logs", {}, { aliases: keys(5_001) }))).toContain("aliases");
    const filter = { a: "x".repeat(limits.aliasFilterLengthMax + 1) };
    expect(problem(indexCreate("logs", {}, { aliases: filter }))).toContain("aliases");
  });
});

describe("validation of mappings", () => {
  const nested = (levels: number): FieldMapping =>
    levels === 1 ? field() : field({ a: nested(levels - 1) });

  it("rejects a mapping that is nested too deeply", () => {
    const create = (levels: number): Command =>
      indexCreate("logs", {}, { mappings: { a: nested(levels) } });
    expect(problem(create(limits.mappingDepthMax))).toBeUndefined();
    expect(problem(create(limits.mappingDepthMax + 1))).toContain("too deep");
  });

  it("rejects too many fields, counted over all nesting levels", () => {
    const wide = (count: number): Record<string, FieldMapping> =>
      Object.fromEntries(Array.from({ length: count }, (_, n) => [`f${String(n)}`, field()]));
    const half = limits.mappingFieldsCountMax / 2;
    const fits = { ...wide(half - 1), nested: field(wide(half)) };
    expect(problem(indexCreate("logs", {}, { mappings: fits }))).toBeUndefined();
    const over = { ...wide(half), nested: field(wide(half)) };
    expect(problem(indexCreate("logs", {}, { mappings: over }))).toContain("too many fields");
  });

  it("rejects an invalid field name, type or analyzer", () => {
    const bad: readonly (readonly [string, FieldMapping])[] = [
      ["", field()],
      ["__proto__", field()],
      ["a\tb", field()],
      ["x".repeat(513), field()],
      ["a", { ...field(), type: "x".repeat(256) }],
      ["a", { ...field(), analyzer: "\u0000" }],
      ["a", field(Object.fromEntries([["__proto__", field()]]))],
    ];
    for (const [name, mapping] of bad) {
      const mappings = Object.fromEntries([[name, mapping]]);
      expect(problem(indexCreate("logs", {}, { mappings }))).toBeDefined();
    }
  });
});

describe("validation of node commands", () => {
  const attributes = nodeRegister("n1").attributes;
  const good: readonly (readonly [string, Parameters<typeof nodeRegister>])[] = [
    ["a plain node ID", ["data-1"]],
    ["a space and a colon in the node ID", ["node 1.example.com:9300"]],
    ["an IPv6 address and port 65535", ["n1", { bindAddr: "fd00::1", grpcPort: 65_535 }]],
    [
      "a host name and 64 labels",
      ["n1", { bindAddr: "data-1.internal", attributes: { ...attributes, labels: keys(64) } }],
    ],
  ];
  it.each(good)("accepts a registration with %s", (_label, [id, overrides]) => {
    expect(problem(nodeRegister(id, overrides))).toBeUndefined();
  });

  const bad: readonly (readonly [string, Parameters<typeof nodeRegister>, string])[] = [
    ["an empty node ID", [""], "node id must not be empty"],
    ["a slash in the node ID", ["a/b"], "[/]"],
    ["a backslash in the node ID", ["a\\b"], "[/]"],
    ["a control character in the node ID", ["a\u0007"], "control"],
    ["an overlong node ID", ["x".repeat(256)], "256 characters"],
    ["the node ID __proto__", ["__proto__"], "reserved"],
    ["an empty address", ["n1", { bindAddr: "" }], "bind_addr"],
    ["the wildcard address 0.0.0.0", ["n1", { bindAddr: "0.0.0.0" }], "wildcard"],
    ["the wildcard address ::", ["n1", { bindAddr: "::" }], "wildcard"],
    ["a space in the address", ["n1", { bindAddr: "a b" }], "bind_addr"],
    ["a URL as the address", ["n1", { bindAddr: "http://a" }], "bind_addr"],
    ["gRPC port 0", ["n1", { grpcPort: 0 }], "grpc_port"],
    ["gRPC port 65536", ["n1", { grpcPort: 65_536 }], "grpc_port"],
    [
      "a negative max_shards",
      ["n1", { attributes: { ...attributes, maxShards: -1 } }],
      "max_shards",
    ],
    [
      "a newline in the storage tier",
      ["n1", { attributes: { ...attributes, storageTier: "\n" } }],
      "storage_tier",
    ],
    [
      "an overlong software version",
      ["n1", { attributes: { ...attributes, version: "v".repeat(256) } }],
      "version",
    ],
    [
      "too many node labels (65)",
      ["n1", { attributes: { ...attributes, labels: keys(65) } }],
      "labels",
    ],
    [
      "an overlong label value",
      ["n1", { attributes: { ...attributes, labels: { a: "x".repeat(1_025) } } }],
      "labels",
    ],
  ];
  it.each(bad)("rejects a registration with %s", (_, [id, overrides], text) => {
    expect(problem(nodeRegister(id, overrides))).toContain(text);
  });

  it("rejects a fractional leader term, a negative registration count and an empty node ID", () => {
    expect(problem(nodeOffline("n1"))).toBeUndefined();
    expect(problem(nodeOffline("n1", { epoch: 0.5 }))).toContain("epoch");
    expect(problem(nodeOffline("n1", { incarnation: -1 }))).toContain("incarnation");
    expect(problem({ kind: "node.unregister", nodeId: "" })).toContain("node id");
  });

  it("accepts any index name of up to 1024 characters in a report of dangling shards", () => {
    const command = { kind: "node.dangling", epoch: 1, nodeId: "n1" } as const;
    const dangling = { indexName: "../X", indexUuid: "", shard: 3 };
    expect(problem({ ...command, dangling: [dangling] })).toBeUndefined();
    const long = { ...dangling, indexName: "x".repeat(1_025) };
    expect(problem({ ...command, dangling: [long] })).toContain("1024");
    expect(problem({ ...command, dangling: [{ ...dangling, shard: -1 }] })).toContain("shard");
  });
});

describe("validation of cluster commands", () => {
  it("rejects an empty cluster UUID, and a control character in the cluster name", () => {
    const init = { kind: "cluster.init", clusterUuid: "u", clusterName: "c" } as const;
    expect(problem(init)).toBeUndefined();
    expect(problem({ ...init, clusterUuid: "" })).toContain("cluster uuid");
    expect(problem({ ...init, clusterName: "\u0000" })).toContain("cluster name");
  });

  it("rejects a setting value that is too long", () => {
    const changes = { "cluster.routing.allocation.enable": "all", other: null };
    expect(problem({ kind: "cluster.settings", changes })).toBeUndefined();
    const long = { a: "x".repeat(524_289) };
    expect(problem({ kind: "cluster.settings", changes: long })).toContain("cluster settings");
  });
});

describe("validation of a command that closes an index", () => {
  it("rejects an empty index name and a negative expected index version", () => {
    const close = { kind: "index.state", name: "logs", state: "closed" } as const;
    expect(problem(close)).toBeUndefined();
    expect(problem({ ...close, name: "" })).toContain("index name");
    expect(problem({ ...close, expectedVersion: -1 })).toContain("expected version");
  });
});

describe("validation of shard commands", () => {
  const assign = {
    ...ref,
    action: "assign",
    expectedShardVersion: 1,
    slot: 0,
    nodeId: "n1",
    allocationId: "Ab_-9",
    source: "empty",
  } as const;
  const command = (overrides: object): Command => ({
    kind: "shard.assign",
    epoch: 1,
    reason: "",
    plan: "",
    origin: "operator",
    assignments: [{ ...assign, ...overrides }],
  });

  it("rejects invalid fields in commands that assign a shard or retry its allocation", () => {
    expect(problem(command({}))).toBeUndefined();
    const bad: readonly (readonly [object, string])[] = [
      [{ indexName: "" }, "index name"],
      [{ indexUuid: "" }, "index uuid"],
      [{ shard: -1 }, "shard"],
      [{ slot: 1.5 }, "slot"],
      [{ expectedShardVersion: -1 }, "expected shard version"],
      [{ nodeId: "a/b" }, "node id"],
      [{ allocationId: "" }, "allocation id"],
      [{ allocationId: "a b" }, "allocation id"],
      [{ allocationId: "a".repeat(65) }, "allocation id"],
    ];
    for (const [overrides, text] of bad) expect(problem(command(overrides))).toContain(text);
    expect(problem({ ...command({}), epoch: -1 } as Command)).toContain("epoch");
    expect(problem({ ...command({}), plan: "p".repeat(65) } as Command)).toContain("plan");
    expect(problem({ ...command({}), origin: "o".repeat(129) } as Command)).toContain("origin");
    expect(problem({ ...command({}), origin: "\u0000" } as Command)).toContain("origin");
    expect(problem({ kind: "shard.retry", shards: [ref] })).toBeUndefined();
    const badShard = { ...ref, shard: -1 };
    expect(problem({ kind: "shard.retry", shards: [badShard] })).toContain("shard");
  });

  it("rejects an invalid primary term, leader term or index UUID in a node's shard report", () => {
    const startedItem = { ...ref, allocationId: "a", primaryTerm: 0 };
    expect(problem({ kind: "shard.started", items: [startedItem] })).toBeUndefined();
    const badTerm = { ...startedItem, primaryTerm: -1 };
    expect(problem({ kind: "shard.started", items: [badTerm] })).toContain("primary term");
    const byPrimary = { allocationId: "p", primaryTerm: 0.5 };
    const item = failedItem(ref, "a", { reason: "primary_failed", byPrimary });
    expect(problem({ kind: "shard.failed", epoch: 0, items: [item] })).toContain("primary term");
    const failed = { kind: "shard.failed", epoch: -1, items: [] } as const;
    expect(problem(failed)).toContain("epoch");
    const cleaned = { kind: "shard.cleaned", epoch: 1, nodeId: "n1", superseded: [] } as const;
    expect(problem({ ...cleaned, tombstones: ["u"] })).toBeUndefined();
    expect(problem({ ...cleaned, tombstones: [""] })).toContain("index uuid");
  });

  it("rejects a batch with too many shard-started reports", () => {
    const item = { ...ref, allocationId: "a", primaryTerm: 0 };
    const batch = (count: number): Command => ({
      kind: "shard.started",
      items: new Array<typeof item>(count).fill(item),
    });
    expect(problem(batch(limits.batchItemsCountMax))).toBeUndefined();
    const over = validateCommand(batch(limits.batchItemsCountMax + 1));
    expect(over?.code).toBe("limit_exceeded");
  });
});

describe("the size limits of the cluster state", () => {
  it("leave room for an index with the maximum number of shards and replicas", () => {
    const copiesPerIndex = limits.shardsPerIndexCountMax * (1 + limits.replicasPerShardCountMax);
    expect(copiesPerIndex).toBeLessThanOrEqual(limits.shardCopiesCountMax);
    expect(limits.shardsPerIndexCountMax).toBeLessThanOrEqual(limits.batchItemsCountMax);
    expect(Math.min(...Object.values(limits))).toBeGreaterThan(0);
  });
});

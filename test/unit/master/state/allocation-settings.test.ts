/** The settings that govern allocation: every key with its default, what it takes and refuses. */
import { describe, expect, it } from "vitest";
import {
  allocationSettings,
  clusterSettingProblem,
  indexAllocationSettings,
  indexSettingProblem,
} from "../../../../src/master/state/settings/allocation-settings.js";
import { type Command, validateCommand } from "../../../../src/master/state/commands.js";
import { indexCreate, indexSettings } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const a = "cluster.routing.allocation";
const i = "index.routing.allocation";

type ClusterField = keyof ReturnType<typeof allocationSettings>;
type IndexField = keyof ReturnType<typeof indexAllocationSettings>;

interface Row<F> {
  readonly key: string;
  readonly field: F;
  readonly byDefault: unknown;
  /** Texts with their parsed values. */
  readonly good: readonly (readonly [string, unknown])[];
  readonly bad: readonly string[];
  readonly allowed: string;
}

const enables = ["all", "primaries", "new_primaries", "none"] as const;
const sides = ["all", "primaries", "replicas", "none"] as const;
const asIs = (words: readonly string[]): readonly (readonly [string, string])[] =>
  words.map((word) => [word, word]);
const used = (text: string, ratio: number): object => ({ kind: "used_ratio", ratio, text });
const free = (text: string, freeBytes: number): object => ({ kind: "free_bytes", freeBytes, text });
const count = (
  key: string,
  field: ClusterField,
  byDefault: number,
  min: number,
): Row<ClusterField> => ({
  key,
  field,
  byDefault,
  good: [
    [String(min), min],
    ["17", 17],
  ],
  bad: [String(min - 1), "", "x", "1.5", "1e3", " 1", "99999999999"],
  allowed: `an integer of at least ${String(min)}`,
});
const mark = (name: string, field: ClusterField, byDefault: object): Row<ClusterField> => ({
  key: `${a}.disk.watermark.${name}`,
  field,
  byDefault,
  good: [
    ["80%", used("80%", 0.8)],
    ["99.5%", used("99.5%", 0.995)],
    ["0.5", used("0.5", 0.5)],
    ["1", used("1", 1)],
    ["0%", used("0%", 0)],
    ["10gb", free("10gb", 10 * 2 ** 30)],
    ["1.5KB", free("1.5KB", 1_536)],
    ["7b", free("7b", 7)],
    ["2t", free("2t", 2 * 2 ** 40)],
    ["3m", free("3m", 3 * 2 ** 20)],
    ["1pb", free("1pb", 2 ** 50)],
  ],
  bad: ["", "101%", "1.1", "-1%", "10", "10 gb", "gb", "10zb", "%", "9999999999pb", "NaN"],
  allowed: "used space as [85%] or [0.85], or free space as [10gb]",
});
const flag = <F>(key: string, field: F, byDefault: boolean): Row<F> => ({
  key,
  field,
  byDefault,
  good: [
    ["true", true],
    ["false", false],
  ],
  bad: ["", "yes", "TRUE", "1"],
  allowed: "[true] or [false]",
});

const clusterRows: readonly Row<ClusterField>[] = [
  {
    key: `${a}.enable`,
    field: "allocationEnable",
    byDefault: "all",
    good: [...asIs(enables), ["NONE", "none"]],
    bad: ["", "replicas", "any"],
    allowed: "one of [all, primaries, new_primaries, none]",
  },
  {
    key: "cluster.routing.rebalance.enable",
    field: "rebalanceEnable",
    byDefault: "all",
    good: asIs(sides),
    bad: ["", "new_primaries"],
    allowed: "one of [all, primaries, replicas, none]",
  },
  {
    key: `${a}.allow_rebalance`,
    field: "allowRebalance",
    byDefault: "always",
    good: asIs(["always", "indices_primaries_active", "indices_all_active"]),
    bad: ["", "never"],
    allowed: "one of [always, indices_primaries_active, indices_all_active]",
  },
  count(`${a}.cluster_concurrent_rebalance`, "clusterConcurrentRebalance", 2, -1),
  count(`${a}.cluster_concurrent_recoveries`, "clusterConcurrentRecoveries", -1, -1),
  count(`${a}.node_concurrent_incoming_recoveries`, "nodeIncomingRecoveries", 2, 0),
  count(`${a}.node_concurrent_outgoing_recoveries`, "nodeOutgoingRecoveries", 2, 0),
  count(`${a}.node_concurrent_recoveries`, "nodeIncomingRecoveries", 2, 0),
  count(`${a}.node_concurrent_recoveries`, "nodeOutgoingRecoveries", 2, 0),
  count(`${a}.node_initial_primaries_recoveries`, "nodeInitialPrimaries", 256, 1),
  count(`${a}.total_shards_per_node`, "totalShardsPerNode", -1, -1),
  flag(`${a}.same_shard.host`, "sameShardHost", false),
  {
    key: `${a}.awareness.attributes`,
    field: "awarenessAttributes",
    byDefault: [],
    good: [
      ["zone", ["zone"]],
      [" zone , rack,,", ["zone", "rack"]],
      ["", []],
    ],
    bad: [],
    allowed: "",
  },
  flag(`${a}.disk.threshold_enabled`, "diskThresholdEnabled", true),
  mark("low", "diskLow", used("85%", 0.85)),
  mark("high", "diskHigh", used("90%", 0.9)),
  mark("flood_stage", "diskFlood", used("95%", 0.95)),
];

const indexRows: readonly Row<IndexField>[] = [
  {
    key: `${i}.enable`,
    field: "allocationEnable",
    byDefault: undefined,
    good: asIs(enables),
    bad: ["", "some"],
    allowed: "one of [all, primaries, new_primaries, none]",
  },
  {
    key: "index.routing.rebalance.enable",
    field: "rebalanceEnable",
    byDefault: undefined,
    good: asIs(sides),
    bad: ["", "some"],
    allowed: "one of [all, primaries, replicas, none]",
  },
  {
    key: `${i}.total_shards_per_node`,
    field: "totalShardsPerNode",
    byDefault: -1,
    good: [
      ["-1", -1],
      ["3", 3],
    ],
    bad: ["-2", "few"],
    allowed: "an integer of at least -1 (-1 means no limit)",
  },
  {
    key: "index.allocation.max_retries",
    field: "maxRetries",
    byDefault: 5,
    good: [
      ["0", 0],
      ["9", 9],
    ],
    bad: ["-1", "x"],
    allowed: "an integer of at least 0",
  },
  flag("index.blocks.read_only_allow_delete", "readOnlyAllowDelete", false),
  {
    key: `${i}.include._tier_preference`,
    field: "tiers",
    byDefault: ["hot"],
    good: [
      ["warm", ["warm"]],
      ["warm, cold", ["warm", "cold"]],
      ["", ["hot"]],
    ],
    bad: [],
    allowed: "",
  },
];

describe("the parser of cluster-level allocation settings", () => {
  const titled = clusterRows.map((row) => [row.key, row.field, row] as const);
  it.each(titled)("validates %s, and parses it into %s", (key, field, row) => {
    const { byDefault, good, bad, allowed } = row;
    expect(allocationSettings({})[field]).toEqual(byDefault);
    for (const [text, value] of good) {
      expect(clusterSettingProblem(key, text)).toBeUndefined();
      expect(allocationSettings({ [key]: text })[field]).toEqual(value);
    }
    for (const text of bad) {
      const problem = clusterSettingProblem(key, text);
      expect(problem).toContain(`setting [${key}] does not take [${text}]; use ${allowed}`);
      const command: Command = { kind: "cluster.settings", changes: { [key]: text } };
      expect(validateCommand(command)).toMatchObject({
        code: "invalid_argument",
        message: problem,
        details: { setting: key },
      });
      expect(allocationSettings({ [key]: text })[field]).toEqual(byDefault);
    }
  });

  it("prefers node_concurrent_outgoing_recoveries to node_concurrent_recoveries", () => {
    const settings = allocationSettings({
      [`${a}.node_concurrent_recoveries`]: "7",
      [`${a}.node_concurrent_outgoing_recoveries`]: "1",
    });
    expect(settings).toMatchObject({ nodeIncomingRecoveries: 7, nodeOutgoingRecoveries: 1 });
  });

  it("parses and validates awareness.force.<attribute>.values", () => {
    const { awarenessForced } = allocationSettings({
      [`${a}.awareness.force.zone.values`]: "a, b,c",
      [`${a}.awareness.force.data.rack.values`]: "r1",
    });
    expect([...awarenessForced]).toEqual([
      ["zone", ["a", "b", "c"]],
      ["data.rack", ["r1"]],
    ]);
    expect([...allocationSettings({}).awarenessForced]).toEqual([]);
    expect(clusterSettingProblem(`${a}.awareness.force.zone.values`, "a")).toBeUndefined();
    expect(clusterSettingProblem(`${a}.awareness.force.zone.values`, " ,")).toContain(
      "at least one",
    );
    for (const key of ["zone", "zone.value", ".values"]) {
      const problem = clusterSettingProblem(`${a}.awareness.force.${key}`, "a");
      expect(problem).toContain(`use [${a}.awareness.force.<attribute>.values]`);
    }
  });

  it("caches the parsed result for each settings object", () => {
    const settings = { [`${a}.enable`]: "none" };
    expect(allocationSettings(settings)).toBe(allocationSettings(settings));
  });

  it("ignores settings that it does not know", () => {
    for (const key of ["cluster.max_shards_per_node", "a", "__proto__x", `${a}.balance.index`]) {
      expect(clusterSettingProblem(key, "anything")).toBeUndefined();
    }
  });

  it("accepts null to remove a setting, even if the setting's name is invalid", () => {
    const changes = { [`${a}.enable`]: null, [`${a}.include._x`]: null };
    expect(validateCommand({ kind: "cluster.settings", changes })).toBeUndefined();
  });
});

describe("disk watermarks", () => {
  const set = (marks: Readonly<Record<string, string | null>>): Command => {
    const entries = Object.entries(marks).map(
      ([name, value]) => [`${a}.disk.watermark.${name}`, value] as const,
    );
    return { kind: "cluster.settings", changes: Object.fromEntries(entries) };
  };

  it("must satisfy low <= high <= flood stage, including default values", () => {
    const cluster = StateFixture.withNodes(1);
    for (const marks of [{ low: "91%" }, { high: "84%" }, { flood_stage: "0.89" }]) {
      const { message } = cluster.rejects(set(marks), "invalid_argument");
      expect(message).toContain("are out of order; use low <= high <= flood stage");
    }
    cluster.ok(set({ low: "50%", high: "50%", flood_stage: "50%" }));
    const { message } = cluster.rejects(set({ low: "60%" }), "invalid_argument");
    expect(message).toContain(`[${a}.disk.watermark.low=60%], [${a}.disk.watermark.high=50%]`);
    cluster.rejects(set({ high: null, flood_stage: "40%" }), "invalid_argument");
    cluster.ok(set({ low: null, high: null, flood_stage: null }));
  });

  it("must be all percentages or all byte sizes, and byte sizes must satisfy low >= high >= flood stage", () => {
    const cluster = StateFixture.withNodes(1);
    const { message } = cluster.rejects(set({ low: "10gb" }), "invalid_argument");
    expect(message).toContain("mix used and free space; use the same kind for all three");
    cluster.ok(set({ low: "30gb", high: "20gb", flood_stage: "10gb" }));
    cluster.rejects(set({ low: "15gb" }), "invalid_argument");
    cluster.ok(set({ low: "20gb", flood_stage: "20gb" }));
  });
});

describe("allocation filters", () => {
  it.each([
    [a, (settings: Record<string, string>) => allocationSettings(settings).filters],
    [
      i,
      (settings: Record<string, string>) =>
        indexAllocationSettings(indexSettings({ custom: settings })).filters,
    ],
  ])("are parsed from %s.{include,require,exclude}.*", (prefix, read) => {
    const filters = read({
      [`${prefix}.include._name`]: "n1, n2*",
      [`${prefix}.require.zone`]: "a",
      [`${prefix}.require.data.rack`]: "r1",
      [`${prefix}.exclude._ip`]: "10.0.*",
      [`${prefix}.exclude._host`]: "",
      [`${prefix}.include._tier`]: "hot",
    });
    const filter = (action: string, attribute: string, ...values: readonly string[]): object => ({
      attribute,
      values,
      key: `${prefix}.${action}.${attribute}`,
    });
    expect(filters).toEqual({
      include: [filter("include", "_name", "n1", "n2*"), filter("include", "_tier", "hot")],
      require: [filter("require", "zone", "a"), filter("require", "data.rack", "r1")],
      exclude: [filter("exclude", "_ip", "10.0.*")],
    });
    expect(read({})).toEqual({ include: [], require: [], exclude: [] });
  });

  it("accept node labels and built-in attributes", () => {
    for (const attribute of ["_name", "_id", "_ip", "_host", "_tier", "zone", "a.b"]) {
      for (const action of ["include", "require", "exclude"]) {
        expect(clusterSettingProblem(`${a}.${action}.${attribute}`, "x")).toBeUndefined();
        expect(indexSettingProblem(`${i}.${action}.${attribute}`, "x")).toBeUndefined();
      }
    }
  });

  it("reject an unknown node attribute that starts with an underscore, such as _zone", () => {
    const text =
      "names an unknown node attribute; use one of [_name, _id, _ip, _host, _tier, _host_ip, _publish_ip]";
    expect(clusterSettingProblem(`${a}.include._zone`, "x")).toContain(text);
    expect(clusterSettingProblem(`${a}.include.`, "x")).toContain(text);
    expect(clusterSettingProblem(`${a}.include._tier_preference`, "x")).toContain(text);
    expect(indexSettingProblem(`${i}.exclude._tier_preference`, "x")).toContain(text);
  });

  it("do not treat include._tier_preference as a filter", () => {
    const custom = { [`${i}.include._tier_preference`]: "warm" };
    const { filters } = indexAllocationSettings(indexSettings({ custom }));
    expect(filters.include).toEqual([]);
  });
});

describe("the parser of index-level allocation settings", () => {
  const read = (custom: Record<string, string>): ReturnType<typeof indexAllocationSettings> =>
    indexAllocationSettings(indexSettings({ custom }));

  const titled = indexRows.map((row) => [row.key, row.field, row] as const);
  it.each(titled)("validates %s, and parses it into %s", (key, field, row) => {
    const { byDefault, good, bad, allowed } = row;
    expect(read({})[field]).toEqual(byDefault);
    for (const [text, value] of good) {
      expect(indexSettingProblem(key, text)).toBeUndefined();
      expect(read({ [key]: text })[field]).toEqual(value);
    }
    for (const text of bad) {
      const problem = indexSettingProblem(key, text);
      expect(problem).toContain(`setting [${key}] does not take [${text}]; use ${allowed}`);
      const custom = { [key]: text };
      const refused = { code: "invalid_argument", message: problem, details: { setting: key } };
      expect(validateCommand(indexCreate("logs", { custom }))).toMatchObject(refused);
      const patch: Command = { kind: "index.settings", name: "logs", patch: { custom } };
      expect(validateCommand(patch)).toMatchObject(refused);
      expect(read(custom)[field]).toEqual(byDefault);
    }
  });

  it("takes the storage tiers from _tier_preference if set, else from tiering.default_tier", () => {
    expect(read({}).tiersSetting).toBe("tiering.default_tier");
    const key = `${i}.include._tier_preference`;
    expect(read({ [key]: "warm" }).tiersSetting).toBe(key);
    const tiering = { defaultTier: "warm,hot", tierRules: {} };
    expect(indexAllocationSettings(indexSettings({ tiering })).tiers).toEqual(["warm", "hot"]);
    const none = { defaultTier: "", tierRules: {} };
    expect(indexAllocationSettings(indexSettings({ tiering: none })).tiers).toEqual([]);
  });

  it("caches the parsed result for each settings object", () => {
    const settings = indexSettings();
    expect(indexAllocationSettings(settings)).toBe(indexAllocationSettings(settings));
  });

  it("ignores settings that it does not know", () => {
    for (const key of ["index.codec", "index.routing_path", "constructor", "toString"]) {
      expect(indexSettingProblem(key, "anything")).toBeUndefined();
    }
  });
});

describe("index.unassigned.node_left.delayed_timeout", () => {
  const key = "index.unassigned.node_left.delayed_timeout";

  it.each([
    ["0", 0],
    ["500ms", 500],
    ["90s", 90_000],
    ["5m", 300_000],
    ["2H", 7_200_000],
    ["30d", 2_592_000_000],
  ])("converts the string %j to %i milliseconds", (text, delayedTimeoutMs) => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(indexCreate("logs", { custom: { [key]: text, other: "x" } }));
    const kept = { delayedTimeoutMs, custom: { other: "x" } };
    expect(cluster.index("logs").settings).toMatchObject(kept);
    expect(Object.keys(cluster.index("logs").settings.custom)).toEqual(["other"]);
  });

  it("can be changed on an existing index, and reset to its default with null", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(indexCreate("logs"));
    const patch = (value: string | null): Command => ({
      kind: "index.settings",
      name: "logs",
      patch: { custom: { [key]: value } },
    });
    cluster.ok(patch("7s"));
    expect(cluster.index("logs").settings).toMatchObject({ delayedTimeoutMs: 7_000 });
    cluster.unchanged(patch("7000ms"));
    cluster.ok({ kind: "index.settings", name: "logs", patch: { custom: { x: "y" } } });
    expect(cluster.index("logs").settings).toMatchObject({ delayedTimeoutMs: 7_000 });
    cluster.ok(patch(null));
    expect(cluster.index("logs").settings).toMatchObject({
      delayedTimeoutMs: 60_000,
      custom: { x: "y" },
    });
  });

  it.each(["", "-1", "-1s", "60", "1.5s", "1w", "31d", "s", "999999999999d"])(
    "rejects the value %j",
    (text) => {
      const problem = indexSettingProblem(key, text);
      expect(problem).toContain(`does not take [${text}]; use a time as [500ms]`);
      expect(problem).toContain("up to 30d");
    },
  );
});

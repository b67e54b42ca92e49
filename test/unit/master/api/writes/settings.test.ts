/** Settings in bodies: how they are written, and which names are taken. */
import { describe, expect, it } from "vitest";

import { flatSettings, indexSettingsOf } from "../../../../../src/common/model/setting-values.js";
import {
  changeableSettings,
  newSettings,
} from "../../../../../src/master/api/opensearch/requests/setting-checks.js";
import { nestedSettings } from "../../../../../src/master/api/opensearch/responses/settings.js";

describe("parsing of index settings", () => {
  const same = { "index.number_of_shards": "2", "index.blocks.write": "true" };

  it.each([
    ["nested objects", { index: { number_of_shards: 2, blocks: { write: true } } }],
    ["dotted keys inside `index`", { index: { number_of_shards: "2", "blocks.write": "true" } }],
    ["dotted keys without the index prefix", { number_of_shards: 2, "blocks.write": true }],
    ["nested objects without the index prefix", { number_of_shards: 2, blocks: { write: true } }],
    [
      "a mix of dotted and nested keys",
      { "index.number_of_shards": "2", index: { "blocks.write": true } },
    ],
  ])("converts %s to flat index.* keys", (_case, given) => {
    expect(Object.fromEntries(indexSettingsOf(given, "settings"))).toEqual(same);
  });

  it("requires number_of_routing_shards to be null or a multiple of number_of_shards", () => {
    const check = (routing: number | null) => (): unknown =>
      newSettings(indexSettingsOf({ number_of_shards: 2, number_of_routing_shards: routing }, ""));
    expect(check(null)).not.toThrow();
    expect(check(4)).not.toThrow();
    expect(check(3)).toThrow("must be a factor of [3]");
  });

  it("accepts lists and null as values", () => {
    const given = {
      "routing.allocation.include._tier_preference": ["hot", "warm"],
      analysis: { char_filter: { comma: { mappings: ["a,b => c", "d => e"] } } },
      refresh_interval: null,
      max_result_window: 1e4,
    };
    expect([...indexSettingsOf(given, "settings")]).toEqual([
      ["index.routing.allocation.include._tier_preference", "hot,warm,"],
      ["index.analysis.char_filter.comma.mappings", '["a,b => c","d => e"]'],
      ["index.refresh_interval", null],
      ["index.max_result_window", "10000"],
    ]);
  });

  it.each([
    [
      "a setting that appears with and without the index prefix",
      { number_of_shards: 1, index: { number_of_shards: 2 } },
      "[index.number_of_shards] is given twice",
    ],
    [
      "a setting that appears in both dotted and nested form",
      { "a.b": 1, a: { b: 2 } },
      "[a.b] is given twice",
    ],
    [
      "a list of objects as a value",
      { sort: [{ field: 1 }] },
      'setting [sort] does not take [{"field":1}]',
    ],
    ["a list in place of the settings object", [], "[settings] must be an object, not [[]]"],
    ["a string in place of the settings object", "x", '[settings] must be an object, not ["x"]'],
  ])("rejects %s", (_case, given, text) => {
    expect(() => indexSettingsOf(given, "settings")).toThrow(text);
  });
});

describe("setting names", () => {
  const stored = ["cluster.routing.allocation.enable", "search.max_buckets", "made.up"];
  const cluster = { scope: "cluster", kind: "transient", stored } as const;
  const known = (given: unknown): unknown =>
    Object.fromEntries(changeableSettings(flatSettings(given, "transient"), cluster));

  it("setting a wildcard name such as search.* to null resets all matching settings", () => {
    expect(known({ "cluster.routing.*": null, "search.*": null, "x.*": null })).toEqual({
      "cluster.routing.allocation.enable": null,
      "search.max_buckets": null,
    });
  });

  it("the names of OpenSearch settings, plugin settings and already stored settings are accepted", () => {
    const given = { search: { max_keep_alive: "24h" }, plugins: { index_state_management: "x" } };
    expect(known({ ...given, "made.up": null })).toEqual({
      "search.max_keep_alive": "24h",
      "plugins.index_state_management": "x",
      "made.up": null,
    });
    const ofIndex = { "index.analysis.analyzer.a.type": "custom", "index.codec": "zstd" };
    expect(Object.fromEntries(newSettings(flatSettings(ofIndex, "")))).toEqual(ofIndex);
  });

  it("unknown names are rejected with OpenSearch's messages", () => {
    expect(() => known({ foo: { bar: 1 } })).toThrow("transient setting [foo.bar], not recognized");
    const given = flatSettings({ "index.lifecycle.name": "p" }, "settings");
    expect(() => newSettings(given)).toThrow(
      "unknown setting [index.lifecycle.name] please check that any required plugins are installed",
    );
  });
});

describe("settings in responses", () => {
  it("are nested objects, but 'a.b.c' keeps its last dot if 'a.b' is also set", () => {
    const flat = { "a.b": "1", "a.b.c": "2", "a.d.e": "3", f: "4" };
    expect(nestedSettings(flat)).toEqual({ a: { b: "1", "b.c": "2", d: { e: "3" } }, f: "4" });
  });
});

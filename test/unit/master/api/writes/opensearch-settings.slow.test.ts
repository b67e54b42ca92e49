/** Each dynamic setting of OpenSearch is accepted, and has an effect or a warning. */
import { readFileSync } from "node:fs";
import { afterEach, beforeEach, expect, it } from "vitest";

import { knownSettingsOf } from "../../../../../src/master/state/opensearch/known-settings.js";
import {
  clusterSettingProblem,
  indexSettingProblem,
} from "../../../../../src/master/state/settings/allocation-settings.js";
import { checkSetting } from "../../../../../src/master/state/settings/requested-settings.js";
import { isOfFamily } from "../../../../../src/master/state/settings/setting-names.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
  await http.sendJson("PUT /logs?wait_for_active_shards=0");
});

afterEach(() => http.stop());

const scopes = ["cluster", "index"] as const;

function change(
  scope: (typeof scopes)[number],
  settings: object,
): ReturnType<HttpHarness["sendJson"]> {
  return scope === "cluster"
    ? http.sendJson("PUT /_cluster/settings", { persistent: settings })
    : http.sendJson("PUT /logs/_settings", settings);
}

it.each(scopes)(
  "every dynamic %s setting of OpenSearch can be set and reset",
  async (scope) => {
    const problems: string[] = [];
    const all = [...knownSettingsOf(scope).byKey.values()];
    for (const { key: pattern, kind, fallback } of all.filter((one) => one.changes === "dynamic")) {
      const key = pattern.replace("force.*", "force.zone.values").replace("*", "zone");
      const value = fallback === "" || fallback === "[]" ? exampleOf(kind) : fallback;
      const set = await change(scope, { [key]: value });
      const checked = checkSetting(scope, key, value);
      const hasEffect = typeof checked !== "string" && checked.hasEffect;
      const reset = await change(scope, { [key]: null });
      if (set.status !== 200 || reset.status !== 200)
        problems.push(JSON.stringify([key, value, set.json, reset.json]));
      else if (!hasEffect && set.headers.get("warning")?.includes(key) !== true)
        problems.push(`${key} has no effect and no warning`);
    }
    expect(problems).toEqual([]);
  },
  60_000,
);

/**
 * Each line has a scope, a name and a value that a running OpenSearch 2.19 has accepted.
 * The names are those of its registry of settings, and those that it lists with `include_defaults`.
 */
it("the master accepts every setting value in a list that a real OpenSearch 2.19 accepted", async () => {
  const file = new URL(
    "../../../../compatibility/opensearch/dynamic-settings.jsonl",
    import.meta.url,
  );
  const lines = readFileSync(file, "utf8").trim().split("\n");
  const problems: string[] = [];
  for (const line of lines) {
    const [scope, key, value] = JSON.parse(line) as [(typeof scopes)[number], string, unknown];
    for (const one of [value, null]) {
      const { status, json } = await change(scope, { [key]: one });
      if (status !== 200) problems.push(JSON.stringify([key, one, json]).slice(0, 300));
    }
  }
  expect(problems).toEqual([]);
  expect(lines.length).toBeGreaterThan(350);
});

function exampleOf(kind: string): string {
  const [type = "", range = ""] = kind.split(":");
  if (["word", "exact", "list"].includes(type) && range !== "") return range.split("|")[0] ?? "";
  return { time: "1m", bool: "true", bytes: "1mb" }[type] ?? "2";
}

it.each(["balanse", "awareness.balanse", "awareness.zone", "disk.nothing", "includes"])(
  "the error for the unknown setting 'routing.allocation.%s' does not suggest an allocation filter",
  (end) => {
    for (const scope of scopes) {
      const problem = checkSetting(scope, `${scope}.routing.allocation.${end}`, "1") as string;
      const [, nearest = ""] = /nearest known name is \[(.*)\]/.exec(problem) ?? [];
      expect(problem).toContain("there is no setting");
      expect(isOfFamily(scope, nearest) && !nearest.endsWith("_tier_preference")).toBe(false);
    }
  },
);

it.each(["127.0.0.0/8", "10.0.0.1,10.1.0.0/16", "fe80::/10", "300.0.0.1"])(
  "the allocation filter exclude._ip rejects a value that contains a CIDR range or a malformed address (value '%s')",
  async (value) => {
    for (const scope of scopes) {
      const { status, json } = await change(scope, {
        [`${scope}.routing.allocation.exclude._ip`]: value,
      });
      expect(status).toBe(400);
      expect(JSON.stringify(json)).toContain("invalid IP address");
    }
  },
);

it.each(["_ip", "_host", "_host_ip", "_publish_ip"])(
  "the setting cluster.routing.allocation.require.%s rejects a CIDR range",
  (name) => {
    const key = `cluster.routing.allocation.require.${name}`;
    expect(checkSetting("cluster", key, "10.0.0.0/8")).toContain("matches no node");
  },
);

const addressFilters = scopes.flatMap((scope) =>
  ["include", "require", "exclude"].flatMap((action) =>
    ["_ip", "_host", "_host_ip", "_publish_ip"].map(
      (name) => [`${scope}.routing.allocation.${action}.${name}`, scope] as const,
    ),
  ),
);

it.each(addressFilters)("requests for %s reject an address with a port", (key, scope) => {
  const withPorts = ["10.0.0.1:9303", "10.0.0.2,10.0.0.*:9303", "10.0.0.1:*", "[::1]:9303", "a:1"];
  const applyProblem = scope === "cluster" ? clusterSettingProblem : indexSettingProblem;
  for (const value of withPorts) {
    expect(checkSetting(scope, key, value)).toContain("omit the port");
    // The log can have such a value from a master of an earlier release.
    expect(applyProblem(key, value)).toBeUndefined();
  }
  for (const value of ["10.0.0.1", "::1", "fe80:*", "2001:db8::9303", "::ffff:10.0.0.1", null]) {
    expect(checkSetting(scope, key, value)).toMatchObject({ key, value });
  }
});

it.each(scopes)(
  "a request with too many or overlong %s setting names is rejected before the names are looked up",
  async (scope) => {
    const many = Array.from({ length: 5000 }, (_, at) => [`${scope}.routing.x${String(at)}`, "1"]);
    const tooMany = await change(scope, Object.fromEntries(many) as object);
    expect(JSON.stringify(tooMany.json)).toContain("has 5000 settings; use at most 1000");
    const tooLong = await change(scope, { [`${scope}.routing.${"x".repeat(9000)}`]: "1" });
    expect(JSON.stringify(tooLong.json)).toContain("characters; use at most 255");
  },
);

it.each([
  ["cluster", "action.auto_create_index", "false"],
  ["index", "index.max_result_window", "500"],
  ["index", "index.blocks.read", "true"],
  ["index", "index.default_pipeline", "p"],
] as const)(
  "a request that sets $1 gets a warning about the setting's limited support",
  async (scope, key, value) => {
    const { headers } = await change(scope, { [key]: value });
    expect(headers.get("warning")).toContain("quidditch-node");
  },
);

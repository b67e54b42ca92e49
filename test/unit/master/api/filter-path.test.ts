/** `filter_path` includes and excludes the same fields as in OpenSearch. */
import { describe, expect, it, vi } from "vitest";

import { filtered } from "../../../../src/common/rest/filter-path.js";
import { jsonPieces, LazyJson, type Member } from "../../../../src/common/rest/lazy-json.js";

const answer = {
  status: "green",
  number_of_nodes: 2,
  persistent: {},
  tasks: [],
  logs: {
    settings: { index: { uuid: "u", version: { created: "1" }, number_of_replicas: "1" } },
    aliases: { all: {} },
  },
  nodes: [{ name: "a", roles: ["data", "master"] }, { name: "b" }],
  "index.uuid": "flat",
};
const { status, number_of_nodes, persistent, tasks, logs, nodes } = answer;
const { index } = logs.settings;

/** The same value as a long answer, of which every object and list is written in pieces. */
function unfolding(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  const members: readonly Member[] = Object.entries(value).map(([name, member]) => {
    return [name, unfolding(member)];
  });
  return new LazyJson(Array.isArray(value) ? "[]" : "{}", members);
}

const cases: readonly (readonly [path: string, wanted: object])[] = [
  ["status", { status }],
  ["status,number_of_nodes", { status, number_of_nodes }],
  [" status , ", { status }],
  ["*s", { status, number_of_nodes, tasks, logs, nodes }],
  ["nothing", {}],
  ["status.nothing", {}],
  ["persistent", { persistent }],
  ["logs.settings", { logs: { settings: logs.settings } }],
  ["logs.settings,logs.settings.index.uuid", { logs: { settings: logs.settings } }],
  ["**.uuid", { logs: { settings: { index: { uuid: "u" } } } }],
  ["**.status", {}],
  ["logs.**.created", { logs: { settings: { index: { version: index.version } } } }],
  ["**.settings.**.created", { logs: { settings: { index: { version: index.version } } } }],
  ["logs.*.*.uuid", { logs: { settings: { index: { uuid: "u" } } } }],
  ["**", answer],
  ["logs.**", { logs }],
  ["nodes.name", { nodes: [{ name: "a" }, { name: "b" }] }],
  ["nodes.roles", { nodes: [{ roles: ["data", "master"] }] }],
  [String.raw`index\.uuid`, { "index.uuid": "flat" }],
  ["*,-logs,-nodes,-index*", { status, number_of_nodes, persistent, tasks }],
  ["-logs,-nodes,-index*", { status, number_of_nodes, persistent, tasks }],
  ["status,-status", {}],
  ["-**", {}],
  [
    "**.index,-**.version",
    { logs: { settings: { index: { uuid: "u", number_of_replicas: "1" } } } },
  ],
  ["logs,-logs.settings.index", { logs: { aliases: logs.aliases } }],
  ["logs,-**.uuid.nothing", { logs: { settings: logs.settings } }],
  ["logs,-nothing", { logs }],
  ["nodes,-nodes.roles", { nodes: [{ name: "a" }, { name: "b" }] }],
];

describe("the query parameter filter_path", () => {
  it.each(cases)(
    "selects the same response fields as in OpenSearch when set to the string %j",
    (path, wanted) => {
      const query = { filter_path: path };
      expect(filtered(answer, query)).toEqual(wanted);
      const text = [...jsonPieces(filtered(unfolding(answer), query), false)].join("");
      expect(JSON.parse(text)).toEqual(wanted);
    },
  );

  it.each([
    ["absent", undefined],
    ["empty", ""],
    ["only a comma", ","],
  ])("has no effect if it is %s", (_case, path) => {
    expect(filtered(answer, path === undefined ? {} : { filter_path: path })).toBe(answer);
  });

  it.each([
    ["a minus sign without a path", "-"],
    ["a value of 1025 characters", "x".repeat(1_025)],
  ])("rejects %s", (_what, path) => {
    expect(() => filtered(answer, { filter_path: path })).toThrow("[filter_path] can have at most");
  });

  it("matches 190 wildcards against deeply nested JSON without exponential backtracking", () => {
    let deep: unknown = "end";
    for (let level = 0; level < 200; level += 1) deep = { a: deep };
    // A wildcard compares a name with `startsWith`.
    const comparisons = vi.spyOn(String.prototype, "startsWith");
    const results = ["**.", "**.*."].map((part) =>
      filtered(deep, { filter_path: `${part.repeat(190)}b` }),
    );
    const comparisonsCount = comparisons.mock.calls.length;
    comparisons.mockRestore();
    expect(results).toEqual([{}, {}]);
    expect(comparisonsCount).toBeGreaterThan(200);
    expect(comparisonsCount).toBeLessThanOrEqual(200 * 190);
  });
});

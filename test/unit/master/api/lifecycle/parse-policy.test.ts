/** Parses and prints policies in the format of OpenSearch. */
import { expect, it } from "vitest";

import { parsePolicy } from "../../../../../src/master/api/operations/lifecycle/parse-policy.js";
import { policyDocument } from "../../../../../src/master/api/operations/lifecycle/print-policy.js";
import { MasterError } from "../../../../../src/common/base/errors.js";
import type { LifecyclePolicySpec } from "../../../../../src/common/model/lifecycle-policy.js";
import { ismPolicy, ismState, ismTransition } from "../../../../support/api/ism-policies.js";

const rollover = {
  min_index_age: "1 day",
  min_doc_count: "5000000000",
  min_size: "1.5 GiB",
  min_primary_shard_size: "1gb",
  copy_alias: true,
  prevent_empty_rollover: false,
};
const actions = [
  { rollover, timeout: "1h", retry: { count: 2, backoff: "LINEAR", delay: "5m" } },
  { replica_count: { number_of_replicas: 0 } },
  { allocation: { require: { rack: "r1" }, exclude: { zone: null }, wait_for: true } },
  { force_merge: { max_num_segments: 1 } },
  { index_priority: { priority: 3 } },
  { snapshot: { repository: "vault", snapshot: "old-{{ ctx.index }}" } },
  ...["read_only", "read_write", "close", "open", "delete"].map((kind) => ({ [kind]: {} })),
];
const complete = ismPolicy(
  [
    ismState("a", [], ismTransition("b", { min_rollover_age: "2h" }), ismTransition("b")),
    ismState("b", actions),
  ],
  { description: "All fields", ism_template: [{ index_patterns: ["a*"], priority: 2 }] },
);

function parsed(body: unknown): LifecyclePolicySpec {
  return parsePolicy("p", JSON.stringify(body));
}

function exported(spec: LifecyclePolicySpec): object {
  const states = spec.states.map((state) => ({ ...state, revision: 1 }));
  return {
    _id: "p",
    _seq_no: 1,
    ...policyDocument({ ...spec, states, version: 1, updatedAtMs: 2 }),
  };
}

it("converts units, and parses an exported policy to the same record", () => {
  const spec = parsed(complete);
  expect(spec.states[1]?.actions[0]).toMatchObject({
    conditions: [86_400_000, 5e9, 1.5 * 2 ** 30, 2 ** 30].map((value) => ({ value })),
    copiesAliases: true,
    preventsEmpty: false,
  });
  expect(spec.states[1]?.actions[5]).toMatchObject({ namePattern: "old-{{ctx.index}}" });
  expect(parsed(exported(spec))).toEqual(spec);
  expect(parsePolicy("p", `\uFEFF${JSON.stringify(complete)}\r\n`)).toEqual(spec);
});

/** Replaces each value in turn. */
function* mutations(value: unknown, other: unknown, path = ""): Generator<[string, unknown]> {
  if (path !== "") yield [path.slice(1), other];
  if (typeof value !== "object" || value === null) return;
  for (const [key, member] of Object.entries(value)) {
    const inner = Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`;
    for (const [where, changed] of mutations(member, other, inner)) {
      yield [where, Object.assign(structuredClone(value), { [key]: changed })];
    }
  }
}

it.each([[-1.5], [[[]]], [{ constructor: [] }]])(
  "names each field that has the value %j",
  (bad) => {
    const all = [...mutations(complete, bad)];
    expect(all.length).toBeGreaterThan(60);
    for (const [path, body] of all) {
      expect(() => parsed(body), path).toThrow(MasterError);
      expect(() => parsed(body)).toThrow(`[${path.replace("patterns[0]", "patterns")}`);
    }
  },
);

it.each([
  ...`shrink rollup transform alias notification convert_index_to_remote search_only
    stop_replication custom`
    .split(/\s+/)
    .map((kind) => [[{ [kind]: {} }], `actions[0].${kind}] is not supported: `] as const),
  [[{ rollover: { max_age: "1d" } }], "rollover.max_age] is unknown; use [min_index_age"],
  [[{ delete: { min_index_age: "9d" } }], "delete.min_index_age] is unknown"],
  [[{ delete: {} }, { read_only: {} }], "has an action after [delete]"],
  [[{ close: {}, delete: {} }], "has both [close] and [delete]"],
  [[{ timeout: "1h" }], "has no action"],
  [[{ replica_count: {} }], "number_of_replicas] is missing"],
  [[{ allocation: { require: {} } }], "has no filter"],
  [[{ snapshot: { repository: "r", snapshot: "{{ctx.date}}" } }], "only the variables"],
  [[{ snapshot: { repository: "r", snapshot: "a b" } }], "whitespace"],
] as const)("rejects the actions %j", (given, text) => {
  expect(() => parsed(ismPolicy([ismState("a", [...given])]))).toThrow(text);
});

it.each([
  [{ min_index_age: "6M" }, "ambiguous unit"],
  [{ min_index_age: 30 }, "min_index_age] must be a time"],
  [{ min_index_age: "30" }, "min_index_age] must be a time"],
  [{ min_index_age: "" }, "min_index_age] must be a time"],
  [{ min_index_age: null }, "only null values"],
  [{ min_age: "30d" }, "min_age] is unknown"],
  [{ min_size: "0gb" }, "positive size"],
  [{ min_doc_count: 0 }, "at least 1"],
  [{ min_index_age: "9d", min_size: "1gb" }, "more than one condition"],
])("rejects the conditions %j, which could delete too early", (when, text) => {
  expect(() => parsed(ismPolicy([ismState("a", [], ismTransition("b", when))]))).toThrow(text);
});

it.each([
  ["line 1, column", '{"policy": {"states": [], "states": []}}'],
  ["[policy] is missing", '{"states": []}'],
  ["[policy.states] is missing", '{"policy": {}}'],
  ["Elasticsearch's ILM", '{"policy": {"phases": {}}}'],
  ["[policy.error_notification]", '{"policy": {"error_notification": {"channel": {}}}}'],
  ["more than 65536 bytes", " ".repeat(70_000)],
])("rejects a document with the text %j", (text, json) => {
  expect(() => parsePolicy("p", json)).toThrow(text);
});

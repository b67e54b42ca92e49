/** Requests that succeed in format 1 have the same results during and after the conversion. */
import { it } from "vitest";
import { declaring, withValues } from "./opened-shard.js";
import { expectSame, shardsOf, switchFormat } from "./compatibility.suite.js";

it.each([
  [{ type: "long" }, [5.5, "5", 7]],
  [{ type: "keyword", split_queries_on_whitespace: true }, ["a b", "a"]],
  [{ type: "text", index_options: "docs" }, ["a b a", "b a"]],
  [{ type: "text", position_increment_gap: 0 }, ["a b", ["a", "b"]]],
  [{ type: "text", analyzer: "standard" }, ["a.b", "a", ["a", "b"]]],
])("options that format 1 ignored do not change the hits of %j", (a, values) => {
  const { old, converted } = shardsOf(declaring(a));
  for (const shard of [old, converted])
    withValues(shard, values).change({ settings: { "index.mapping.coerce": "false" } });
  switchFormat(converted);
  for (const value of values) {
    for (const type of ["match", "match_phrase"])
      expectSame(old, converted, { query: { [type]: { a: value } }, sort: "_id" });
  }
});

it.each([[[true, 7, 5]], [[0.5, null, 7]], [["a", 7, true, 5]]])(
  "the guess for %j does not change the sort values",
  (values) => {
    const { old, converted } = shardsOf({});
    switchFormat(withValues(converted, values));
    expectSame(withValues(old, values), converted, { sort: ["a", "_id"] });
  },
);

/** A string that fits a guessed number or date matches only as that type. */
import { describe, expect, it } from "vitest";
import type { LocalShard } from "../../../support/node/local-shard.js";
import { declaring, openShard, withValues } from "./opened-shard.js";

const everywhere = (query: string): object => ({ query_string: { query } });
const time = "2031-05-06T10:43:05.404Z";

describe.each([
  ["in the mapping", true, 100],
  ["that the mapping still lacks", false, 100],
  ["beyond the limit of the mapping", false, 0],
])("a field %s", (_, hasMasters, outsidePathsMax) => {
  function shardWith(...values: unknown[]): LocalShard {
    const shard = openShard();
    shard.hasMasters = hasMasters;
    shard.sizes = { ...shard.sizes, outsidePathsMax };
    return withValues(shard, values);
  }

  it.each<[object, string]>([
    [{ term: { a: 1 } }, "0 3"],
    [{ term: { a: { value: "1", case_insensitive: true } } }, "0 3"],
    [{ terms: { a: [1, "timeout"] } }, "0 2 3 4"],
    [{ match: { a: "1" } }, "0 3"],
    [{ match: { a: "-1" } }, "1 4"],
    [{ match: { a: "1 timeout" } }, "2 4"],
    [{ range: { a: { gte: "a" } } }, "2 4"],
    [{ range: { a: { lt: 0 } } }, "1 4"],
    [{ range: { a: { gte: "-", lte: "2" } } }, ""],
    [everywhere("1"), "0 3"],
    [everywhere("a:1"), "0 3"],
    [everywhere("*1"), ""],
    [everywhere("time*"), "2 4"],
    [{ term: { "a.keyword": "-1" } }, "1 4"],
  ])("reads digits as numbers in %j", (query, ids) => {
    expect(shardWith(1, "-1", "timeout", "1", ["-1", "timeout"]).find(query)).toBe(ids);
  });

  it.each<[object, string]>([
    [everywhere("43"), "1 2"],
    [everywhere("*404*"), "1"],
    [everywhere(`"${time}"`), "0 2"],
    [{ multi_match: { query: "status 43", type: "cross_fields" } }, "1 2"],
    [{ term: { a: "43" } }, "1 2"],
    [{ term: { a: "2031-05-06" } }, "0 2"],
    [{ match: { a: "worker 43" } }, "0 1 2"],
    [{ prefix: { a: "2031" } }, "0 2"],
  ])("searches the words of a date only if %j names it", (query, ids) => {
    expect(shardWith(time, "worker-43 got 404", [time, "line 43"]).find(query)).toBe(ids);
  });

  describe.each(["12e4567", "1e999", "9".repeat(250) + "e99"])("with the misfit %s", (text) => {
    it.each([[[1]], [[1, "2"]], [[1, "2.5"]]])("finds it after %j", (earlier) => {
      const shard = shardWith(...earlier, text);
      for (const query of [{ term: { a: text } }, { match: { a: text } }, everywhere(text)])
        expect(shard.find(query), JSON.stringify(query)).toBe(String(earlier.length));
    });
  });

  it("finds a misfit beside a date that `.keyword` omits", () => {
    const shard = shardWith(time, [time, `2031-43 ${"word ".repeat(60)}`], time);
    expect(shard.find(everywhere("43"))).toBe("1");
  });
});

it("a search in all fields reads the type search_as_you_type", () => {
  const shard = withValues(openShard(declaring({ type: "search_as_you_type" })), ["a chair", {}]);
  expect(shard.find(everywhere("chair"))).toBe("0");
  expect(shard.find({ match: { "a._2gram": "a chair" } })).toContain("[search_as_you_type]");
});

it.each([[["a^3", "*^2"]], [["*^2", "a^3"]], [["a*^3", "*^2"]]])(
  "a field counts once if %j selects it twice",
  (fields) => {
    const shard = withValues(openShard(), [7, "timeout"]);
    const result = shard.search({
      query: { multi_match: { query: 7, type: "most_fields", fields } },
    });
    expect(result).toMatchObject({ hits: [{ id: "0", score: 6 }] });
  },
);

import { expect, it } from "vitest";
import { noFilter } from "../../../../src/common/rest/index-expressions.js";
import {
  decodeRequest,
  encodeResult,
  type ShardRequest,
} from "../../../../src/node/search/queries/messages.js";
import type { SearchedIndex } from "../../../../src/node/server/requests/index-names.js";
import {
  type Found,
  searchShards,
  shardsOf,
  type SearchDeps,
} from "../../../../src/node/server/requests/searches.js";
import type { LocalShard } from "../../../support/node/local-shard.js";
import { declaring, openShard, withValues } from "./opened-shard.js";

/** Each list has the shards of one index. */
function searchIn(lists: readonly LocalShard[][], request: Partial<ShardRequest>): Promise<Found> {
  const searchShard = (name: { indexName: string; shard: number }, query: Uint8Array): object => {
    const result = lists[Number(name.indexName)]?.[name.shard]?.search(decodeRequest(query));
    return { result: "found", bytes: result && encodeResult(result) };
  };
  const deps: unknown = { router: { searchShard }, clock: { monotonicMs: () => 0 } };
  const indices: unknown = lists.map(({ length }, at) => ({
    index: { name: String(at), shardsCount: length, settings: { custom: {} } },
    filter: noFilter,
  }));
  return searchShards(
    deps as SearchDeps,
    shardsOf(indices as SearchedIndex[]),
    { size: 10, includesSources: false, ...request },
    { hold: () => undefined },
  );
}

function withoutField(): LocalShard {
  const shard = openShard();
  for (const id of ["x", "y", "z"]) shard.write(id, { b: 1 });
  return shard;
}

it.each([
  ["keyword", ["a", "null"]],
  ["long", [-2147483648, 2147483647]],
  ["integer", [1, 2]],
  ["unsigned_long", [1, 2]],
  ["double", [0.5, 1e300]],
  ["ip", ["9.0.0.1", "10.0.0.1"]],
  ["date", ["2001-01-01", "2024-01-01"]],
])("pages have each hit once if one index lacks the sorted %s field", async (type, values) => {
  const shard = withValues(openShard(declaring({ type })), [...values, null]);
  const lists = [[withoutField()], [shard]];
  for (const [a, expected] of [
    [{ order: "asc" }, "012xyz"],
    [{ order: "desc" }, "102xyz"],
    [{ order: "asc", missing: "_first" }, "2xyz01"],
    [{ order: "desc", missing: "_first" }, "2xyz10"],
  ] as const) {
    let ids = "";
    let searchAfter: unknown;
    for (let page = 0; page <= expected.length; page++) {
      const {
        hits: [hit],
        failures,
      } = await searchIn(lists, { sort: [{ a }, { _id: "asc" }], size: 1, searchAfter });
      expect(failures).toEqual([]);
      ids += hit?.id ?? "";
      searchAfter = hit?.sort;
    }
    expect(ids).toBe(expected);
    lists.reverse();
  }
});

it("a sort fails only if no index has the field, and one has documents", async () => {
  const failuresOf = async (shards: LocalShard[], sort: unknown = "a"): Promise<string> =>
    (
      await searchIn(
        shards.map((shard) => [shard]),
        { sort },
      )
    ).failures
      .map(({ error }) => error.message)
      .join();
  expect(await failuresOf([withoutField(), openShard()])).toContain("No mapping found for [a]");
  expect(await failuresOf([openShard()])).toBe("");
  expect(await failuresOf([withoutField()], { a: { unmapped_type: "long" } })).toBe("");
  expect(await failuresOf([withoutField(), openShard(declaring({ type: "ip" }))])).toBe("");
});

it("shards that guess different types for a sorted field report a failure", async () => {
  const shards = [withValues(openShard(), ["2024-01-01"]), withValues(openShard(), [5])];
  expect((await searchIn([shards], { sort: "a" })).failures).toHaveLength(1);
});

it("a query is rejected if each index with documents rejects it", async () => {
  const rejecting = withValues(openShard(declaring({ type: "long" })), [5]);
  const matching = withValues(openShard(), ["word"]);
  const isRejected = async (...lists: LocalShard[][]): Promise<unknown> =>
    (await searchIn(lists, { query: { term: { a: "word" } } })).isRejected;
  expect(await isRejected([rejecting], [openShard()])).toBe(true);
  expect(await isRejected([rejecting, openShard(), withoutField()])).toBe(true);
  expect(await isRejected([rejecting], [withoutField()])).toBe(false);
  expect(await isRejected([rejecting, matching])).toBe(false);
  expect(await isRejected([openShard()])).toBe(false);
});

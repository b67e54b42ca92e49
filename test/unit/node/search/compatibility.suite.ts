/** Compares the results of random requests before, during and after the conversion. */
import { expect, it } from "vitest";
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { ExactNumber, parseJson } from "../../../../src/common/base/exact-number.js";
import type { ShardRequest, ShardResult } from "../../../../src/node/search/queries/messages.js";
import { createCases, mapping } from "../../../compatibility/opensearch/shard/cases.js";
import { type Dice, diceOf, nestedQuery, sortOptions } from "../../../support/node/dice.js";
import type { LocalShard } from "../../../support/node/local-shard.js";
import { openShard } from "./opened-shard.js";

const numbers = [
  0,
  5,
  10,
  -1,
  0.1,
  5.5,
  1e300,
  1e19,
  ...["1.0", "9007199254740993"].map((text) => new ExactNumber(text)),
];
const words = [
  "red",
  "Red fox",
  "v10.1.2.3",
  "USBメモリ",
  "ΟΔΟΣ",
  "οδος",
  "été",
  "a_b",
  "...",
  "x".repeat(300),
];
const scalars = [...numbers, ...words, true, false, "5", "10", "true", ""];
const times = ["2024-02-29T10:30:15Z", "2024/03/01", "2024-02-29"];
/** A guess coerces no value of these fields. */
const plainPools = {
  number: numbers,
  text: [...words, "5", ""],
  flag: [true, false],
  "box.number": numbers,
};
const mixedPools = { one: scalars, two: scalars, "one.x": scalars, "two.keyword": scalars };
const timePools = { time: times, late: [...times, ...scalars] };
type Pools = Readonly<Record<string, readonly unknown[]>>;

function sourceOf({ pick, some, below }: Dice): JsonObject {
  const pools = Object.entries<readonly unknown[]>({ ...plainPools, ...mixedPools, ...timePools });
  return Object.fromEntries(
    some(1, 8, () => {
      const [name, values] = pick(pools);
      return [name, below(4) === 0 ? some(0, 3, () => pick([...values, null, {}])) : pick(values)];
    }),
  );
}

function nameIn({ pick }: Dice, pools: Pools): string {
  return pick([...Object.keys(pools), "box", "absent"]) + pick(["", "", ".keyword"]);
}

function leafOf(dice: Dice, pools: Pools): JsonObject {
  const { pick, some } = dice;
  const name = nameIn(dice, pools);
  const value = (): unknown => pick(pick([scalars, pools[name] ?? scalars]));
  return pick([
    { [pick(["term", "match"])]: { [name]: value() } },
    { [pick(["match_phrase", "prefix"])]: { [name]: value() } },
    { terms: { [name]: some(1, 3, value) } },
    {
      range: {
        [name]: Object.fromEntries(some(1, 2, () => [pick(["gt", "gte", "lt", "lte"]), value()])),
      },
    },
    { exists: { field: name } },
  ]);
}

function searchOf(dice: Dice, pools: Pools): Partial<ShardRequest> {
  const key = { [nameIn(dice, pools)]: sortOptions(dice) };
  return dice.pick([
    { query: nestedQuery(dice, () => leafOf(dice, pools), 1), sort: "_id" },
    { sort: [key, "_id"] },
  ]);
}

function linesOf(result: ShardResult): string[] {
  return result.kind === "hits"
    ? result.hits.map(({ sort }) => JSON.stringify(sort))
    : [result.reason];
}

export function shardsOf(rules: {
  mapping?: JsonObject;
}): Record<"old" | "waiting" | "converted", LocalShard> {
  const before = { ...rules, format: 1, createdFormat: 1 };
  return { old: openShard(before, 1), waiting: openShard(before), converted: openShard(before) };
}

export function switchFormat(shard: LocalShard): void {
  shard.seal();
  shard.change({ format: 2 });
  shard.proposeFields();
}

/** Also continues from a sort value of format 1. */
export function expectSame(
  old: LocalShard,
  other: LocalShard,
  request: Partial<ShardRequest>,
): void {
  const result = old.search(request);
  if (result.kind !== "hits") return;
  const label = `format ${other.rules.format}: ${JSON.stringify(request)}`;
  expect.soft(linesOf(other.search(request)), label).toEqual(linesOf(result));
  const searchAfter = result.hits[result.hits.length >> 1]?.sort;
  if (request.searchAfter === undefined && searchAfter !== undefined)
    expectSame(old, other, { ...request, searchAfter });
}

export function describeRandomRequests(seeds: readonly number[]): void {
  it.each(seeds)("unmapped fields keep their results (seed %i)", (seed) => {
    const dice = diceOf(seed);
    const { old, waiting, converted } = shardsOf({});
    const created = openShard();
    const sources = new Map<string, JsonObject>();
    const hasFive = (line: string, name: string): boolean =>
      [sources.get(line)?.[name]].flat().includes("5");
    for (let id = 0; id < 40; id++) {
      if (id === 20) switchFormat(converted);
      const source = sourceOf(dice);
      sources.set(`["${id}"]`, source);
      for (const shard of [old, waiting, converted, created])
        expect(shard.write(String(id), source)).toBe("written");
    }
    const all = { ...plainPools, ...mixedPools, ...timePools };
    for (let count = 0; count < 150; count++) {
      const request = searchOf(dice, all);
      expectSame(old, waiting, request);
      if (old.search(request).kind === "hits")
        expect.soft(converted.search(request).kind, JSON.stringify(request)).toBe("hits");
      expectSame(old, converted, searchOf(dice, plainPools));
      // A guess also finds the values that it coerces, such as "5" among numbers.
      const mixed = { query: leafOf(dice, mixedPools), sort: "_id" };
      // Only format 1 divides such a string into words, so that 5.5 finds "5".
      const [, name] = /^\{"match":\{"(\w+)":5\.5/.exec(JSON.stringify(mixed.query)) ?? [];
      const isKept = (line: string): boolean => name === undefined || !hasFive(line, name);
      expect
        .soft(linesOf(converted.search(mixed)), JSON.stringify(mixed))
        .toEqual(expect.arrayContaining(linesOf(old.search(mixed)).filter(isKept)));
    }
  });

  it.each(seeds)("declared fields keep their results (seed %i)", (seed) => {
    const { old, waiting, converted } = shardsOf({ mapping });
    const { writes, searches } = createCases(seed);
    for (const [at, write] of writes.slice(220).entries()) {
      if (at === 40) switchFormat(converted);
      if (write.action !== "index" || write.source === "{") continue;
      const [first, ...others] = [old, waiting, converted].map((shard) =>
        shard.write(write.id, parseJson(write.source) as object),
      );
      expect(others).toEqual([first, first]);
    }
    for (const search of searches.filter((_, at) => at % 6 === seed % 6)) {
      for (const shard of [waiting, converted]) expectSame(old, shard, { sort: "_id", ...search });
    }
  });
}

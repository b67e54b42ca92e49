/** Random aggregations, each with a function that computes its result by a scan of the sources. */
import type { JsonObject } from "../../../../../src/common/base/canonical-json.js";
import type { Dice } from "../../../../support/node/dice.js";

export interface Source {
  readonly id: number;
  readonly one: number;
  readonly many: readonly number[];
  readonly word: readonly string[];
}

type Sources = readonly Source[];
type Value = number | string;

export interface Plain<Result = JsonObject> {
  readonly json: JsonObject;
  readonly scan: (matches: Sources) => Result;
}

interface Place extends Dice {
  readonly all: Sources;
  readonly level: number;
  readonly bucket: (matches: Sources) => JsonObject;
}

interface Field {
  readonly json: JsonObject;
  readonly of: (source: Source) => Value[];
}

const compare = (one: Value, other: Value): number => Number(one > other) - Number(one < other);
const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, one) => sum + one, 0);
const distinct = (values: readonly Value[]): Value[] => [...new Set(values)].sort(compare);
const wordOf = ({ pick }: Dice): string => pick(["", "a", "a\0", "ab", "b", "c", "é"]);

export function sourceOf(dice: Dice, id: number): Source {
  const { below, some } = dice;
  const word = [...new Set(some(0, 2, () => wordOf(dice)))];
  return { id, one: below(40), many: some(0, 3, () => below(9) - 3), word };
}

export function queryOf(dice: Dice): Plain<Sources> {
  const [word, gte] = [wordOf(dice), dice.below(40)];
  const [term, range] = [{ term: { word } }, { range: { one: { gte } } }];
  const [json, test] = dice.pick<[JsonObject, (source: Source) => boolean]>([
    [{ match_all: {} }, () => true],
    [term, (one) => one.word.includes(word)],
    [range, ({ one }) => one >= gte],
    [{ bool: { must: range, must_not: term } }, (s) => s.one >= gte && !s.word.includes(word)],
  ]);
  return { json, scan: (matches) => matches.filter(test) };
}

export function aggregationOf(dice: Dice, all: Sources, level = 0): Plain {
  if (level === 3 || dice.below(4) < level) return metricOf(dice);
  const inner = dice.below(4) === 0 ? undefined : aggregationOf(dice, all, level + 1);
  const bucket = (matches: Sources): JsonObject => ({
    doc_count: matches.length,
    ...(inner && { inner: inner.scan(matches) }),
  });
  const create = dice.pick([termsOf, tuplesOf, histogramOf, subsetOf, level ? termsOf : pageOf]);
  const { json, scan } = create({ ...dice, all, level, bucket });
  const aggs = { ...(json["aggs"] as object), ...(inner && { inner: inner.json }) };
  return { json: { ...json, aggs }, scan };
}

function fieldOf(dice: Dice, hasWords: boolean, hasMissing = dice.below(3) === 0): Field {
  const field = dice.pick(["one", "many", hasWords ? "word" : "many"] as const);
  const missing = field === "word" ? wordOf(dice) : dice.below(12) - 4;
  return {
    json: { field, ...(hasMissing && { missing }) },
    of(source) {
      const values = [source[field]].flat();
      return values.length === 0 && hasMissing ? [missing] : values;
    },
  };
}

function metricOf(dice: Dice): Plain {
  const [any, { json, of }] = [fieldOf(dice, true), fieldOf(dice, false)];
  const numbersOf = (matches: Sources): number[] => matches.flatMap(of).map(Number).sort(compare);
  return dice.pick<Plain>([
    { json: { value_count: any.json }, scan: (some) => ({ value: some.flatMap(any.of).length }) },
    {
      json: { cardinality: any.json },
      scan: (some) => ({ value: distinct(some.flatMap(any.of)).length }),
    },
    {
      json: { stats: json },
      scan(some) {
        const all = numbersOf(some);
        return { count: all.length, sum: sumOf(all), min: all[0] ?? null, max: all.at(-1) ?? null };
      },
    },
    {
      json: { percentiles: { ...json, percents: [50] } },
      scan(some) {
        const all = numbersOf(some);
        const middle = all.slice((all.length - 1) >> 1, (all.length >> 1) + 1);
        return { values: { "50.0": all.length === 0 ? null : sumOf(middle) / middle.length } };
      },
    },
    {
      json: { top_hits: { size: 2, sort: [{ one: "desc" }, "id"] } },
      scan(some) {
        const best = some.toSorted((a, b) => b.one - a.one || a.id - b.id).slice(0, 2);
        return {
          hits: { total: { value: some.length }, hits: best.map((_source) => ({ _source })) },
        };
      },
    },
  ]);
}

function termsOf(place: Place): Plain {
  const { json, of } = fieldOf(place, true);
  const [size, sign] = [1 + place.below(4), place.pick([1, -1])];
  // Inside a bucket, terms without documents depend on the shards that have this bucket.
  const countMin = place.pick([place.level === 0 ? 0 : 1, 1, 2]);
  const by = place.pick(["_key", "_count", "ids"] as const);
  const order = { [by]: sign > 0 ? "asc" : "desc" };
  return {
    json: {
      terms: { ...json, size, order, min_doc_count: countMin },
      ...(by === "ids" && { aggs: { ids: { sum: { field: "id" } } } }),
    },
    scan(matches) {
      const groups = distinct(place.all.flatMap(of))
        .map((_key) => {
          const some = matches.filter((source) => of(source).includes(_key));
          return { _key, some, _count: some.length, ids: sumOf(some.map(({ id }) => id)) };
        })
        .filter(({ _count }) => _count >= countMin)
        .sort((a, b) => sign * compare(a[by], b[by]));
      return {
        doc_count_error_upper_bound: 0,
        sum_other_doc_count: sumOf(groups.slice(size).map(({ _count }) => _count)),
        buckets: groups.slice(0, size).map((one) => ({ key: one._key, ...place.bucket(one.some) })),
      };
    },
  };
}

function pairsOf(matches: Sources, first: Field, second: Field): [Value, Value, Sources][] {
  const split = (some: Sources, { of }: Field): [Value, Sources][] =>
    distinct(some.flatMap(of)).map((key) => [key, some.filter((one) => of(one).includes(key))]);
  return split(matches, first).flatMap(([x, some]) =>
    split(some, second).map((rest): [Value, Value, Sources] => [x, ...rest]),
  );
}

function tuplesOf(place: Place): Plain {
  const [first, second] = [fieldOf(place, true), fieldOf(place, true)];
  return {
    json: { multi_terms: { terms: [first.json, second.json], size: 3 } },
    scan: (matches) => ({
      buckets: pairsOf(matches, first, second)
        .sort((a, b) => b[2].length - a[2].length)
        .slice(0, 3)
        .map(([x, y, some]) => ({ key: [x, y], ...place.bucket(some) })),
    }),
  };
}

function pageOf(place: Place): Plain {
  const [first, second] = [fieldOf(place, false, false), fieldOf(place, false, false)];
  const [size, after] = [1 + place.below(5), { x: place.below(9), y: place.below(9) }];
  const sources = [
    { x: { terms: { ...first.json, order: "desc" } } },
    { y: { terms: second.json } },
  ];
  return {
    json: { composite: { sources, size, after } },
    scan: (matches) => ({
      buckets: pairsOf(matches, first, second)
        .sort((a, b) => compare(b[0], a[0]))
        .filter(([x, y]) => (compare(after.x, x) || compare(y, after.y)) > 0)
        .slice(0, size)
        .map(([x, y, some]) => ({ key: { x, y }, ...place.bucket(some) })),
    }),
  };
}

function between(matches: Sources, { of }: Field, from: number, to: number): Sources {
  return matches.filter((one) => of(one).some((n) => Number(n) >= from && Number(n) < to));
}

function histogramOf(place: Place): Plain {
  const [field, interval] = [fieldOf(place, false), 3 + place.below(9)];
  return {
    json: place.pick([
      { histogram: { ...field.json, interval } },
      { date_histogram: { ...field.json, fixed_interval: `${interval}ms` } },
    ]),
    scan(matches) {
      const all = matches.flatMap(field.of).map(Number);
      const buckets: JsonObject[] = [];
      const first = Math.floor(Math.min(...all) / interval) * interval;
      for (let key = first; key <= Math.max(...all); key += interval) {
        buckets.push({ key, ...place.bucket(between(matches, field, key, key + interval)) });
      }
      return { buckets };
    },
  };
}

function subsetOf(place: Place): Plain {
  const { bucket, below } = place;
  const [query, field, from, to] = [queryOf(place), fieldOf(place, false), below(4), below(20)];
  return place.pick<Plain>([
    { json: { filter: query.json }, scan: (some) => bucket(query.scan(some)) },
    {
      json: { missing: field.json },
      scan: (some) => bucket(some.filter((one) => field.of(one).length === 0)),
    },
    {
      json: { filters: { filters: [query.json], other_bucket: true } },
      scan: (some) => ({
        buckets: [query.scan(some), some.filter((one) => query.scan([one]).length === 0)].map(
          bucket,
        ),
      }),
    },
    {
      json: { range: { ...field.json, ranges: [{ from, to }, { from }] } },
      scan: (some) => ({
        buckets: [to, Infinity].map((end) => bucket(between(some, field, from, end))),
      }),
    },
  ]);
}

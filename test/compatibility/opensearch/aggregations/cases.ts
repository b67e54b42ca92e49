/** Random documents and nested aggregations with all types, formats and time zones. */
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { ExactNumber } from "../../../../src/common/base/exact-number.js";
import { type Dice, diceOf, nestedQuery } from "../../../support/node/dice.js";

export const types: Readonly<Record<string, string>> = {
  id: "integer",
  word: "keyword",
  count: "integer",
  large: "long",
  price: "float",
  time: "date",
  nanos: "date_nanos",
  flag: "boolean",
  address: "ip",
};

const words = ["a", "ab", "b", "é", "😀", "\uffee", ""];
const addresses = ["10.0.0.1", "10.0.0.200", "10.1.0.0", "::1", "2001:db8::5"];
/** The clocks change on these days. */
const places = [
  ["Europe/Berlin", "2024-03-31"],
  ["Europe/Berlin", "2024-10-27"],
  ["America/Sao_Paulo", "2018-11-04"],
  ["America/Havana", "2023-11-05"],
  ["Australia/Lord_Howe", "2024-04-07"],
] as const;

interface Draw extends Dice {
  readonly time: () => string;
  readonly zone: () => JsonObject;
  readonly middleMs: number;
}

export interface Case {
  readonly sources: readonly JsonObject[];
  readonly searches: readonly JsonObject[];
}

export function caseOf(seed: number): Case {
  const dice = diceOf(seed);
  const { below, pick, some, maybe } = dice;
  const [zone, day] = places[seed % places.length] ?? places[0];
  const middleMs = Date.parse(day);
  const draw: Draw = {
    ...dice,
    middleMs,
    time: () => new Date(middleMs + (below(140) - 70) * 1_234_000).toISOString(),
    zone: () => pick([{}, { time_zone: zone }, { time_zone: zone }, { time_zone: "+05:45" }]),
  };
  const sources = Array.from({ length: 40 }, (_, id) => ({
    id,
    word: some(0, 2, () => pick(words)),
    count: some(0, 3, () => below(12) - 4),
    large: new ExactNumber(`${pick(["", "-"])}900719925474099${3 + below(4)}`),
    price: some(0, 1, () => below(50) / 10),
    time: some(0, 1, draw.time),
    nanos: draw.time().replace("Z", `${below(10)}Z`),
    flag: some(0, 1, () => below(2) === 0),
    address: some(0, 2, () => pick(addresses)),
  }));
  const searches = some(60, 60, () => ({
    ...maybe({ query: queryOf(dice) }),
    aggs: { a: below(7) === 0 ? rootOf(draw) : aggregationOf(draw, 2) },
  }));
  return { sources, searches };
}

function queryOf(dice: Dice): JsonObject {
  const { pick, below } = dice;
  const leaf = (): JsonObject =>
    pick([{ term: { word: pick(words) } }, { range: { count: { gte: below(8) - 4 } } }]);
  return nestedQuery(dice, leaf, 1);
}

function aggregationOf(draw: Draw, levelsCount: number): JsonObject {
  const { pick, below, maybe } = draw;
  if (levelsCount === 0 || below(4) === 0) return metricOf(draw);
  const body = pick([termsOf, termsOf, histogramOf, histogramOf, rangeOf, filterOf])(draw);
  const format = maybe({ format: "0.0" });
  const pipelines = {
    d: {
      derivative: {
        buckets_path: pick(["m", "_count", "s"]),
        ...maybe({ gap_policy: "insert_zeros" }),
      },
    },
    e: { derivative: { buckets_path: "d" } },
    s: { cumulative_sum: { buckets_path: pick(["m.value", "_count"]), ...format } },
  };
  const text = JSON.stringify(body);
  const aggs = {
    m: { [pick(["avg", "min", "max", "sum"])]: { field: "count" } },
    b: aggregationOf(draw, levelsCount - 1),
    ...(text.includes("histogram") && !/order|min_doc/.test(text) && pipelines),
  };
  return text.includes('"m"') || below(3) > 0 ? { ...body, aggs } : body;
}

function fieldOf({ pick, maybe, time }: Draw, names: readonly string[]): JsonObject {
  const field = pick(names);
  const missing = { word: "aa", count: 2, price: 0.5, time: time(), address: "::2", none: 7 }[
    field
  ];
  return { field, ...maybe({ missing }) };
}

function metricOf(draw: Draw): JsonObject {
  const { pick, maybe } = draw;
  const type = pick(["min", "max", "sum", "avg", "stats"]);
  return pick<JsonObject>([
    { [type]: fieldOf(draw, ["count", "price", "time", "nanos", "none"]) },
    { [type]: { field: "price", format: pick(["0.00", "#,##0.#", "000 ms", "#%", "#.0"]) } },
    { extended_stats: { ...fieldOf(draw, ["count", "none"]), ...maybe({ sigma: "1.5" }) } },
    { [pick(["value_count", "cardinality"])]: fieldOf(draw, [...Object.keys(types), "none"]) },
    {
      percentiles: { field: "id", ...maybe({ percents: ["33.3", 5] }), ...maybe({ keyed: false }) },
    },
    { percentiles: { field: "count" }, meta: { unit: "pieces" } },
    { top_hits: { sort: [{ price: "desc" }, "id"], _source: ["id"], ...maybe({ from: 1 }) } },
  ]);
}

function orderOf({ pick, maybe }: Dice): JsonObject {
  return maybe({ order: { [pick(["_key", "_count", "m"])]: pick(["asc", "desc"]) } });
}

function termsOf(draw: Draw): JsonObject {
  const { pick, maybe, below, some } = draw;
  const names = Object.keys(types);
  const common = { size: String(1 + below(6)), shard_size: 1000, ...orderOf(draw) };
  const include = { partition: below(3), num_partitions: 3 };
  return pick<JsonObject>([
    { terms: { ...fieldOf(draw, [...names, "none"]), ...common } },
    { terms: { ...fieldOf(draw, names), ...common, ...maybe({ min_doc_count: 2 }) } },
    { terms: { field: "word", [pick(["include", "exclude"])]: pick(["a.*", ".", ["é", "b"]]) } },
    { terms: { field: pick(["word", "count", "large"]), include, ...common } },
    { multi_terms: { terms: some(2, 3, () => fieldOf(draw, names)), ...common } },
  ]);
}

function intervalOf({ pick, maybe, zone }: Draw): JsonObject {
  return {
    ...pick([
      { calendar_interval: pick(["hour", "1d", "day", "1w", "month", "1q", "year"]) },
      { fixed_interval: pick(["90m", "2h", "12h", "1d", "30d"]) },
    ]),
    ...zone(),
    ...maybe({ offset: pick(["+6h", "-20m"]) }),
  };
}

function histogramOf(draw: Draw): JsonObject {
  const { pick, maybe, below, middleMs, zone } = draw;
  const common = { ...maybe({ min_doc_count: "2" }), ...maybe({ keyed: true }), ...orderOf(draw) };
  const bounds = pick(["extended_bounds", "hard_bounds"]);
  return pick<JsonObject>([
    {
      histogram: {
        ...fieldOf(draw, ["count", "price", "none"]),
        interval: pick([0.5, "2", 5]),
        ...maybe({ offset: 0.25 }),
        ...maybe({ [bounds]: { min: -below(7), max: below(12) } }),
        ...common,
      },
    },
    {
      date_histogram: {
        field: pick(["time", "nanos"]),
        ...intervalOf(draw),
        ...maybe({ format: pick(["epoch_millis", "yyyy-MM-dd HH:mm Z"]) }),
        ...maybe({ [bounds]: { min: middleMs - below(1e8), max: middleMs + below(1e8) } }),
        ...common,
      },
    },
    { auto_date_histogram: { field: "time", buckets: 1 + below(20), ...zone() } },
  ]);
}

function rangeOf(draw: Draw): JsonObject {
  const { pick, maybe, below, time, zone } = draw;
  const between = (from: unknown, to: unknown, ...more: object[]): JsonObject => ({
    ranges: [{ from }, { from, to, ...maybe({ key: "middle" }) }, { to }, ...more],
    ...maybe({ keyed: true }),
  });
  const numbers = between(below(20) / 10, String(2 + below(20) / 10));
  const start = time().slice(0, 16);
  const networks = between("10.0.0.1", "10.1.0.0", { mask: `10.0.0.0/${8 + below(25)}` });
  return pick<JsonObject>([
    { range: { ...fieldOf(draw, ["count", "price", "none"]), ...numbers } },
    { date_range: { field: "time", ...between(start, `${start}||+1d/d`), ...zone() } },
    { ip_range: { ...fieldOf(draw, ["address"]), ...networks } },
  ]);
}

function filterOf(draw: Draw): JsonObject {
  const [z, y] = [queryOf(draw), queryOf(draw)];
  const filters = draw.pick([[z, y], { z, y }]);
  return draw.pick<JsonObject>([
    { filter: z },
    { filters: { filters, ...draw.maybe({ other_bucket_key: "rest" }) } },
    { missing: fieldOf(draw, [...Object.keys(types), "none"]) },
  ]);
}

function rootOf(draw: Draw): JsonObject {
  const { pick, maybe, below, middleMs } = draw;
  const sourceOf = (): readonly [JsonObject, unknown] => {
    const common = {
      ...maybe({ order: "desc" }),
      ...maybe({ missing_bucket: true, ...maybe({ missing_order: pick(["first", "last"]) }) }),
    };
    return pick<readonly [JsonObject, unknown]>([
      [{ terms: { field: "word", ...common } }, pick(words)],
      [{ terms: { field: "address", ...common } }, pick(addresses)],
      [{ terms: { field: "flag", ...common } }, false],
      [{ histogram: { field: "price", interval: 2, ...common } }, 2],
      [{ date_histogram: { field: "time", ...intervalOf(draw), ...common } }, middleMs],
    ]);
  };
  const [x, y] = [sourceOf(), sourceOf()];
  const composite = {
    sources: [{ x: x[0] }, { y: y[0] }],
    size: 1 + below(12),
    ...maybe({ after: { x: x[1], y: y[1] } }),
  };
  return { ...(below(5) === 0 ? { global: {} } : { composite }), aggs: { b: metricOf(draw) } };
}

/** Loads each part of the page. */
import { Refusal } from "../../common/page/access.js";
import { type Bucket, findAll, findSome, type Gap, request } from "./api.js";
import { type Fields, type FieldTypes, typesOfValues } from "./model/fields.js";
import { type Level, levelOf, levelQueryOf } from "./model/levels.js";
import { textOf } from "./model/json.js";
import {
  highlightOf,
  type Line,
  lineOf,
  linesBodyOf,
  negated,
  pageLinesCount,
  queryOf,
  type Search,
  timeMsOf,
  usualFieldsOf,
} from "./model/search.js";
import { barsOf, type Range } from "./model/times.js";
import type { Place } from "./model/view.js";

export interface Types {
  readonly index: string;
  readonly types: FieldTypes;
  /** True if the types are guessed from some hits, because the mapping has not arrived. */
  readonly isGuessed: boolean;
}

export interface Page {
  readonly search: Search;
  readonly lines: readonly Line[];
  readonly isLast: boolean;
  readonly lacksLateLines?: boolean;
  readonly gap: Gap | undefined;
}

export interface Bar extends Range {
  readonly counts: Readonly<Record<Level, number>>;
}

export interface Summary {
  readonly search: Search;
  readonly total: number;
  readonly bars: readonly Bar[];
  readonly intervalMs: number;
  readonly gap: Gap | undefined;
}

/** A minute, and the time until the next round. */
const lateMsMax = 65_000;
const followedCountMax = 1000;
const mappingMsMax = 2000;
const levelNamesCountMax = 100;

export async function loadTypes(index: string, signal: AbortSignal): Promise<Types> {
  try {
    const path = `${encodeURIComponent(index)}/_field_caps?fields=*&include_unmapped=true`;
    const soon = AbortSignal.any([signal, AbortSignal.timeout(mappingMsMax)]);
    const { fields, indices } = await request<{
      fields: Record<string, Record<string, { indices?: string[] }>>;
      indices: string[];
    }>(path, soon);
    if (indices.length === 0) throw new Refusal(404, `no index matches [${index}]`);
    const types = Object.entries(fields).map(([name, own]) => {
      const lists = Object.entries(own).map(([type, one]) => [type, one.indices ?? []] as const);
      return [name, Object.fromEntries(lists)] as const;
    });
    return { index, types: new Map(types), isGuessed: false };
  } catch (thrown) {
    if (signal.aborted || (thrown instanceof Refusal && thrown.status < 500)) throw thrown;
    const body = { size: pageLinesCount, _source: false, fields: [{ field: "*" }] };
    const { hits } = (await findSome(index, body, signal)).hits;
    const values = hits.map((hit) => hit.fields ?? {});
    return { index, types: typesOfValues(values), isGuessed: true };
  }
}

/** Only a first page can have a gap. After a later one, the lines in that gap would be skipped. */
export async function loadPage(
  search: Search,
  { size, after }: { readonly size: number; readonly after?: Place },
  signal: AbortSignal,
): Promise<Page> {
  const body = {
    ...linesBodyOf(search, size),
    search_after: after,
    fields: usualFieldsOf(search.fields),
    highlight: highlightOf(search),
    track_total_hits: false,
  };
  const { hits, gap } = await (after ? findAll : findSome)(search.index, body, signal);
  const lines = hits.hits.map((hit) => lineOf(hit, search.fields));
  return { search, lines, isLast: lines.length < size, gap };
}

/** Includes all times at which a late line can arrive, unless they have too many lines. */
export async function loadFollowed(search: Search, signal: AbortSignal): Promise<Page> {
  const first = await loadPage(search, { size: pageLinesCount }, signal);
  if (search.range === undefined) return first;
  const after = first.lines.at(-1)?.place;
  const { toMs } = search.range;
  const fromMs = Math.max(toMs - lateMsMax, search.range.fromMs);
  if (first.isLast || first.gap || !after || timeMsOf(after) < fromMs) return first;
  const size = followedCountMax - pageLinesCount;
  const more = await loadPage({ ...search, range: { fromMs, toMs } }, { size, after }, signal);
  return { ...first, lines: [...first.lines, ...more.lines], lacksLateLines: !more.isLast };
}

export async function loadSummary(search: Search, signal: AbortSignal): Promise<Summary> {
  const { range, fields, utc } = search;
  const body = { size: 0, track_total_hits: true, query: queryOf(search) };
  if (range === undefined) {
    const { hits, gap } = await findSome(search.index, body, signal);
    return { search, total: hits.total?.value ?? 0, bars: [], intervalMs: 0, gap };
  }
  const { intervalMs, offsetMs } = barsOf(range, utc);
  const bars = {
    date_histogram: {
      field: fields.time,
      fixed_interval: `${intervalMs}ms`,
      offset: offsetMs,
      min_doc_count: 1,
    },
    aggs: levelAggregationsOf(fields),
  };
  const { hits, aggregations, gap } = await findSome(
    search.index,
    { ...body, aggs: { bars } },
    signal,
  );
  const buckets = new Map(aggregations?.["bars"]?.buckets?.map((one) => [one.key, one]));
  const all: Bar[] = [];
  const firstMs = Math.floor((range.fromMs - offsetMs) / intervalMs) * intervalMs + offsetMs;
  for (let atMs = firstMs; atMs < range.toMs; atMs += intervalMs) {
    const counts = countsOf(buckets.get(atMs));
    all.push({
      fromMs: Math.max(atMs, range.fromMs),
      toMs: Math.min(atMs + intervalMs, range.toMs),
      counts,
    });
  }
  return { search, total: hits.total?.value ?? 0, bars: all, intervalMs, gap };
}

function levelAggregationsOf({ levels }: Fields): object | undefined {
  if (levels.length === 0) return undefined;
  const field = levels.length === 1 ? levels[0]?.exact : undefined;
  if (field !== undefined) return { levels: { terms: { field, size: levelNamesCountMax } } };
  const names = levels.map(({ name }) => name);
  return {
    error: { filter: levelQueryOf("error", names) },
    warning: { filter: levelQueryOf("warning", names) },
  };
}

/** A line with several levels must not make its bar higher. */
function countsOf(bucket: Bucket = { key: 0, doc_count: 0 }): Bar["counts"] {
  const counts = { error: 0, warning: 0, other: bucket.doc_count };
  const move = (level: Level, count = 0): void => {
    const moved = Math.min(count, counts.other);
    counts.other -= moved;
    counts[level] += moved;
  };
  move("error", bucket.error?.doc_count);
  move("warning", bucket.warning?.doc_count);
  for (const one of bucket.levels?.buckets ?? []) move(levelOf(textOf(one.key)), one.doc_count);
  return counts;
}

/** Counts the matches of all times. */
export async function loadAllTimes(
  search: Search,
  signal: AbortSignal,
): Promise<{ total: number; range: Range }> {
  const field = search.fields.time;
  const aggs = { first: { min: { field } }, last: { max: { field } } };
  const query = queryOf({ ...search, range: undefined }, { exists: { field } });
  const { hits, aggregations } = await findAll(
    search.index,
    { size: 0, track_total_hits: true, query, aggs },
    signal,
  );
  const [fromMs = 0, lastMs = 0] = ["first", "last"].map((name) =>
    Math.floor(Number(textOf(aggregations?.[name]?.value ?? 0))),
  );
  return { total: hits.total?.value ?? 0, range: { fromMs, toMs: lastMs + 1 } };
}

/** Counts the matches without a time, and those from a host whose clock is ahead. */
export async function loadUnlisted(
  search: Search,
  signal: AbortSignal,
): Promise<{ timelessCount: number; futureCount: number }> {
  const field = search.fields.time ?? "";
  const count = async (clause: object): Promise<number> => {
    const query = queryOf({ ...search, range: undefined }, clause);
    const { hits } = await findAll(
      search.index,
      { size: 0, track_total_hits: true, query },
      signal,
    );
    return hits.total?.value ?? 0;
  };
  return {
    timelessCount: await count(negated({ exists: { field } })),
    futureCount: await count({ range: { [field]: { gt: "now+5s" } } }),
  };
}

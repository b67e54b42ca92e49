/** Builds the bodies of searches. Values go only into JSON, never into a query string. */
import type { Fields } from "./fields.js";
import { type Scalar, type Source, textOf, valuesAt } from "./json.js";
import { marks } from "./text.js";
import type { Range } from "./times.js";
import type { Filter, Place, View } from "./view.js";

/** One run of a view. Its range is fixed, so that all its requests select the same lines. */
export interface Search extends Pick<View, "index" | "q" | "filters" | "utc"> {
  readonly fields: Fields;
  /** Undefined for all times. */
  readonly range: Range | undefined;
}

export interface Hit {
  readonly _source?: Source;
  readonly sort: Place;
  readonly fields?: Readonly<Record<string, readonly Scalar[]>>;
  readonly highlight?: Readonly<Record<string, readonly string[]>>;
}

export interface Line {
  /** Unique in all indices. */
  readonly key: string;
  readonly place: Place;
  readonly source: Source;
  readonly level: string;
  /** The field and the value for the host and for the service, if the line has them. */
  readonly origin: readonly (readonly [name: string, value: Scalar])[];
  /** The message with marks around its matches. */
  readonly marked: string | undefined;
}

export const pageLinesCount = 100;
/** These fill a screen, and appear sooner than a whole page. */
export const firstLinesCount = 50;
/** Words after so many characters are not highlighted, so a huge line cannot fail a search. */
const highlightedLengthMax = 10_000;

export function queryOf(search: Search, ...further: readonly object[]): object {
  const { q, filters, range, fields } = search;
  const signed = (wanted: string): object[] =>
    filters.filter(([sign]) => sign === wanted).map(clauseOf);
  const parts = {
    must: q.trim() === "" ? [] : [wordsOf(search)],
    filter: [...(range ? [rangeOf(fields, range)] : []), ...signed("+"), ...further],
    must_not: signed("-"),
  };
  return { bool: Object.fromEntries(Object.entries(parts).filter(([, part]) => part.length > 0)) };
}

function wordsOf({ q, utc }: Search): object {
  // The first use of `Intl` is slow, so only a query that can have a time gets the zone.
  const isLocal = !utc && /\d{4}|now/.test(q);
  const zone = isLocal ? Intl.DateTimeFormat().resolvedOptions().timeZone : undefined;
  return { query_string: { query: q, default_operator: "AND", time_zone: zone } };
}

function clauseOf([, query, field, value]: Filter): object {
  if (query === "split_term") {
    const inner = `${field}.keyword`;
    const own = {
      bool: { filter: { term: { [field]: value } }, must_not: { exists: { field: inner } } },
    };
    return { bool: { should: [{ term: { [inner]: value } }, own] } };
  }
  return { [query]: query === "exists" ? { field } : { [field]: value } };
}

export function rangeOf({ time = "" }: Fields, { fromMs, toMs }: Range): object {
  const [gte, lt] = [fromMs, toMs].map((atMs) => new Date(atMs).toISOString());
  return { range: { [time]: { gte, lt, format: "strict_date_optional_time" } } };
}

export function negated(clause: object): object {
  return { bool: { must_not: clause } };
}

/** The index and the ID make the order total, so `search_after` skips and repeats nothing. */
export function linesBodyOf(search: Search, size: number, order: "asc" | "desc" = "desc"): object {
  const { time } = search.fields;
  const first =
    time === undefined ? { _score: order } : { [time]: { order, unmapped_type: "date" } };
  return { size, query: queryOf(search), sort: [first, { _index: order }, { _id: order }] };
}

export function highlightOf(search: Search): object | undefined {
  const { message } = search.fields;
  if (message === undefined || search.q.trim() === "") return undefined;
  return {
    fields: { [message]: {} },
    highlight_query: wordsOf(search),
    pre_tags: [marks.start],
    post_tags: [marks.end],
    number_of_fragments: 0,
    max_analyzer_offset: highlightedLengthMax,
  };
}

/** The option `fields` also finds the value of an alias, which the source lacks. */
export function usualFieldsOf({ levels, origins }: Fields): string[] {
  return [...levels.map(({ name }) => name), ...origins.flat()];
}

export function lineOf(hit: Hit, { message = "", levels, origins }: Fields): Line {
  const { _source: source = {}, sort, highlight, fields = {} } = hit;
  // Of several messages, the highlight would omit those without a match.
  const marked = valuesAt(source, message).length === 1 ? highlight?.[message]?.[0] : undefined;
  const first = (names: readonly string[]): Line["origin"] =>
    names.flatMap((name) => fields[name]?.map((value) => [name, value] as const) ?? []).slice(0, 1);
  const level = textOf(first(levels.map(({ name }) => name))[0]?.[1]);
  const origin = origins.flatMap(first);
  return { key: JSON.stringify(sort.slice(1)), place: sort, source, level, origin, marked };
}

/** The sort value of the type `date_nanos` counts nanoseconds. */
export function timeMsOf([time]: Place): number {
  const value = Number(textOf(time));
  return Math.abs(value) < 1e15 ? value : Number(textOf(time).slice(0, -6));
}

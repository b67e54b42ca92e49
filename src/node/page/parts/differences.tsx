/** Lists the values that are much more frequent in a dragged range than in the rest. */
import type { JSX } from "preact";

import { findAll, type Found, valueOf } from "../api.js";
import type { Field } from "../model/fields.js";
import { type Scalar, textOf } from "../model/json.js";
import { negated, queryOf, rangeOf, type Search } from "../model/search.js";
import { countText, oneLine, percentText } from "../model/text.js";
import { type Range, resolved, shortTimeText } from "../model/times.js";
import { useLoad } from "../use-load.js";
import { useView } from "../use-view.js";
import { FilterButtons } from "./filters.js";
import { Problem } from "./problem.js";

interface Difference {
  readonly name: string;
  readonly value: Scalar;
  readonly share: number;
  readonly restShare: number;
}

interface Comparison {
  readonly differences: readonly Difference[];
  readonly restCount: number;
}

const fieldsCountMax = 50;
const valuesCount = 10;
const listedCountMax = 12;
/** A value is listed if it occurs so often, has twice its usual share, and has gained this share. */
const occurrencesCountMin = 3;
const gainMin = 0.1;

export function Differences(props: {
  readonly search: Search;
  readonly around: readonly [from: string, to: string];
  readonly present: ReadonlySet<string>;
}): JSX.Element {
  const { search, around, present } = props;
  const { change } = useView();
  const whole = { fromMs: resolved(around[0], Date.now()), toMs: resolved(around[1], Date.now()) };
  const countable = [...search.fields.all.values()].filter(({ exact }) => exact !== undefined);
  const mixed = [...search.fields.all.values()].filter(
    ({ exact, types }) => exact === undefined && types.length > 1,
  );
  const fields = countable
    .toSorted((a, b) => Number(present.has(b.name)) - Number(present.has(a.name)))
    .slice(0, fieldsCountMax);
  const loaded = useLoad(
    search,
    (one, signal) => compare(one, whole, fields, signal),
    around.join(),
  );
  const { failure, isBusy, retry } = loaded;
  const result = isBusy ? undefined : loaded.value;
  const back = (): void => {
    change({ from: around[0], to: around[1], around: undefined });
  };
  return (
    <section class="differences" aria-labelledby="differences" aria-busy={isBusy}>
      <header>
        <h2 id="differences">What is different</h2>
        <span class="quiet">
          from the {result && countText(result.restCount, "other line")} between{" "}
          {shortTimeText(whole.fromMs, search.utc).slice(0, 19)} and{" "}
          {shortTimeText(whole.toMs, search.utc).slice(0, 19)}
        </span>
        <button type="button" onClick={back}>
          Show that time again
        </button>
      </header>
      {failure && <Problem failure={failure} effect="The comparison has failed." onRetry={retry} />}
      {result && <List search={search} comparison={result} />}
      {mixed.length > 0 && (
        <p class="quiet">
          These fields differ between the indices, and are not compared:{" "}
          {oneLine(mixed.map(({ name }) => name).join(", "))}
        </p>
      )}
      {countable.length > fieldsCountMax && (
        <p class="quiet">
          Only {fieldsCountMax} of {countText(countable.length, "field")} are compared, first those
          of the newest lines.
        </p>
      )}
    </section>
  );
}

function List({
  search,
  comparison,
}: {
  readonly search: Search;
  readonly comparison: Comparison;
}): JSX.Element {
  const { differences, restCount } = comparison;
  if (restCount === 0) return <p>No other line matches. To compare, remove a word or a filter.</p>;
  if (differences.length === 0) return <p>No value is much more frequent here.</p>;
  return (
    <ul>
      {differences.slice(0, listedCountMax).map(({ name, value, share, restShare }) => (
        <li key={JSON.stringify([name, value])}>
          <FilterButtons fields={search.fields} name={name} value={value} />
          <span>
            <bdi>
              {oneLine(name)}: <b>{oneLine(textOf(value))}</b>
            </bdi>{" "}
            <span class="quiet shares">
              {percentText(share)} instead of {percentText(restShare)}
            </span>
          </span>
        </li>
      ))}
      {differences.length > listedCountMax && (
        <li class="quiet">
          and {countText(differences.length - listedCountMax, "smaller difference")}
        </li>
      )}
    </ul>
  );
}

async function compare(
  search: Search,
  whole: Range,
  fields: readonly Field[],
  signal: AbortSignal,
): Promise<Comparison> {
  const count = (query: object, termsOf: (at: number) => object | undefined): Promise<Found> => {
    const aggs = fields.flatMap(({ exact }, at) => {
      const terms = termsOf(at);
      return terms
        ? [[`f${at}`, { terms: { field: exact, size: valuesCount, ...terms } }] as const]
        : [];
    });
    return findAll(
      search.index,
      { size: 0, track_total_hits: true, query, aggs: Object.fromEntries(aggs) },
      signal,
    );
  };
  const inside = await count(queryOf(search), () => ({}));
  const insideCount = inside.hits.total?.value ?? 0;
  const leastCount = Math.max(occurrencesCountMin, gainMin * insideCount);
  const frequent = fields.map(
    (_, at) =>
      inside.aggregations?.[`f${at}`]?.buckets?.filter((one) => one.doc_count >= leastCount) ?? [],
  );
  const others = negated(rangeOf(search.fields, search.range ?? whole));
  const rest = await count(queryOf({ ...search, range: whole }, others), (at) => {
    const include = frequent[at]?.map((bucket) => textOf(valueOf(bucket))) ?? [];
    if (include.length === 0) return undefined;
    return fields[at]?.types.includes("boolean") === true ? {} : { include };
  });
  const restCount = rest.hits.total?.value ?? 0;
  const all = fields.flatMap(({ name }, at) =>
    (frequent[at] ?? []).map((bucket): Difference => {
      const usual = rest.aggregations?.[`f${at}`]?.buckets?.find(
        ({ key }) => textOf(key) === textOf(bucket.key),
      );
      return {
        name,
        value: valueOf(bucket),
        share: bucket.doc_count / insideCount,
        restShare: (usual?.doc_count ?? 0) / restCount,
      };
    }),
  );
  const gainOf = ({ share, restShare }: Difference): number => share - restShare;
  const differences = all.filter((one) => gainOf(one) >= Math.max(gainMin, one.restShare));
  return { differences: differences.sort((a, b) => gainOf(b) - gainOf(a)), restCount };
}

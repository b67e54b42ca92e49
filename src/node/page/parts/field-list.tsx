/** All fields, each with its most frequent values. */
import type { JSX } from "preact";
import { useMemo, useState } from "preact/hooks";

import { findAll, valueOf } from "../api.js";
import type { Field } from "../model/fields.js";
import { textOf } from "../model/json.js";
import { queryOf, type Search } from "../model/search.js";
import { countText, oneLine } from "../model/text.js";
import { useLoad } from "../use-load.js";
import { ColumnButton, FilterButtons } from "./filters.js";
import { Problem } from "./problem.js";

const listedCountMax = 100;
const valuesCount = 10;

interface Props {
  readonly search: Search;
  readonly field: Field;
}

/** @param props.present The fields of the newest lines, which come first. */
export function FieldList(props: {
  readonly search: Search;
  readonly present: ReadonlySet<string>;
}): JSX.Element {
  const { search, present } = props;
  const [find, setFind] = useState("");
  const [isWide] = useState(() => matchMedia("(min-width: 48rem)").matches);
  const found = useMemo(() => {
    const all = [...search.fields.all.values()].filter(({ name }) =>
      name.toLowerCase().includes(find.toLowerCase()),
    );
    return all.sort((a, b) => Number(present.has(b.name)) - Number(present.has(a.name)));
  }, [search.fields, present, find]);
  return (
    <details class="field-list" open={isWide}>
      <summary>Fields</summary>
      <input
        type="search"
        aria-label="Find a field"
        placeholder="Find a field"
        value={find}
        onInput={(event) => {
          setFind(event.currentTarget.value);
        }}
      />
      <ul>
        {found.slice(0, listedCountMax).map((field) => (
          <FieldItem key={field.name} search={search} field={field} />
        ))}
      </ul>
      {found.length > listedCountMax && (
        <p class="quiet">
          This list omits {countText(found.length - listedCountMax, "field")}. Type a part of a name
          to find one.
        </p>
      )}
    </details>
  );
}

function FieldItem({ search, field }: Props): JSX.Element {
  const [isOpen, setOpen] = useState(false);
  return (
    <li>
      <div class="field-name">
        <button
          type="button"
          class="plain"
          aria-expanded={isOpen}
          onClick={() => {
            setOpen(!isOpen);
          }}
        >
          {oneLine(field.name)}
        </button>
        <ColumnButton name={field.name} />
      </div>
      {isOpen && field.exact !== undefined && <Values search={search} field={field} />}
      {isOpen && field.exact === undefined && (
        <p class="quiet values">Values of the type {field.types.join(" and ")} are not counted.</p>
      )}
    </li>
  );
}

function Values({ search, field }: Props): JSX.Element {
  const {
    value: found,
    failure,
    isBusy,
    retry,
  } = useLoad(search, ({ index }, signal) => {
    const aggs = { values: { terms: { field: field.exact, size: valuesCount } } };
    return findAll(
      index,
      { size: 0, track_total_hits: true, query: queryOf(search), aggs },
      signal,
    );
  });
  const {
    buckets = [],
    sum_other_doc_count: otherCount = 0,
    doc_count_error_upper_bound: errorCount = 0,
  } = found?.aggregations?.["values"] ?? {};
  return (
    <div class="values" aria-busy={isBusy}>
      {failure && <Problem failure={failure} onRetry={retry} />}
      <ul>
        {buckets.map((bucket) => (
          <li
            key={textOf(bucket.key)}
            style={{ "--share": `${(100 * bucket.doc_count) / (found?.hits.total?.value ?? 1)}%` }}
          >
            <bdi>{oneLine(textOf(valueOf(bucket)))}</bdi>
            <span class="count">
              {errorCount !== 0 && "≥ "}
              {countText(bucket.doc_count)}
            </span>
            <FilterButtons fields={search.fields} name={field.name} value={valueOf(bucket)} />
          </li>
        ))}
      </ul>
      {otherCount > 0 && <p class="quiet">{countText(otherCount)} with other values</p>}
      {found && buckets.length === 0 && (
        <p class="quiet">No match has a value that can be counted.</p>
      )}
    </div>
  );
}

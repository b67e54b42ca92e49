/** The filters of the view, and the buttons that add a filter or a column. */
import type { JSX } from "preact";

import { type Fields, filterFor, inverted, shownName } from "../model/fields.js";
import { type Scalar, textOf } from "../model/json.js";
import { oneLine } from "../model/text.js";
import { type Filter, withFilter } from "../model/view.js";
import { useView } from "../use-view.js";

export function filterText([sign, query, field, value]: Filter): string {
  const name = oneLine(shownName(field));
  if (query === "exists") return `${name} ${sign === "+" ? "exists" : "is missing"}`;
  const verbs = query === "match_phrase" ? ["contains", "lacks"] : ["is", "is not"];
  return `${name} ${verbs[sign === "+" ? 0 : 1]} ${oneLine(textOf(value))}`;
}

export function Filters(): JSX.Element | false {
  const {
    view: { filters },
    change,
  } = useView();
  return (
    filters.length > 0 && (
      <ul class="filters" aria-label="Filters">
        {filters.map((filter, at) => (
          <li key={at} class={filter[0] === "-" ? "against" : undefined}>
            <bdi>{filterText(filter)}</bdi>
            <button
              type="button"
              class="icon"
              aria-label={`Remove the filter: ${filterText(filter)}`}
              onClick={() => {
                change({ filters: filters.toSpliced(at, 1) });
              }}
            >
              ×
            </button>
          </li>
        ))}
      </ul>
    )
  );
}

export function FilterButtons(props: {
  readonly fields: Fields;
  readonly name: string;
  readonly value: Scalar;
}): JSX.Element {
  const { view, change } = useView();
  const filter = filterFor(props.fields, props.name, props.value);
  const button = (one: Filter, sign: string): JSX.Element => {
    const label = `Only lines where ${filterText(one)}`;
    const add = (): void => {
      change({ filters: withFilter(view.filters, one), context: undefined });
    };
    return (
      <button type="button" class="icon" title={label} aria-label={label} onClick={add}>
        {sign}
      </button>
    );
  };
  return (
    <span class="signs">
      {filter && button(filter, "+")}
      {filter && button(inverted(filter), "−")}
    </span>
  );
}

export function ColumnButton({ name }: { readonly name: string }): JSX.Element {
  const {
    view: { columns },
    change,
  } = useView();
  const isShown = columns.includes(name);
  const label = `Show ${oneLine(name)} as a column`;
  const toggle = (): void => {
    change({ columns: isShown ? columns.filter((one) => one !== name) : [...columns, name] });
  };
  return (
    <button
      type="button"
      class="icon"
      title={label}
      aria-label={label}
      aria-pressed={isShown}
      onClick={toggle}
    >
      <svg viewBox="0 0 12 12" aria-hidden="true">
        <path d="M1 1.5h10v9H1zM4.3 1.5v9M7.7 1.5v9" />
      </svg>
    </button>
  );
}

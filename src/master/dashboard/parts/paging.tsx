/** Filters and pages of the dashboard's lists. The master does both, so a list can be long. */
import type { JSX } from "preact";
import { useId, useState } from "preact/hooks";

import type { Page } from "../../api/dashboard/responses.js";
import { withQuery } from "../address.js";
import { number } from "../format.js";
import { type Live, useList } from "../live.js";

export interface Paged<Value> extends Live<Value> {
  readonly turnTo: (from: number) => void;
}

/** Loads one page of a list, and returns to the first page when `parameters` change. */
export function usePages<Value>(
  route: string,
  parameters: Readonly<Record<string, string | number>> = {},
): Paged<Value> {
  const list = withQuery(route, parameters);
  const [position, setPosition] = useState({ list, from: 0 });
  const from = position.list === list ? position.from : 0;
  return {
    ...useList<Value>(withQuery(route, { ...parameters, from })),
    turnTo: (next) => {
      setPosition({ list, from: next });
    },
  };
}

export function Find(props: {
  readonly label: string;
  readonly value: string;
  readonly onFind: (text: string) => void;
}): JSX.Element {
  const id = useId();
  return (
    <span class="field">
      <label for={id}>{props.label}</label>
      <input
        id={id}
        type="search"
        value={props.value}
        maxLength={200}
        autocomplete="off"
        spellcheck={false}
        onInput={(event) => {
          props.onFind(event.currentTarget.value);
        }}
      />
    </span>
  );
}

/** Buttons to page through a list, shown only if it has several pages. */
export function Pager(props: {
  readonly of: string;
  readonly page: Page<unknown>;
  readonly onTurn: (from: number) => void;
}): JSX.Element | null {
  const { of, page, onTurn } = props;
  const { from, size, count, rows } = page;
  if (count <= size && from === 0) return null;
  return (
    <nav class="pager" aria-label={`Pages of ${of}`}>
      <button
        type="button"
        disabled={from === 0}
        onClick={() => {
          onTurn(Math.max(0, from - size));
        }}
      >
        ← Back
      </button>
      <span>
        {number(rows.length === 0 ? 0 : from + 1)}–{number(from + rows.length)} of {number(count)}
      </span>
      <button
        type="button"
        disabled={from + size >= count}
        onClick={() => {
          onTurn(from + size);
        }}
      >
        More →
      </button>
    </nav>
  );
}

export function Choice<Value extends string>(props: {
  readonly label: string;
  readonly value: Value;
  /** The text of each value. */
  readonly choices: Readonly<Record<Value, string>>;
  readonly onChoose: (value: Value) => void;
}): JSX.Element {
  const id = useId();
  return (
    <span class="field">
      <label for={id}>{props.label}</label>
      <select
        id={id}
        value={props.value}
        onChange={(event) => {
          props.onChoose(event.currentTarget.value as Value);
        }}
      >
        {Object.entries<string>(props.choices).map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    </span>
  );
}

/** The lines before and after one line, from the same host and service, whatever the query. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { Refusal } from "../../../common/page/access.js";
import { findAll } from "../api.js";
import { filterFor } from "../model/fields.js";
import { valuesAt } from "../model/json.js";
import { type Line, lineOf, linesBodyOf, type Search } from "../model/search.js";
import type { Filter, Place } from "../model/view.js";
import { useLoad } from "../use-load.js";
import { useView } from "../use-view.js";
import { filterText } from "./filters.js";
import { Problem } from "./problem.js";
import { Row } from "./row.js";

interface Context {
  readonly filters: readonly Filter[];
  readonly chosen: Line;
  /** Both lists have the newest line first. */
  readonly newer: readonly Line[];
  readonly older: readonly Line[];
}

/** Numbers of lines on each side. */
const counts = [25, 100, 500];

export function ContextDialog(props: {
  readonly search: Search;
  readonly place: Place;
}): JSX.Element {
  const { search, place } = props;
  const { view, change } = useView();
  const dialog = useRef<HTMLDialogElement>(null);
  const [step, setStep] = useState(0);
  const count = counts[step] ?? 0;
  const { value, failure, isBusy, retry } = useLoad(count, (size, signal) =>
    load(search, place, size, signal),
  );
  useLayoutEffect(() => dialog.current?.showModal(), []);
  useLayoutEffect(
    () => dialog.current?.querySelector("[aria-current=true]")?.scrollIntoView({ block: "center" }),
    [value],
  );
  const row = (line: Line): JSX.Element => (
    <Row
      key={line.key}
      line={line}
      search={search}
      columns={view.columns}
      isChosen={line === value?.chosen}
    />
  );
  const onMore =
    step < counts.length - 1
      ? (): void => {
          setStep(step + 1);
        }
      : undefined;
  return (
    <dialog
      ref={dialog}
      aria-labelledby="context"
      aria-busy={isBusy}
      onClose={() => {
        change({ context: undefined });
      }}
    >
      <header>
        <h2 id="context">Context</h2>
        <span class="quiet">
          {value && (value.filters.map(filterText).join(", ") || "of all hosts and services")}
        </span>
        <button type="button" onClick={() => dialog.current?.close()}>
          Close
        </button>
      </header>
      {failure && <Problem failure={failure} onRetry={retry} />}
      {value && (
        <div class={view.wrap ? "lines wrapped" : "lines"}>
          <End side="later" isCut={value.newer.length >= count} onMore={onMore} />
          <ul>{[...value.newer, value.chosen, ...value.older].map(row)}</ul>
          <End side="earlier" isCut={value.older.length >= count} onMore={onMore} />
        </div>
      )}
    </dialog>
  );
}

function End(props: {
  readonly side: string;
  readonly isCut: boolean;
  readonly onMore: (() => void) | undefined;
}): JSX.Element {
  const { side, isCut, onMore } = props;
  if (!isCut) return <p class="end">There are no {side} lines.</p>;
  return (
    <p class="end">
      {onMore ? (
        <button type="button" onClick={onMore}>
          Show {side} lines
        </button>
      ) : (
        `For ${side} lines, open the context of the line next to this text.`
      )}
    </p>
  );
}

async function load(
  search: Search,
  place: Place,
  size: number,
  signal: AbortSignal,
): Promise<Context> {
  const { index, fields } = search;
  const find = async (
    filters: readonly Filter[],
    order: "asc" | "desc",
    after?: Place,
  ): Promise<Line[]> => {
    const body = linesBodyOf({ ...search, q: "", filters, range: undefined }, size, order);
    const { hits } = await findAll(
      index,
      { ...body, search_after: after, track_total_hits: false },
      signal,
    );
    return hits.hits.map((hit) => lineOf(hit, fields));
  };
  const [chosen] = await find(
    [
      ["+", "term", "_index", place[1]],
      ["+", "term", "_id", place[2]],
    ],
    "desc",
  );
  if (chosen === undefined) throw new Refusal(410, "this line no longer exists");
  const filters = fields.origin
    .map((name) => filterFor(fields, name, valuesAt(chosen.source, name)[0] ?? null))
    .filter((filter) => filter !== undefined);
  const [newer, older] = await Promise.all([
    find(filters, "asc", chosen.place),
    find(filters, "desc", chosen.place),
  ]);
  return { filters, chosen, newer: newer.reverse(), older };
}

/** The lines before and after one line, from the same host and service, whatever the query. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { Refusal } from "../../../common/page/access.js";
import { findAll } from "../api.js";
import { filterFor } from "../model/fields.js";
import { type Line, lineOf, linesBodyOf, type Search, usualFieldsOf } from "../model/search.js";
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
  const { wholeHost: isWholeHost } = view;
  const count = counts[step] ?? 0;
  const { value, failure, isBusy, retry } = useLoad(
    count,
    (size, signal) => load(search, { place, size, isWholeHost }, signal),
    isWholeHost,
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
      <Header context={value} onClose={() => dialog.current?.close()} />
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

function Header(props: {
  readonly context: Context | undefined;
  readonly onClose: () => void;
}): JSX.Element {
  const { context, onClose } = props;
  const {
    view: { wholeHost },
    change,
  } = useView();
  return (
    <header>
      <h2 id="context">Context</h2>
      <span class="quiet">
        {context && (context.filters.map(filterText).join(", ") || "of all hosts and services")}
      </span>
      {context?.chosen.origin.length === 2 && (
        <button
          type="button"
          aria-pressed={wholeHost}
          onClick={() => {
            change({ wholeHost: !wholeHost }, "replace");
          }}
        >
          All services
        </button>
      )}
      <button type="button" onClick={onClose}>
        Close
      </button>
    </header>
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
  { place, size, isWholeHost }: { place: Place; size: number; isWholeHost: boolean },
  signal: AbortSignal,
): Promise<Context> {
  const { index, fields } = search;
  const find = async (
    filters: readonly Filter[],
    order: "asc" | "desc",
    after?: Place,
  ): Promise<Line[]> => {
    const timed: Filter = ["+", "exists", fields.time ?? "_id", null];
    const body = linesBodyOf(
      { ...search, q: "", filters: [...filters, timed], range: undefined },
      size,
      order,
    );
    const { hits } = await findAll(
      index,
      { ...body, fields: usualFieldsOf(fields), search_after: after, track_total_hits: false },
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
  const filters = chosen.origin
    .slice(0, isWholeHost && chosen.origin.length === 2 ? 1 : 2)
    .map(([name, value]) => filterFor(fields, name, value))
    .filter((filter) => filter !== undefined);
  const [newer, older] = await Promise.all([
    find(filters, "asc", chosen.place),
    find(filters, "desc", chosen.place),
  ]);
  return { filters, chosen, newer: newer.reverse(), older };
}

/**
 * The list of lines, which loads the next page when its end comes into view.
 *
 * Invariant: a page follows only a complete page, so no line between two shown ones is missing.
 */
import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";

import { loadPage, type Page } from "../loads.js";
import { pageLinesCount, timeMsOf } from "../model/search.js";
import { countText } from "../model/text.js";
import type { Place } from "../model/view.js";
import { useLoad } from "../use-load.js";
import { useView } from "../use-view.js";
import { Problem } from "./problem.js";
import { Heads, Row } from "./row.js";

const linesCountMax = 10_000;

interface Props {
  readonly page: Page;
  /** Of this page and all before it. */
  readonly shownCount: number;
}

/** @param props.isCurrent False while the first page of another search is being loaded. */
export function Lines(props: { readonly first: Page; readonly isCurrent: boolean }): JSX.Element {
  const { first, isCurrent } = props;
  const { view } = useView();
  const visit = useRef(0);
  const key = useMemo(() => (visit.current += 1), [first]);
  useEffect(() => {
    if (!view.follow) scrollTo(0, 0);
  }, [first]);
  return (
    <>
      {first.lines.length > 0 && <Heads fields={first.search.fields} columns={view.columns} />}
      <Rows page={first} />
      {view.follow && <p class="end">Following the newest lines. Scroll to stop.</p>}
      {!view.follow && isCurrent && <End key={key} page={first} shownCount={first.lines.length} />}
    </>
  );
}

function Rows({ page }: Pick<Props, "page">): JSX.Element {
  const wanted = useView().view.columns;
  const [columns, setColumns] = useState(wanted);
  // Each page changes its columns in a separate task, so that the browser can react in between.
  useEffect(() => {
    const timer = setTimeout(setColumns, 0, wanted);
    return () => {
      clearTimeout(timer);
    };
  }, [JSON.stringify(wanted)]);
  // Most changes of the view leave the lines alone, and there can be thousands of them.
  return useMemo(
    () => (
      <ul class="page">
        {page.lines.map((line) => (
          <Row key={line.key} line={line} search={page.search} columns={columns} />
        ))}
      </ul>
    ),
    [page, columns],
  );
}

function End({ page, shownCount }: Props): JSX.Element | false {
  const { change } = useView();
  const last = page.lines.at(-1)?.place;
  if (page.gap !== undefined)
    return <p class="end">The list stops here, because some shards have not responded.</p>;
  if (last === undefined || page.isLast)
    return (
      <p class="end">{shownCount === 0 ? "Nothing matches." : "There are no more matches."}</p>
    );
  if (shownCount < linesCountMax)
    return <NextPage page={page} shownCount={shownCount} after={last} />;
  const continueHere = (): void => {
    change({ to: new Date(timeMsOf(last) + 1).toISOString() });
  };
  return (
    <p class="notice">
      The list is cut after {countText(linesCountMax, "line")}.{" "}
      {page.search.range ? (
        <button type="button" onClick={continueHere}>
          Continue from this time
        </button>
      ) : (
        "Add a word or a filter."
      )}
    </p>
  );
}

function NextPage({
  page: { search },
  shownCount,
  after,
}: Props & { readonly after: Place }): JSX.Element {
  const button = useRef<HTMLButtonElement>(null);
  const [isWanted, setWanted] = useState(false);
  const { value, failure, isBusy, retry } = useLoad(isWanted ? after : undefined, (place, signal) =>
    loadPage(
      search,
      { size: pageLinesCount - (shownCount % pageLinesCount), after: place },
      signal,
    ),
  );
  useEffect(() => {
    const onChange = (entries: IntersectionObserverEntry[]): void => {
      if (entries.some((entry) => entry.isIntersecting)) setWanted(true);
    };
    const observer = new IntersectionObserver(onChange, { rootMargin: "1000px" });
    if (button.current !== null) observer.observe(button.current);
    return () => {
      observer.disconnect();
    };
  }, []);
  if (failure !== undefined && !isBusy)
    return <Problem failure={failure} effect="The list stops here." onRetry={retry} />;
  if (value === undefined) {
    return (
      <p class="end" aria-busy={isBusy}>
        <button
          ref={button}
          type="button"
          onClick={() => {
            setWanted(true);
          }}
        >
          {isBusy ? "Loading …" : "More lines"}
        </button>
      </p>
    );
  }
  return (
    <>
      <Rows page={value} />
      <End page={value} shownCount={shownCount + value.lines.length} />
    </>
  );
}

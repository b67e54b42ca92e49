/** Root component of the search page. */
import type { JSX } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";

import { namesIn } from "./model/json.js";
import { ContextDialog } from "./parts/context.js";
import { Differences } from "./parts/differences.js";
import { FieldList } from "./parts/field-list.js";
import { Filters } from "./parts/filters.js";
import { Histogram } from "./parts/histogram.js";
import { Lines } from "./parts/lines.js";
import { Notices } from "./parts/notices.js";
import { QueryBox } from "./parts/query-box.js";
import { SourceBox, SourceList, useSources } from "./parts/sources.js";
import { TimeBox } from "./parts/time-box.js";
import { Toolbar } from "./parts/toolbar.js";
import { useKeptFocus } from "./use-kept-focus.js";
import { type Results, useSearch } from "./use-search.js";
import { useAddress, useView, ViewContext } from "./use-view.js";

/** The fields of so many lines come first in the list of fields. */
const sampledLinesCount = 20;

export function App(): JSX.Element {
  const controls = useAddress();
  const { view, round } = controls;
  const results = useSearch(controls);
  const sources = useSources(round);
  useEffect(() => {
    document.title = [view.q, view.index || "Search", "Quidditch"].filter(Boolean).join(" – ");
  }, [view.q, view.index]);
  return (
    <ViewContext.Provider value={controls}>
      <header class="bar">
        <h1>
          <a href="#">Quidditch</a>
        </h1>
        <SourceBox sources={sources.value} />
        {view.index !== "" && <QueryBox search={results.search} failure={results.page.failure} />}
        {results.search !== undefined && <TimeBox fields={results.search.fields} />}
        <Filters />
      </header>
      {view.index === "" ? <SourceList sources={sources} /> : <Findings results={results} />}
    </ViewContext.Provider>
  );
}

function Findings({ results }: { readonly results: Results }): JSX.Element {
  const { types, search, page, summary } = results;
  const { view, change } = useView();
  const list = useRef<HTMLElement>(null);
  useKeptFocus(list);
  const present = useMemo(
    () => namesIn(page.value?.lines.slice(0, sampledLinesCount).map(({ source }) => source) ?? []),
    [page.value],
  );
  const isBusy = types.isBusy || page.isBusy || summary.isBusy;
  return (
    <main class="findings" aria-busy={isBusy} data-old={page.isBusy && !view.follow}>
      <button type="button" class="skip" onClick={() => list.current?.focus()}>
        Skip to the lines
      </button>
      <Notices results={results} />
      {page.value !== undefined && search !== undefined && (
        <>
          <Toolbar search={page.value.search} summary={summary} />
          {search.range !== undefined && <Histogram summary={summary.value} />}
          {view.around && summary.value?.search.range && (
            <Differences search={summary.value.search} around={view.around} present={present} />
          )}
          <div class="columns">
            <FieldList search={page.value.search} present={present} />
            <section
              ref={list}
              class={view.wrap ? "lines wrapped" : "lines"}
              tabIndex={-1}
              aria-label="Lines"
              onClick={() => {
                change({ follow: false }, "replace");
              }}
            >
              <Lines first={page.value} isCurrent={!page.isBusy && !page.failure} />
            </section>
          </div>
          {view.context && (
            <ContextDialog
              key={JSON.stringify(view.context)}
              search={search}
              place={view.context}
            />
          )}
        </>
      )}
    </main>
  );
}

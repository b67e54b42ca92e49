/** Runs the search of the view, and repeats it while the page follows new lines. */
import { useEffect, useMemo, useState } from "preact/hooks";

import { nowMs } from "./api.js";
import { loadPage, loadSummary, loadTypes, type Page, type Summary, type Types } from "./loads.js";
import { fieldsOf } from "./model/fields.js";
import { firstLinesCount, pageLinesCount, type Search } from "./model/search.js";
import { resolved } from "./model/times.js";
import { type Loaded, useLoad } from "./use-load.js";
import type { Controls } from "./use-view.js";

export interface Results {
  readonly types: Loaded<Types>;
  readonly search: Search | undefined;
  readonly page: Loaded<Page>;
  readonly summary: Loaded<Summary>;
}

const followMs = 2000;

export function useSearch({ view, round, change }: Controls): Results {
  const { index, q, filters, utc, from, to, time, follow } = view;
  const [tick, setTick] = useState(0);
  const types = useLoad(index === "" ? undefined : index, loadTypes, round);
  const known = types.value?.index === index ? types.value.types : undefined;
  const fields = useMemo(() => known && fieldsOf(known, time), [known, time]);
  const search = useMemo((): Search | undefined => {
    if (fields === undefined) return undefined;
    const atMs = nowMs();
    const range = { fromMs: resolved(from, atMs), toMs: resolved(to, atMs) };
    return { index, q, filters, utc, fields, range: fields.time === undefined ? undefined : range };
  }, [fields, q, JSON.stringify(filters), utc, from, to, tick]);
  const size = follow ? pageLinesCount : firstLinesCount;
  const page = useLoad(search, (one, signal) => loadPage(one, { size }, signal));
  // The histogram would compete with the first lines for the threads of the nodes.
  const summary = useLoad(page.value?.search, loadSummary);

  // Each round replaces the first page. So a late line appears in its place, and memory stays flat.
  const isIdle = !types.isBusy && !page.isBusy && !summary.isBusy;
  useEffect(() => {
    if (!follow || !isIdle) return undefined;
    const timer = setTimeout(setTick, followMs, tick + 1);
    return () => {
      clearTimeout(timer);
    };
  }, [follow, isIdle, tick]);
  useEffect(() => {
    if (!follow) return undefined;
    const stop = (): void => {
      if (scrollY > 0) change({ follow: false }, "replace");
    };
    scrollTo(0, 0);
    addEventListener("scroll", stop);
    return () => {
      removeEventListener("scroll", stop);
    };
  }, [follow]);
  return { types, search, page, summary };
}

/** Runs the search of the view, and repeats it while the page follows new lines. */
import { useEffect, useMemo, useRef, useState } from "preact/hooks";

import { nowMs } from "./api.js";
import {
  loadFollowed,
  loadPage,
  loadSummary,
  loadTypes,
  type Page,
  type Summary,
  type Types,
} from "./loads.js";
import { fieldsOf } from "./model/fields.js";
import { firstLinesCount, type Search } from "./model/search.js";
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
/** After so many rounds, the page also looks for new fields. */
const roundsPerMappingCount = 15;

export function useSearch({ view, round, change }: Controls): Results {
  const { index, q, filters, utc, from, to, time, follow } = view;
  const [tick, setTick] = useState(0);
  const types = useLoad(index === "" ? undefined : index, loadTypes, round);
  const known = types.value?.index === index ? types.value.types : undefined;
  const fields = useMemo(() => known && fieldsOf(known, time), [known, time]);
  const subject = JSON.stringify([index, q, filters, utc, from, to, time, round]);
  const search = useMemo((): Search | undefined => {
    if (fields === undefined) return undefined;
    const atMs = nowMs();
    const range = { fromMs: resolved(from, atMs), toMs: resolved(to, atMs) };
    return { index, q, filters, utc, fields, range: fields.time === undefined ? undefined : range };
    // A new round first loads the fields.
  }, [fields, JSON.stringify([q, filters, utc, from, to]), tick]);
  const page = useFirstPage(search, subject, follow);
  // The histogram would compete with the first lines for the threads of the nodes.
  const summary = useLoad(page.value?.search, loadSummary);

  // Each round replaces the first page. So a late line appears in its place, and memory stays flat.
  const isIdle = !types.isBusy && !page.isBusy && !summary.isBusy;
  // A new index gets its field for the time only with its first line.
  const hasTime = fields?.time !== undefined;
  const timelessRoundsCount = useRef(0);
  useEffect(() => {
    if (!follow) timelessRoundsCount.current = 0;
    if (!follow || !isIdle) return undefined;
    const timer = setTimeout(() => {
      const isTimeless = !hasTime && !types.failure && (page.value?.lines.length ?? 0) > 0;
      timelessRoundsCount.current = isTimeless ? timelessRoundsCount.current + 1 : 0;
      // In the first such round, the fields can be older than the line.
      if (timelessRoundsCount.current > 1) {
        change({ follow: false }, "replace");
        return;
      }
      if (types.failure || !hasTime || tick % roundsPerMappingCount === roundsPerMappingCount - 1)
        types.retry();
      setTick(tick + 1);
    }, followMs);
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

/** A round of following that fails, or that ends after the person has stopped, changes no line. */
function useFirstPage(search: Search | undefined, subject: string, follow: boolean): Loaded<Page> {
  const shown = useRef<{ subject: string; page: Page }>(undefined);
  const isFollowing = useRef(follow);
  isFollowing.current = follow;
  const earlier = shown.current?.subject === subject ? shown.current.page : undefined;
  const loaded = useLoad(search, async (one, signal) => {
    const page = await (follow
      ? loadFollowed(one, signal)
      : loadPage(one, { size: firstLinesCount }, signal));
    const hasStopped = follow && !isFollowing.current;
    if (hasStopped && earlier !== undefined && earlier.lines.length > 0) return earlier;
    shown.current = { subject, page };
    return page;
  });
  const value = loaded.value ?? (loaded.failure && earlier);
  return { ...loaded, value: value?.search.index === search?.index ? value : undefined };
}

/** Writes the response to a search as text, so that documents keep their exact form. */
import type { Steps } from "../../../common/base/steps.js";
import { largeTextLength } from "../limits.js";
import type { FoundHit } from "../requests/best-hits.js";
import { shardCountsOf } from "../requests/search-failures.js";
import type { Found, SearchDeps } from "../requests/searches.js";
import { runSliced } from "../requests/sliced.js";
import { withItems } from "./responses.js";
import type { RouteResponse } from "./route.js";
import type { SearchOptions } from "./search-options.js";
import { wholeSource } from "./source-filter.js";

const hitsPerStepCount = 64;

/** @param first The first members of the response. */
export async function searchResponseOf(
  found: Found & { readonly aggregations?: string | undefined },
  options: SearchOptions,
  first: object,
  deps: SearchDeps,
): Promise<RouteResponse> {
  const page = found.hits.slice(options.from);
  const isParsed = options.filter !== false && options.filter !== wholeSource;
  const isLarge = isParsed && page.some(({ source = "" }) => source.length > largeTextLength);
  const hits = await runSliced(hitTexts(page, options), deps.clock, isLarge);
  const isLate = found.failures.some(({ error }) => error.type === "timeout_exception");
  const head = { ...first, timed_out: isLate, _shards: shardCountsOf(found) };
  const middle = found.aggregations === undefined ? "" : `"aggregations":${found.aggregations},`;
  const end = JSON.stringify({ ...hitsHeadOf(found, options), hits: [] });
  return withItems(`${JSON.stringify(head).slice(0, -1)},${middle}"hits":${end}}`, hits);
}

export function hitsHeadOf(
  found: Pick<Found, "total" | "hits" | "shardsCount">,
  options: SearchOptions,
): object {
  const bestScore = options.isSortedByScore ? found.hits[0]?.score : undefined;
  return {
    total: totalOf(found.total, options),
    max_score: found.shardsCount === 0 ? 0 : (bestScore ?? null),
  };
}

function totalOf(total: number, { trackedCount, isTotalNumber }: SearchOptions): unknown {
  if (trackedCount === undefined) return isTotalNumber ? -1 : undefined;
  if (isTotalNumber) return total;
  return { value: Math.min(total, trackedCount), relation: total > trackedCount ? "gte" : "eq" };
}

export function* hitTexts(hits: readonly FoundHit[], options: SearchOptions): Steps<string[]> {
  const texts: string[] = [];
  const { filter } = options;
  for (const hit of hits) {
    const { source = "{}" } = hit;
    const selected = filter === wholeSource ? source : filter && (yield* filter(source));
    if (texts.push(hitText(hit, selected, options)) % hitsPerStepCount === 0) yield;
  }
  return texts;
}

function hitText(hit: FoundHit, source: string | false, options: SearchOptions): string {
  let text = `{"_index":${JSON.stringify(hit.indexName)}`;
  if (options.hasIds) text += `,"_id":${JSON.stringify(hit.id)}`;
  if (options.hasVersions) text += `,"_version":${hit.version}`;
  if (options.hasSequences) text += `,"_seq_no":${hit.sequence},"_primary_term":${hit.term}`;
  text += `,"_score":${String(hit.score)}`;
  if (hit.ignored !== undefined) text += `,"_ignored":${JSON.stringify(hit.ignored)}`;
  if (!options.isSortedByScore) text += `,"sort":${JSON.stringify(hit.sort)}`;
  if (hit.details !== undefined) text += `,${hit.details.slice(1, -1)}`;
  return source === false ? `${text}}` : `${text},"_source":${source}}`;
}

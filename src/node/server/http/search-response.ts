/** Writes the response to a search as text, so that documents keep their exact form. */
import type { Steps } from "../../../common/base/steps.js";
import type { ClusterView } from "../../library/routing/cluster-view.js";
import type { ShardRequest } from "../../search/queries/messages.js";
import { largeTextLength } from "../limits.js";
import type { FoundHit } from "../requests/best-hits.js";
import { withMappedFilter } from "../requests/mapped-source.js";
import { shardCountsOf } from "../requests/search-failures.js";
import type { Found, SearchDeps } from "../requests/searches.js";
import { runSliced } from "../requests/sliced.js";
import { withItems } from "./responses.js";
import type { RouteResponse } from "./route.js";
import type { SearchOptions } from "./search-options.js";
import { type SourceFilter, wholeSource } from "./source-filter.js";

type Indices = { readonly view: Pick<ClusterView, "indices"> };

const hitsPerStepCount = 64;

/** @param first The first members of the response. */
export async function searchResponseOf(
  found: Found & { readonly aggregations?: string | undefined },
  options: SearchOptions,
  first: object,
  deps: SearchDeps & Indices,
): Promise<RouteResponse> {
  const page = found.hits.slice(options.from);
  const isLarge = page.some(
    (hit) =>
      (hit.source?.length ?? 0) > largeTextLength && filterFor(hit, options, deps) !== wholeSource,
  );
  const hits = await runSliced(hitTexts(page, options, deps), deps.clock, isLarge);
  const isLate = found.failures.some(({ error }) => error.type === "timeout_exception");
  const head = {
    ...first,
    timed_out: isLate,
    ...terminationOf(found, options.shardRequest),
    _shards: shardCountsOf(found),
  };
  const middle = found.aggregations === undefined ? "" : `"aggregations":${found.aggregations},`;
  const end = JSON.stringify({ ...hitsHeadOf(found, options), hits: [] });
  return withItems(`${JSON.stringify(head).slice(0, -1)},${middle}"hits":${end}}`, hits);
}

export function terminationOf({ isTerminated }: Found, request: ShardRequest): object | undefined {
  return request.terminatesAfter === undefined
    ? undefined
    : { terminated_early: isTerminated === true };
}

export function hitsHeadOf(
  found: Pick<Found, "total" | "hits" | "shardsCount" | "scoreMax">,
  options: SearchOptions,
): object {
  const bestScore = options.isSortedByScore ? found.hits[0]?.score : found.scoreMax;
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

function filterFor(
  { indexName }: FoundHit,
  options: SearchOptions,
  { view }: Indices,
): SourceFilter {
  const { filter, hasWholeSources } = options;
  return hasWholeSources ? filter : withMappedFilter(filter, view.indices.get(indexName));
}

export function* hitTexts(
  hits: readonly FoundHit[],
  options: SearchOptions,
  deps: Indices,
): Steps<string[]> {
  const texts: string[] = [];
  for (const hit of hits) {
    const filter = filterFor(hit, options, deps);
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

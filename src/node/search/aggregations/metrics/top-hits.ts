/** `top_hits`: the first documents of a bucket. The code for the hits of a search does the work. */
import type { Aggregation, Context } from "../core/aggregation.js";
import type { Options } from "../core/options.js";
import { topHitsCountMax } from "../limits.js";

const hitKeys = ["_source", "fields", "docvalue_fields", "stored_fields", "script_fields"];
const switchKeys = ["version", "seq_no_primary_term", "explain", "track_scores"];

export function topHits(options: Options, { needs, parents }: Context): Aggregation<string> {
  options.allow("from", "size", "sort", "highlight", ...hitKeys, ...switchKeys);
  const [from, size] = [options.integer("from", 0) ?? 0, options.integer("size", 0) ?? 3];
  if (from + size > topHitsCountMax) {
    throw options.invalid(
      `from + size must be less than or equal to: [${topHitsCountMax}] but was [${from + size}]`,
    );
  }
  const body = { ...options.json, from, size };
  const position = needs.hits.push({ body, isGlobal: parents.includes("global") }) - 1;
  return {
    type: "top_hits",
    evaluate(documents, scope) {
      const found = scope.findHits(position, documents);
      scope.budget.addResult(found.length);
      return found;
    },
    *merge(summaries, { mergeHits }) {
      return { hits: mergeHits && (yield* mergeHits(position, summaries)) };
    },
  };
}

/** `filters`: a bucket for each query, and optionally one for the other documents. */
import { objectSteps } from "../../../../common/base/large-json.js";
import { without } from "../../matching/slots.js";
import type { Aggregation, Context, Documents, Result, ShardScope } from "../core/aggregation.js";
import { type Bucket, bucketOf, compareValues, mergeBucket } from "../core/buckets.js";
import { selected } from "../core/groups.js";
import type { Options } from "../core/options.js";

export function filters(options: Options, context: Context): Aggregation<readonly Bucket[]> {
  options.allow("filters", "other_bucket", "other_bucket_key");
  const isKeyed = !Array.isArray(options.json["filters"]);
  const entries = isKeyed
    ? Object.entries(options.object("filters").json)
    : options.list("filters").map((query) => ["", query] as const);
  if (entries.length === 0) throw options.invalid("[filters] cannot be empty.");
  if (isKeyed) options.countItems(entries.length);
  entries.sort(([one], [other]) => compareValues(one, other));
  const positions = entries.map(([, query]) => context.needs.queries.push(query) - 1);
  const names = entries.map(([name]) => name);
  const hasOther = options.flag("other_bucket") ?? options.has("other_bucket_key");
  if (hasOther) names.push(options.text("other_bucket_key") ?? "_other_");
  const children = context.children();
  return {
    type: "filters",
    evaluate(documents, scope) {
      const { budget } = scope;
      budget.addBuckets(names.length);
      const buckets = positions.map((position) =>
        budget.releasing(() => bucketOf(children, scope.matching(position, documents), scope)),
      );
      if (!hasOther) return buckets;
      const others = positions.reduce(
        (rest, position) => budget.releasing(() => notMatching(position, rest, scope)),
        documents,
      );
      return [...buckets, bucketOf(children, others, scope)];
    },
    *merge(summaries, scope) {
      scope.budget.addBuckets(names.length);
      const results: [string, Result][] = [];
      for (const [at, name] of names.entries()) {
        scope.budget.addResult(name.length);
        const buckets = summaries.map((all): Bucket => all[at] ?? [0]);
        results.push([name, yield* mergeBucket({}, children, buckets, scope)]);
      }
      return { buckets: isKeyed ? yield* objectSteps(results) : results.map(([, one]) => one) };
    },
  };
}

function notMatching(position: number, documents: Documents, scope: ShardScope): Documents {
  return selected(documents, scope, (piece) => {
    const [matches] = scope.matching(position, [piece]);
    return matches === undefined ? piece.slots : without(piece.slots, matches.slots);
  });
}

/** `filter`, `missing` and `global`, which have one bucket each. */
import type { Aggregation, Context, Documents, ShardScope } from "../core/aggregation.js";
import { type Bucket, bucketOf, mergeBucket } from "../core/buckets.js";
import { withoutValues } from "../core/groups.js";
import type { Options } from "../core/options.js";
import { readerOfMembers } from "../core/paths.js";
import { anyValues, sourceKeys, sourceOf } from "../core/source.js";

export function filter(options: Options, context: Context): Aggregation {
  const position = context.needs.queries.push(options.json) - 1;
  return singleBucket("filter", context, (documents, scope) => scope.matching(position, documents));
}

export function missing(options: Options, context: Context): Aggregation {
  const source = sourceOf(options.allow(...sourceKeys), context.needs.sources, anyValues);
  return singleBucket("missing", context, (documents, scope) =>
    withoutValues(documents, scope.fieldOf(source), scope),
  );
}

export function globalBucket(options: Options, context: Context): Aggregation {
  options.allow();
  if (context.parents.length > 0) throw options.invalid("it must be at the top level");
  return singleBucket("global", context, (_, scope) => scope.allDocuments());
}

function singleBucket(
  type: string,
  context: Context,
  select: (documents: Documents, scope: ShardScope) => Documents,
): Aggregation<Bucket> {
  const children = context.children();
  return {
    type,
    readerOf: (key) => readerOfMembers("doc_count")(key === "_count" ? undefined : key),
    evaluate: (documents, scope) => bucketOf(children, select(documents, scope), scope),
    merge: (buckets, scope) => mergeBucket({}, children, buckets, scope),
  };
}

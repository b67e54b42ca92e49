/** `composite`: pages through all combinations of values, in the order of their keys. */
import { objectOf } from "../../../../common/base/large-json.js";
import { mapSteps } from "../../../../common/base/steps.js";
import { type Key, keyAfter } from "../../fields/keys.js";
import type { Aggregation, Context, Documents, Result, ShardScope } from "../core/aggregation.js";
import { bucketOf, bucketsByKey, firstSteps, type KeyedBucket } from "../core/buckets.js";
import { mergeBucket } from "../core/buckets.js";
import { documentsByKey, type Groups, groupsOf, withoutValues } from "../core/groups.js";
import { withValues } from "../core/groups.js";
import type { Options } from "../core/options.js";
import { compareIn, type Dimension, dimensionsOf, shownOf } from "./composite-sources.js";

/** Null stands for the documents without a value. */
type Tuple = readonly (Key | null)[];

interface Page {
  readonly dimensions: readonly Dimension[];
  readonly size: number;
  readonly scope: ShardScope;
  /** Each key is the JSON of a tuple. */
  readonly buckets: KeyedBucket<string>[];
  readonly add: (tuple: Tuple, documents: Documents) => void;
}

export function composite(options: Options, context: Context): Aggregation<KeyedBucket<string>[]> {
  options.allow("sources", "size", "after");
  const parent = context.parents.find((type) => type !== "filter");
  if (parent !== undefined) {
    throw options.invalid(
      `[composite] aggregation cannot be used with a parent aggregation of type: [${parent}]; ` +
        "add the field of the parent to [sources]",
    );
  }
  const dimensions = dimensionsOf(options, context);
  const size = options.integer("size", 1) ?? 10;
  const children = context.children();
  return {
    type: "composite",
    evaluate(documents, scope) {
      scope.budget.requireBuckets(size);
      const buckets: KeyedBucket<string>[] = [];
      const add: Page["add"] = (tuple, some) => {
        const key = JSON.stringify(tuple);
        scope.budget.addBuckets(1);
        scope.budget.addResult(key.length);
        buckets.push([key, bucketOf(children, some, scope)]);
      };
      const after = options.has("after")
        ? dimensions.map(({ afterKeyOf, source }) => afterKeyOf(scope.formatOf(source)))
        : undefined;
      // Otherwise, all combinations of the earlier fields could be visited in vain.
      const required = dimensions.slice(1).filter(({ missing }) => missing === undefined);
      const fields = required.map(({ source }) => scope.fieldOf(source));
      fill(
        { dimensions, size, scope, buckets, add },
        [],
        withValues(documents, fields, scope),
        after,
      );
      return buckets;
    },
    *merge(summaries, scope) {
      const all = yield* mapSteps([...(yield* bucketsByKey(summaries))], ([key, buckets]) => ({
        tuple: JSON.parse(key) as Tuple,
        buckets,
      }));
      scope.budget.addBuckets(Math.min(size, all.length));
      const first = yield* firstSteps(all, (a, b) => compare(dimensions, a.tuple, b.tuple), size);
      const results: Result[] = [];
      for (const { tuple, buckets } of first) {
        const entries = dimensions.map(({ name, source }, at) => {
          const shown = shownOf(tuple[at] ?? null, source, scope.formatOf(source));
          scope.budget.addResult(name.length + String(shown).length);
          return [name, shown] as const;
        });
        results.push(yield* mergeBucket({ key: objectOf(entries) }, children, buckets, scope));
      }
      const last = results.at(-1);
      return { ...(last && { after_key: last["key"] }), buckets: results };
    },
  };
}

function compare(dimensions: readonly Dimension[], one: Tuple, other: Tuple): number {
  const at = one.findIndex((key, position) => key !== other[position]);
  const dimension = dimensions[at];
  return dimension === undefined ? 0 : compareIn(dimension, one[at] ?? null, other[at] ?? null);
}

/** @param after Defined only while it begins with `start`. */
function fill(page: Page, start: Tuple, documents: Documents, after: Tuple | undefined): void {
  const { scope, buckets, size } = page;
  const dimension = page.dimensions[start.length];
  if (documents.length === 0 || buckets.length === size) return;
  if (dimension === undefined) {
    if (after === undefined) page.add(start, documents);
    return;
  }
  const field = scope.fieldOf(dimension.source);
  const bound = after?.[start.length];
  const visit = (key: Key | null, some: Documents): void => {
    if (bound !== undefined && compareIn(dimension, key, bound) < 0) return;
    scope.budget.releasing(() => {
      fill(page, [...start, key], some, key === bound ? after : undefined);
    });
  };
  if (dimension.missing === "first") visit(null, withoutValues(documents, field, scope));
  if (bound !== null || dimension.missing === "first") {
    const groups = groupsOf(documents, field, scope, dimension.round);
    visitKeys(page, { groups, dimension, from: bound ?? undefined }, visit);
  }
  if (dimension.missing === "last") visit(null, withoutValues(documents, field, scope));
}

interface Walk {
  readonly groups: Groups;
  readonly dimension: Dimension;
  readonly from: Key | undefined;
}

const batchKeysCountMax = 4096;

/** Visits the keys in their order until the page is full. A key need not add a bucket. */
function visitKeys(page: Page, walk: Walk, visit: (key: Key, some: Documents) => void): void {
  let { from } = walk;
  let count = Math.min(page.size - page.buckets.length + 1, batchKeysCountMax);
  do {
    const keys = nextKeys({ ...walk, from }, count + 1);
    page.scope.budget.releasing(() => {
      for (const [key, some] of documentsByKey(walk.groups, keys.slice(0, count))) visit(key, some);
    });
    from = keys[count];
    count = Math.min(2 * count, batchKeysCountMax);
  } while (from !== undefined && page.buckets.length < page.size);
}

function nextKeys({ groups, dimension, from }: Walk, count: number): Key[] {
  const { sign } = dimension;
  let keys: Key[] = [];
  for (const one of groups) {
    let at = sign > 0 ? 0 : one.length - 1;
    if (from !== undefined) {
      at = sign > 0 ? one.countBefore(from) : one.countBefore(keyAfter(from)) - 1;
    }
    const all = new Set(keys);
    for (let left = count; left > 0 && at >= 0 && at < one.length; left--, at += sign) {
      const key = one.keyAt(at);
      if (compareIn(dimension, key, keys[count - 1] ?? key) > 0) break;
      all.add(key);
    }
    keys = [...all].sort((a, b) => compareIn(dimension, a, b)).slice(0, count);
  }
  return keys;
}

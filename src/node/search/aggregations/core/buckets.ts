/** Evaluates and merges the sub-aggregations of a bucket. */
import { setMember } from "../../../../common/base/large-json.js";
import type { Steps } from "../../../../common/base/steps.js";
import type { Children, Documents, MergeScope, Named, Result, ShardScope } from "./aggregation.js";

/** The number of documents, and the summary of each sub-aggregation, if there are any. */
export type Bucket = readonly [count: number, summaries?: readonly unknown[]];
export type KeyedBucket<Key> = readonly [key: Key, bucket: Bucket];

/** A term has become a winner after the winners were chosen. The search must be repeated. */
export class MissingInnerError extends Error {}

const bytesPerSummary = 16;
const bytesPerMember = 24;
const bucketsPerStepCount = 256;

export function summariesOf(
  children: Children,
  documents: Documents,
  scope: ShardScope,
): unknown[] {
  return children.aggregations.map(({ body }) => {
    scope.budget.addResult(bytesPerSummary);
    return scope.budget.releasing(() => body.evaluate(documents, scope));
  });
}

export function bucketOf(children: Children, documents: Documents, scope: ShardScope): Bucket {
  const count = scope.countOf(documents);
  return isLeaf(children) ? [count] : [count, summariesOf(children, documents, scope)];
}

/** True if a bucket needs only the number of its documents. */
export function isLeaf({ aggregations }: Children): boolean {
  return aggregations.length === 0;
}

export function totalOf(buckets: readonly Bucket[]): number {
  return buckets.reduce((sum, [count]) => sum + count, 0);
}

export function summariesAt(buckets: readonly Bucket[], position: number): unknown[] {
  return buckets.map(([, all]) => all?.[position]).filter((summary) => summary !== undefined);
}

/** Adds `doc_count` and the sub-aggregations to `result`, and returns it. */
export function* mergeBucket(
  result: Result,
  children: Children,
  buckets: readonly Bucket[],
  scope: MergeScope,
): Steps<Result> {
  result["doc_count"] = totalOf(buckets);
  scope.budget.addResult(bytesOf(result));
  if (!isLeaf(children)) yield* mergeChildren(result, children, buckets, scope);
  yield;
  return result;
}

export function* mergeChildren(
  target: Result,
  { aggregations }: Children,
  buckets: readonly Bucket[],
  scope: MergeScope,
): Steps<void> {
  for (const [at, named] of aggregations.entries()) {
    if (scope.mergeHits === undefined && named.body.readerOf === undefined) continue;
    addResult(target, named, yield* named.body.merge(summariesAt(buckets, at), scope), scope);
  }
}

export function addResult(target: Result, named: Named, result: Result, scope: MergeScope): void {
  const { body, meta, name } = named;
  scope.budget.addResult(named.bytes + bytesOf(result));
  const type = scope.hasTypedKeys && "typeOf" in body ? body.typeOf(result, scope) : body.type;
  setMember(target, memberNameOf(type, name, scope), meta ? { meta, ...result } : result);
}

export function memberNameOf(type: string, name: string, { hasTypedKeys }: MergeScope): string {
  return hasTypedKeys ? `${type}#${name}` : name;
}

/** Omits the contents of objects and lists. */
function bytesOf(result: Result): number {
  let bytes = 0;
  for (const value of Object.values(result)) {
    bytes += bytesPerMember + (typeof value === "string" ? value.length : 0);
  }
  return bytes;
}

/** Collects the buckets with the same key from the lists of all shards. */
export function* bucketsByKey<Key>(
  lists: readonly (readonly KeyedBucket<Key>[])[],
  convert: (key: Key) => Key = (key) => key,
): Steps<Map<Key, Bucket[]>> {
  const all = new Map<Key, Bucket[]>();
  let count = 0;
  for (const list of lists) {
    for (const [given, bucket] of list) {
      const key = convert(given);
      const known = all.get(key);
      if (known === undefined) all.set(key, [bucket]);
      else known.push(bucket);
      if (++count % bucketsPerStepCount === 0) yield;
    }
  }
  return all;
}

/** Returns the first items in an order. It is a merge sort, because that can pause. */
export function* firstSteps<Item>(
  items: readonly Item[],
  compare: (one: Item, other: Item) => number,
  countMax: number = items.length,
): Steps<Item[]> {
  yield;
  if (items.length <= 8 * bucketsPerStepCount) return items.toSorted(compare).slice(0, countMax);
  const left = yield* firstSteps(items.slice(0, items.length >> 1), compare, countMax);
  const right = yield* firstSteps(items.slice(items.length >> 1), compare, countMax);
  // The built-in sort only merges two sorted halves.
  return left.concat(right).sort(compare).slice(0, countMax);
}

export function compareValues<Value extends string | number>(one: Value, other: Value): number {
  if (one === other) return 0;
  return one < other ? -1 : 1;
}

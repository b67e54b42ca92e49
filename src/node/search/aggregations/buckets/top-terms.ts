/**
 * Selects the buckets of `terms` and `multi_terms`. A shard counts all terms first, and evaluates
 * the sub-aggregations only for those that it sends. If it has few terms, it sends all of them,
 * which makes the merged result exact.
 */
import { runToEnd, type Steps, mapSteps } from "../../../../common/base/steps.js";
import type { Key } from "../../fields/keys.js";
import type { Aggregation, Children, Context, Documents } from "../core/aggregation.js";
import type { MergeScope, Result, ShardScope, SliceCheck } from "../core/aggregation.js";
import {
  type Bucket,
  bucketOf,
  bucketsByKey,
  firstSteps,
  isLeaf,
  MissingInnerError,
} from "../core/buckets.js";
import { type KeyedBucket, mergeBucket, summariesAt, totalOf } from "../core/buckets.js";
import type { Options } from "../core/options.js";
import { exactTermsCountMax } from "../limits.js";
import type { Selected } from "./frequent-keys.js";
import { type Order, orderOf, type Ranked } from "./order.js";

/** The terms of some documents. */
export interface Terms {
  forEach(use: (count: number, key: Key) => void): void;
  /** A faster way for the usual order, which can decline. */
  mostFrequent?(countMax: number): Selected | undefined;
  documentsOf(keys: readonly Key[]): ReadonlyMap<Key, Documents>;
}

export interface TermsKind {
  /** @param uncounted Their terms are listed even if no other document has them. */
  termsOf(documents: Documents, uncounted: Documents, scope: ShardScope): Terms;
  /** Returns true if the shard is known to have at most so many terms. */
  hasFewTerms?(countMax: number, ...shard: Parameters<SliceCheck>): boolean;
  /** Returns the members of a bucket that show its key. */
  describe(key: Key, scope: MergeScope): Result;
}

interface Summary {
  readonly buckets: readonly KeyedBucket<Key>[];
  readonly otherCount: number;
  /** The highest count of a term that was not sent but could matter, or -1 if it is unknown. */
  readonly error: number;
}

interface Selection extends TermsKind {
  readonly children: Children;
  readonly order: Order;
  readonly size: number;
  readonly shardSize: number;
  readonly countMin: number;
  readonly shardCountMin: number;
  /** True if no bucket of the response can follow the first `size` ones of a shard. */
  readonly isDecidedByShard: boolean;
  readonly showsErrors: boolean;
  /** Its position in {@link Needs.deferrable}, if it is there. */
  readonly position: number | undefined;
}

export const topTermsKeys: readonly string[] = [
  "size",
  "shard_size",
  "min_doc_count",
  "shard_min_doc_count",
  "order",
  "show_term_doc_count_error",
  "collect_mode",
];

const bytesPerTerm = 80;
const slicedTermsCountMax = 1000;
const batchTermsCount = 2 ** 14;

export function topTerms(
  options: Options,
  context: Context,
  kind: TermsKind,
): Pick<Aggregation, "evaluate" | "merge"> {
  options.choice("collect_mode", ["depth_first", "breadth_first"]);
  const children = context.children();
  const order = orderOf(options, children, ["_count", -1]);
  const size = options.integer("size", 1) ?? 10;
  const countMin = options.integer("min_doc_count", 0) ?? 1;
  const shardCountMin = Math.min(countMin, options.integer("shard_min_doc_count", 0) ?? 0);
  const { needs, parents } = context;
  const isDeferrable = parents.length === 0 && !isLeaf(children) && !order.hasMetrics;
  needs.readsOthers ||= countMin === 0;
  const selection: Selection = {
    position: isDeferrable ? needs.deferrable.length : undefined,
    ...kind,
    children,
    order,
    size,
    shardSize: Math.max(size, options.integer("shard_size", 1) ?? Math.floor(1.5 * size + 10)),
    countMin,
    shardCountMin: context.isFinal ? countMin : shardCountMin,
    isDecidedByShard: context.isFinal || (order.by === "key" && countMin <= 1),
    showsErrors: options.flag("show_term_doc_count_error") === true,
  };
  addSliceCheck(selection, context);
  if (isDeferrable) {
    const winnersOf = (summaries: readonly Summary[]): Steps<Key[]> =>
      winnersIn(selection, summaries);
    needs.deferrable.push({ name: options.owner.name, winnersOf });
  }
  return {
    evaluate: (documents, scope) => evaluate(selection, documents, scope),
    merge: (summaries: readonly Summary[], scope) => merge(selection, summaries, scope),
  };
}

/** Each slice must send all its terms, which is cheap only without inner aggregations. */
function addSliceCheck(selection: Selection, { needs, parents }: Context): void {
  const { children, shardSize, countMin, shardCountMin } = selection;
  const countMax = isLeaf(children) && parents.length === 0 ? slicedTermsCountMax : shardSize;
  needs.isDivisible &&= countMin > 0 && shardCountMin <= 1;
  needs.sliceChecks.push((...shard) => selection.hasFewTerms?.(countMax, ...shard) === true);
}

/** Keeps the first terms of a shard in limited memory. */
class BestTerms {
  readonly #order: Order;
  readonly #countMax: number;
  readonly #terms: Terms;
  readonly #scope: ShardScope;
  #best: Ranked<Key>[] = [];
  #added: Ranked<Key>[] = [];

  constructor(order: Order, countMax: number, terms: Terms, scope: ShardScope) {
    this.#order = order;
    this.#countMax = countMax;
    this.#terms = terms;
    this.#scope = scope;
  }

  add(term: Ranked<Key>): void {
    const last = this.#best.length < this.#countMax ? undefined : this.#best.at(-1);
    if (last && !this.#order.hasMetrics && this.#order.compare(term, last) > 0) return;
    // The metrics of each batch need a pass over the documents.
    const batchCount = this.#order.hasMetrics ? batchTermsCount : this.#countMax;
    if (this.#added.push(term) > batchCount) this.best();
  }

  best(): Ranked<Key>[] {
    if (this.#order.hasMetrics) {
      this.#scope.budget.releasing(() => {
        this.#addMetrics();
      });
    }
    this.#best = this.#best.concat(this.#added).sort(this.#order.compare).slice(0, this.#countMax);
    this.#added = [];
    return this.#best;
  }

  #addMetrics(): void {
    const documents = this.#terms.documentsOf(this.#added.map(({ key }) => key));
    for (const term of this.#added) {
      const summariesOf = (_: number, metric: Aggregation): unknown[] => [
        this.#scope.budget.discarding(() =>
          metric.evaluate(documents.get(term.key) ?? [], this.#scope),
        ),
      ];
      term.metrics = runToEnd(this.#order.metricsOf(summariesOf, this.#scope));
    }
  }
}

function select(selection: Selection, terms: Terms, scope: ShardScope): Selected {
  const { order, isDecidedByShard, shardCountMin } = selection;
  const countMax = isDecidedByShard ? selection.size : selection.shardSize;
  const isUsual = order.by === "frequent" && order.breaksTiesByKey && shardCountMin <= 1;
  const frequent = isUsual ? terms.mostFrequent?.(countMax) : undefined;
  if (frequent !== undefined) return frequent;
  const best = new BestTerms(order, countMax, terms, scope);
  const waiting: Ranked<Key>[] = [];
  const waitingCountMax = isDecidedByShard ? 0 : exactTermsCountMax;
  const counts = { termsCount: 0, documentsCount: 0 };
  terms.forEach((count, key) => {
    if (count < shardCountMin) return;
    counts.documentsCount += count;
    const termsCount = ++counts.termsCount;
    if (termsCount <= countMax) scope.budget.requireBuckets(termsCount);
    if (termsCount <= 2 * (countMax + batchTermsCount))
      scope.budget.hold(bytesPerTerm + key.length);
    if (termsCount <= waitingCountMax) waiting.push({ key, count });
    else best.add({ key, count });
  });
  const hasAll = waiting.length === counts.termsCount;
  if (hasAll && (waiting.length <= countMax || scope.maySendAllTerms())) {
    return { terms: waiting, ...counts };
  }
  for (const term of waiting) best.add(term);
  return { terms: best.best(), ...counts };
}

function evaluate(selection: Selection, documents: Documents, scope: ShardScope): Summary {
  const { children, order, isDecidedByShard, position, shardSize } = selection;
  const uncounted = selection.countMin === 0 ? scope.allDocuments() : [];
  const terms = selection.termsOf(documents, uncounted, scope);
  const { terms: sent, ...found } = select(selection, terms, scope);
  scope.budget.addBuckets(sent.length);
  const wanted =
    position === undefined ? undefined : scope.innerKeysOf(position, sent.length > shardSize);
  const keys = isLeaf(children)
    ? []
    : sent.map(({ key }) => key).filter((key) => wanted?.has(key) ?? true);
  const byKey = keys.length === 0 ? undefined : terms.documentsOf(keys);
  const buckets = sent.map(({ key, count }): KeyedBucket<Key> => {
    scope.budget.addResult(JSON.stringify(key).length);
    const hasInner = byKey !== undefined && (wanted?.has(key) ?? true);
    return [key, hasInner ? bucketOf(children, byKey.get(key) ?? [], scope) : [count]];
  });
  if (!isDecidedByShard && sent.length < found.termsCount) scope.noteOmittedTerms();
  const error = order.by === "frequent" ? (sent.at(-1)?.count ?? 0) : -1;
  return {
    buckets,
    otherCount: found.documentsCount - countOf(sent),
    error: isDecidedByShard || sent.length === found.termsCount ? 0 : error,
  };
}

function* winnersIn(
  { order, size, countMin }: Selection,
  summaries: readonly Summary[],
): Steps<Key[]> {
  const byKey = yield* bucketsByKey(summaries.map(({ buckets }) => buckets));
  const terms = yield* mapSteps([...byKey], ([key, buckets]) => ({ key, count: totalOf(buckets) }));
  const frequent = terms.filter(({ count }) => count >= countMin);
  const best = yield* firstSteps(frequent, order.compare, Math.ceil(1.2 * size));
  return best.map(({ key }) => key);
}

function* merge(
  selection: Selection,
  summaries: readonly Summary[],
  scope: MergeScope,
): Steps<Result> {
  const { children, order } = selection;
  const byKey = yield* bucketsByKey(summaries.map(({ buckets }) => buckets));
  const terms: Ranked<Key>[] = [];
  for (const [key, buckets] of byKey) {
    const term: Ranked<Key> = { key, count: totalOf(buckets) };
    yield;
    if (term.count < selection.countMin) continue;
    if (order.hasMetrics) {
      term.metrics = yield* order.metricsOf((at) => summariesAt(buckets, at), scope);
    }
    terms.push(term);
  }
  scope.budget.addBuckets(Math.min(selection.size, terms.length));
  const best = yield* firstSteps(terms, order.compare, selection.size);
  const errorOf = yield* errorBoundsOf(summaries);
  const results: Result[] = [];
  for (const { key } of best) {
    const buckets = byKey.get(key) ?? [];
    if (selection.position !== undefined && buckets.some(([, inner]) => inner === undefined))
      throw new MissingInnerError();
    const result = yield* mergeBucket(selection.describe(key, scope), children, buckets, scope);
    if (selection.showsErrors) result["doc_count_error_upper_bound"] = errorOf(buckets);
    results.push(result);
  }
  const unsentCount = summaries.reduce((sum, { otherCount }) => sum + otherCount, 0);
  return {
    doc_count_error_upper_bound: errorOf([]),
    sum_other_doc_count: unsentCount + countOf(terms) - countOf(best),
    buckets: results,
  };
}

/** A term can lack documents only from the shards that have not sent a bucket for it. */
function* errorBoundsOf(summaries: readonly Summary[]): Steps<(sent: readonly Bucket[]) => number> {
  if (summaries.some(({ error }) => error < 0)) return () => -1;
  const errors = new Map<Bucket, number>();
  let total = 0;
  for (const { buckets, error } of summaries.filter((one) => one.error > 0)) {
    total += error;
    for (const [, bucket] of buckets) errors.set(bucket, error);
    yield;
  }
  return (sent) => sent.reduce((rest, bucket) => rest - (errors.get(bucket) ?? 0), total);
}

function countOf(terms: readonly Ranked[]): number {
  return terms.reduce((sum, { count }) => sum + count, 0);
}

/**
 * The record that each aggregation implements. The node and each shard parse the same request. A
 * shard evaluates it to a summary, which is plain JSON, and the node merges the summaries.
 */
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import type { Steps } from "../../../../common/base/steps.js";
import type { Part } from "../../matching/plan.js";
import type { Slots } from "../../matching/slots.js";
import type { AggregationBudget } from "./aggregation-budget.js";
import type { Source } from "./source.js";
import type { ValueFormat } from "./value-format.js";
import type { Values } from "./values.js";
import type { Key } from "../../fields/keys.js";

/** At least one document of one segment. */
export interface Piece {
  readonly part: Part;
  readonly slots: Slots;
}

export type Documents = readonly Piece[];
export type Result = Record<string, unknown>;

export interface Field {
  readonly format: ValueFormat;
  /** True if several ordinals can have one key, because nanoseconds count as milliseconds. */
  readonly hasEqualKeys: boolean;
  /** Returns undefined if the segment has no values. */
  valuesIn(part: Part): Values | undefined;
}

export interface ShardScope {
  readonly budget: AggregationBudget;
  /** True if a document can count as several, because it has `_doc_count`. */
  readonly isWeighted: boolean;
  /** Returns false if the exact terms have exceeded the budget. */
  maySendAllTerms(): boolean;
  /** The merged result then depends on how the documents are divided. */
  noteOmittedTerms(): void;
  /**
   * Returns the terms that need their inner aggregations, or undefined for all.
   *
   * @param position One in {@link Needs.deferrable}.
   */
  innerKeysOf(position: number, hasManyTerms: boolean): ReadonlySet<Key> | undefined;
  countOf(documents: Documents): number;
  fieldOf(source: Source): Field;
  readonly formatOf: (source: Source) => ValueFormat;
  /** Ignores the query, but not the filters of aliases. */
  allDocuments(): Documents;
  /** The position is one in {@link Needs.queries}. */
  matching(position: number, documents: Documents): Documents;
  /** The position is one in {@link Needs.hits}. */
  findHits(position: number, documents: Documents): string;
}

export interface MergeScope {
  readonly budget: AggregationBudget;
  readonly hasTypedKeys: boolean;
  /** Undefined while buckets are sorted, which needs only the aggregations with numbers. */
  readonly mergeHits: ((position: number, found: readonly string[]) => Steps<unknown>) | undefined;
  readonly formatOf: (source: Source) => ValueFormat;
}

interface Common {
  /** The prefix for `typed_keys`. */
  readonly type: string;
  /** Defined if a path can end here. Returns undefined for an unknown key. */
  readerOf?(key: string | undefined): ((result: Result) => unknown) | undefined;
}

export interface Aggregation<Summary = unknown> extends Common {
  /** Replaces `type` if the prefix depends on the field. */
  typeOf?(result: Result, scope: MergeScope): string;
  evaluate(documents: Documents, scope: ShardScope): Summary;
  /** An empty bucket has no summaries. */
  merge(summaries: readonly Summary[], scope: MergeScope): Steps<Result>;
}

/** Computes a value for each bucket of a histogram from another of its values. */
export interface Pipeline extends Common {
  readonly path: string;
  /** Returns a function for the buckets of one histogram, in their order. A gap is NaN. */
  start(): (value: number | undefined, key: number) => Result | undefined;
}

export interface Named<Body = Aggregation | Pipeline> {
  readonly name: string;
  readonly body: Body;
  readonly meta: JsonObject | undefined;
  /** The size of the name and of `meta` in a response. */
  readonly bytes: number;
  readonly children: Children;
}

export interface Children {
  readonly aggregations: readonly Named<Aggregation>[];
  readonly pipelines: readonly Named<Pipeline>[];
}

/** The parsers list these parts, so that a shard checks them even if no document matches. */
export interface Needs {
  readonly sources: Source[];
  readonly queries: unknown[];
  /** The searches of `top_hits`. A global one ignores the query. */
  readonly hits: { readonly body: JsonObject; readonly isGlobal: boolean }[];
  /** The outermost terms whose winners depend only on their counts. */
  readonly deferrable: Deferrable[];
  /** True if a result depends on documents that do not match the query. */
  readsOthers: boolean;
  /** False if the result can change when slices of a shard are evaluated separately. */
  isDivisible: boolean;
  /** Further conditions for that, which depend on the shard. */
  readonly sliceChecks: SliceCheck[];
}

export type SliceCheck = (fieldOf: (source: Source) => Field, parts: readonly Part[]) => boolean;

export interface Deferrable {
  readonly name: string;
  /** Returns the keys of the response, and a few that can replace them after further writes. */
  winnersOf(summaries: readonly unknown[]): Steps<Key[]>;
}

export interface Context {
  readonly needs: Needs;
  /** The types of the aggregations around this one, from the outermost on. */
  readonly parents: readonly string[];
  /** True if the summary will be merged with no other one. */
  readonly isFinal: boolean;
  /** Parses the sub-aggregations. If a parser does not call it, they are rejected. */
  children(): Children;
}

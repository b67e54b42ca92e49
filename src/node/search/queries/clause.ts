/** A validated query. Each disk format has its own leaves, which are the clauses on one field. */
import type { Kind } from "../fields/rule.js";
import type { Scalar } from "../fields/scalars.js";

export interface BoolQuery<Leaf> {
  readonly is: "bool";
  readonly must: readonly Query<Leaf>[];
  readonly filter: readonly Query<Leaf>[];
  readonly should: readonly Query<Leaf>[];
  readonly mustNot: readonly Query<Leaf>[];
  readonly shouldCountMin: number;
}

/** Matches if any child matches, with the highest score plus `tieBreaker` times the others. */
export interface BestQuery<Leaf> {
  readonly is: "best";
  readonly clauses: readonly Query<Leaf>[];
  /** Format 1 supports only the default, which is 0. */
  readonly tieBreaker?: number;
}

export interface BoostedQuery<Leaf> {
  readonly is: "boosted";
  readonly clause: Query<Leaf>;
  readonly boost: number;
}

export type Query<Leaf> =
  | Leaf
  | { readonly is: "all" | "none" }
  | { readonly is: "ids"; readonly ids: readonly string[] }
  | BoolQuery<Leaf>
  | BestQuery<Leaf>
  | BoostedQuery<Leaf>
  /** Replaces the score with 1. */
  | { readonly is: "constant"; readonly clause: Query<Leaf> };

export type Comparison = "<" | "<=" | ">" | ">=";
export type Bounds = readonly [Comparison, Scalar][];

export interface MatchOptions {
  readonly mode: "any" | "all" | "phrase";
  readonly minimumShouldMatch?: unknown;
  /** Format 1 lacks the members from here on. */
  readonly analyzer?: string | undefined;
  readonly slop?: number | undefined;
  readonly fuzziness?: Fuzziness | undefined;
  /** Defined if the last word is incomplete. Only a phrase needs the limit. */
  readonly completionsMax?: number | undefined;
  /** True if the last word is incomplete even when other characters follow it. */
  readonly hasStar?: boolean;
}

export interface Fuzziness {
  /** A word allows one edit for each of these lengths that it reaches. */
  readonly editLengths: readonly number[];
  readonly prefixLength: number;
  readonly expansionsMax: number;
  readonly allowsSwaps: boolean;
}

export interface TermPattern {
  readonly type: "term" | "prefix" | "wildcard" | "regexp";
  readonly text: string;
  readonly ignoresCase?: boolean | undefined;
  readonly disabledOperators?: string;
}

/** A query string converts its patterns like words, usually to lower case. */
export type Normalization = Pick<MatchOptions, "analyzer">;

export interface FieldList {
  /** By the name of the field. */
  readonly boosts: ReadonlyMap<string, number>;
  readonly isLenient: boolean;
  readonly tieBreaker: number;
}

export interface RangeOptions {
  readonly format?: string | undefined;
  readonly zone?: string | undefined;
}

/** Each function throws a RequestError if the field does not support the query. */
export interface FieldQueries<Leaf> {
  match(name: string, text: Scalar, options: MatchOptions): Query<Leaf>;
  terms(name: string, values: readonly Scalar[]): Query<Leaf>;
  /** True if the query `terms` keeps the score of its clause on this field. */
  scoresTerms?(name: string): boolean;
  range(name: string, bounds: Bounds, options: RangeOptions): Query<Leaf>;
  prefix(name: string, start: string): Query<Leaf>;
  exists(name: string): Query<Leaf>;
  /** Absent for an index in format 1. */
  readonly format2?: Format2Queries<Leaf>;
}

export interface Format2Queries<Leaf> {
  /** The default of `lenient` in `query_string`. */
  readonly areStringsLenient: boolean;
  named(name: string, clause: Query<Leaf>): Query<Leaf>;
  /** Returns names and patterns, with optional boosts. */
  defaultFields(): readonly string[];
  /** By default, a pattern finds only the fields that can match a text. */
  fieldsMatching(pattern: string, scope?: "all"): readonly string[];
  kindOf(name: string): Kind | undefined;
  requireRegexpLength(text: string): void;
  pattern(name: string, pattern: TermPattern, normalization?: Normalization): Query<Leaf>;
  fuzzy(
    name: string,
    text: string,
    fuzziness: Fuzziness,
    normalization?: Normalization,
  ): Query<Leaf>;
  normalizedBound(name: string, text: string, normalization: Normalization): Scalar;
  acrossFields(fields: FieldList, text: Scalar, options: MatchOptions): Query<Leaf>;
}

export const none: Query<never> = { is: "none" };
/** The clause for a text without words. Unlike {@link none}, a query string omits it. */
export const noWords: Query<never> = { is: "none" };

export function bestOf<Leaf>(candidates: readonly Query<Leaf>[]): Query<Leaf> {
  const clauses = candidates.filter((clause) => clause !== none && clause !== noWords);
  return clauses.length > 1 ? { is: "best", clauses } : (clauses[0] ?? none);
}

export function boolOf<Leaf>(parts: Partial<BoolQuery<Leaf>>): Query<Leaf> {
  return { is: "bool", must: [], filter: [], mustNot: [], should: [], shouldCountMin: 0, ...parts };
}

export function atLeast<Leaf>(shouldCountMin: number, should: readonly Query<Leaf>[]): Query<Leaf> {
  return boolOf({ should, shouldCountMin });
}

/** Returns {@link noWords} if each candidate is that clause. */
export function bestWithWords<Leaf>(
  candidates: readonly Query<Leaf>[],
  tieBreaker: number,
): Query<Leaf> {
  if (candidates.length === 0) return none;
  const clauses = candidates.filter((clause) => clause !== noWords);
  if (clauses.length < 2) return clauses[0] ?? noWords;
  const useful = clauses.filter((clause) => clause !== none);
  return useful.length === 0 ? none : { is: "best", clauses: useful, tieBreaker };
}

export function boosted<Leaf>(clause: Query<Leaf>, boost: number): Query<Leaf> {
  return boost === 1 || clause === noWords ? clause : { is: "boosted", clause, boost };
}

export function isBool<Leaf>(clause: Query<Leaf>): clause is BoolQuery<Leaf> {
  return (clause as Query<never>).is === "bool";
}

export function isBest<Leaf>(clause: Query<Leaf>): clause is BestQuery<Leaf> {
  return (clause as Query<never>).is === "best";
}

export function isBoosted<Leaf>(clause: Query<Leaf>): clause is BoostedQuery<Leaf> {
  return (clause as Query<never>).is === "boosted";
}

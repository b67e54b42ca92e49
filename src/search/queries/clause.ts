/** A validated query. Each disk format has its own leaves, which are the clauses on one field. */
import type { Scalar } from "../fields/scalars.js";

export interface BoolQuery<Leaf> {
  readonly is: "bool";
  readonly must: readonly Query<Leaf>[];
  readonly filter: readonly Query<Leaf>[];
  readonly should: readonly Query<Leaf>[];
  readonly mustNot: readonly Query<Leaf>[];
  readonly shouldCountMin: number;
}

export type Query<Leaf> =
  | Leaf
  | { readonly is: "all" | "none" }
  | { readonly is: "ids"; readonly ids: readonly string[] }
  | BoolQuery<Leaf>
  /** Matches if any child matches, with the highest score plus `tieBreaker` times the others. */
  | { readonly is: "best"; readonly clauses: readonly Query<Leaf>[]; readonly tieBreaker?: number }
  | { readonly is: "boosted"; readonly clause: Query<Leaf>; readonly boost: number }
  /** Replaces the score with 1. */
  | { readonly is: "constant"; readonly clause: Query<Leaf> };

export type Comparison = "<" | "<=" | ">" | ">=";
export type Bounds = readonly [Comparison, Scalar][];

export interface MatchOptions {
  readonly mode: "any" | "all" | "phrase";
  readonly minimumShouldMatch?: unknown;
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
}

export const none: Query<never> = { is: "none" };

export function bestOf<Leaf>(candidates: readonly Query<Leaf>[]): Query<Leaf> {
  const clauses = candidates.filter((clause) => clause !== none);
  return clauses.length > 1 ? { is: "best", clauses } : (clauses[0] ?? none);
}

export function boolOf<Leaf>(parts: Partial<BoolQuery<Leaf>>): Query<Leaf> {
  return { is: "bool", must: [], filter: [], mustNot: [], should: [], shouldCountMin: 0, ...parts };
}

export function atLeast<Leaf>(shouldCountMin: number, should: readonly Query<Leaf>[]): Query<Leaf> {
  return boolOf({ should, shouldCountMin });
}

/** A validated query, in terms of what the store has indexed. */
import type { Comparison, Query } from "../../search/queries/clause.js";
import type { Kind, Value } from "./values.js";

export interface IndexedField {
  readonly name: string;
  readonly kind: Kind;
}

/** Bytes are a bound for keywords that need not be valid UTF-8. */
export type Bound = readonly [Comparison, Value | Uint8Array];

export type WordsMode = "any" | "all" | "phrase" | "prefix";

/** `words` has a score from BM25, and the other leaves have the score 1. */
export type Leaf =
  /** Matches a value of any kind in this field, or in a field inside it. */
  | { readonly is: "exists"; readonly name: string }
  | { readonly is: "values"; readonly field: IndexedField; readonly values: readonly Value[] }
  | { readonly is: "range"; readonly field: IndexedField; readonly bounds: readonly Bound[] }
  | {
      readonly is: "words";
      readonly field: IndexedField;
      readonly words: readonly string[];
      readonly mode: WordsMode;
    };

export type Clause = Query<Leaf>;
export type BoolClause = Extract<Clause, { is: "bool" }>;

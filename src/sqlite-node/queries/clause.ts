/** A validated query, in terms of what the store has indexed. */
import type { Kind, Value } from "../documents/values.js";

export interface IndexedField {
  readonly name: string;
  readonly kind: Kind;
}

export type Comparison = "<" | "<=" | ">" | ">=";

/** Bytes are a bound for keywords that need not be valid UTF-8. */
export type Bound = readonly [Comparison, Value | Uint8Array];

export type WordsMode = "any" | "all" | "phrase" | "prefix";

export interface BoolClause {
  readonly is: "bool";
  readonly must: readonly Clause[];
  readonly filter: readonly Clause[];
  readonly should: readonly Clause[];
  readonly mustNot: readonly Clause[];
  readonly shouldCountMin: number;
}

/** `words` has a score from BM25, and the other clauses without children have the score 1. */
export type Clause =
  | { readonly is: "all" | "none" }
  | { readonly is: "ids"; readonly ids: readonly string[] }
  /** Matches a value of any kind in this field, or in a field inside it. */
  | { readonly is: "exists"; readonly name: string }
  | { readonly is: "values"; readonly field: IndexedField; readonly values: readonly Value[] }
  | { readonly is: "range"; readonly field: IndexedField; readonly bounds: readonly Bound[] }
  | {
      readonly is: "words";
      readonly field: IndexedField;
      readonly words: readonly string[];
      readonly mode: WordsMode;
    }
  | BoolClause
  /** Matches if any child matches, with the highest of their scores. */
  | { readonly is: "best"; readonly clauses: readonly Clause[] }
  | { readonly is: "boosted"; readonly clause: Clause; readonly boost: number }
  /** Replaces the score with 1. */
  | { readonly is: "constant"; readonly clause: Clause };

export const none: Clause = { is: "none" };

export function bestOf(candidates: readonly Clause[]): Clause {
  const clauses = candidates.filter(({ is }) => is !== "none");
  return clauses.length > 1 ? { is: "best", clauses } : (clauses[0] ?? none);
}

export function atLeast(shouldCountMin: number, should: readonly Clause[]): Clause {
  return { is: "bool", must: [], filter: [], mustNot: [], should, shouldCountMin };
}

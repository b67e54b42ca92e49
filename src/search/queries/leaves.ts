/** The clauses on one field, in terms of its columns. */
import type { Key, KeyRange } from "../fields/keys.js";
import type { ColumnName } from "../fields/rule.js";
import type { Query } from "./clause.js";

/** A word of a query. An analyzer can give several keys for one position. */
export interface Word {
  readonly keys: readonly Key[];
  readonly position: number;
}

export interface WordsLeaf {
  readonly is: "words";
  readonly column: ColumnName;
  /** One word, or a phrase. */
  readonly words: readonly Word[];
  /** False if a long text scores like a short one. */
  readonly usesLengths: boolean;
  /** True for a phrase on a column that can have a word several times at one position. */
  readonly hasRepeats: boolean;
}

/** `keyword` and `words` have scores from BM25, and the others have the score 1. */
export type Leaf =
  | { readonly is: "keys"; readonly column: ColumnName; readonly ranges: readonly KeyRange[] }
  | { readonly is: "keyword"; readonly column: ColumnName; readonly key: Key }
  | WordsLeaf
  | { readonly is: "present"; readonly column: ColumnName }
  /** Matches a value of any kind in this field, or in a field inside it. */
  | { readonly is: "exists"; readonly name: string };

export type Clause = Query<Leaf>;

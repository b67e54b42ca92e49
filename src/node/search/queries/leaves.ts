/** The clauses on one field, in terms of its columns. */
import type { Key, KeyRange } from "../fields/keys.js";
import type { ColumnName } from "../fields/rule.js";
import type { Query } from "./clause.js";
import type { TextPattern } from "../patterns/automaton.js";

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
  /** Maximum distance by which the words of a phrase can be out of place. Default: 0. */
  readonly slop?: number | undefined;
  readonly peers?: Peers | undefined;
}

/** For `cross_fields`: a word counts as about equally frequent in all these columns. */
export type Peers = readonly ColumnName[];

export interface KeywordLeaf {
  readonly is: "keyword";
  readonly column: ColumnName;
  readonly key: Key;
  readonly peers?: Peers | undefined;
}

/** Stands for keys that only the dictionaries of a shard can list. */
interface Expanding {
  readonly column: ColumnName;
  readonly accepts: (key: Key) => boolean;
}

export interface PatternLeaf extends Expanding {
  readonly is: "pattern";
  /** Patterns with equal digests accept the same keys. */
  readonly digest: string;
  /** A faster `accepts` for a scan. */
  readonly asciiTest?: TextPattern["asciiTest"];
  readonly letters?: TextPattern["letters"];
  /** Contains all accepted keys. */
  readonly range: KeyRange;
}

export interface FuzzyLeaf extends Expanding {
  readonly is: "fuzzy";
  /** Contains all accepted keys. */
  readonly range: KeyRange;
  /** Defined for the accepted keys. It is the factor of their scores. */
  readonly similarityOf: (key: Key) => number | undefined;
  /** Returns a start of the key that no accepted key has, so that a scan can skip it. */
  readonly excludedStartOf: (key: Key) => Key | undefined;
  readonly expansionsMax: number;
  readonly usesLengths: boolean;
}

/** The last word of the phrase is incomplete. `accepts` is true for its completions. */
export interface PhrasePrefixLeaf extends Expanding {
  readonly is: "phrasePrefix";
  readonly phrase: WordsLeaf;
  readonly expansionsMax: number;
}

/** A query with `_name`. It counts as a leaf, because format 1 lacks it. */
interface NamedClause {
  readonly is: "named";
  readonly name: string;
  readonly clause: Clause;
}

/** Matches a document if one of its paths outside the mapping matches a clause on stand-ins. */
export interface OutsideLeaf {
  readonly is: "outside";
  readonly clause: Clause;
  readonly acceptsPath: (path: string) => boolean;
}

/** `keys`, `pattern`, `present`, `exists` and `outside` have the score 1. Other scores come from BM25. */
export type Leaf =
  | { readonly is: "keys"; readonly column: ColumnName; readonly ranges: readonly KeyRange[] }
  | KeywordLeaf
  | WordsLeaf
  | PatternLeaf
  | FuzzyLeaf
  | PhrasePrefixLeaf
  | NamedClause
  | OutsideLeaf
  | { readonly is: "present"; readonly column: ColumnName }
  /** Matches a value of any kind in this field, or in a field inside it. */
  | { readonly is: "exists"; readonly name: string; readonly skipsOutside?: boolean };

export type Clause = Query<Leaf>;

export function childrenOf(clause: Clause): readonly Clause[] {
  if (clause.is === "bool") {
    return [...clause.must, ...clause.mustNot, ...clause.should, ...clause.filter];
  }
  if (clause.is === "best") return clause.clauses;
  return "clause" in clause ? [clause.clause] : [];
}

/** Returns the queries with `_name`. Of several with the same name, the last one counts. */
export function namedClausesOf(clause: Clause): [string, Clause][] {
  const named = new Map<string, Clause>();
  const visit = (one: Clause): void => {
    for (const child of childrenOf(one)) visit(child);
    if (one.is === "named") named.set(one.name, one.clause);
  };
  visit(clause);
  return [...named];
}

/** Selects the keys of a shard that a fuzzy word or an incomplete word stands for. */
import type { Dictionary } from "../blocks/dictionary.js";
import { afterAllKeys, type Key, keysWithStart } from "../fields/keys.js";
import type { FuzzyLeaf, PhrasePrefixLeaf } from "../queries/leaves.js";
import { wordExpansionsMax } from "../queries/limits.js";
import type { Part } from "./plan.js";

type SimilarKey = readonly [key: Key, similarity: number];

/** Returns the most similar keys. Of equally similar ones, the lowest come first. */
export function similarKeysOf(leaf: FuzzyLeaf, parts: readonly Part[]): SimilarKey[] {
  let best: SimilarKey[] = [];
  for (const part of parts) {
    const column = part.fields.column(leaf.column);
    if (column === undefined) continue;
    const found = new Map([...best, ...similarKeysIn(part, column.keys, leaf)]);
    best = [...found]
      .sort((one, other) => other[1] - one[1] || (one[0] < other[0] ? -1 : 1))
      .slice(0, countMaxOf(leaf, parts));
  }
  return best;
}

function* similarKeysIn(part: Part, keys: Dictionary, leaf: FuzzyLeaf): Generator<SimilarKey> {
  const [start, end] = keys.ordinalsOf(leaf.range);
  for (let ordinal = start; ordinal < end;) {
    part.checkTime();
    const key = keys.keyAt(ordinal);
    const excluded = leaf.excludedStartOf(key);
    const similarity = excluded === undefined ? leaf.similarityOf(key) : undefined;
    if (similarity !== undefined) yield [key, similarity];
    ordinal = excluded === undefined ? ordinal + 1 : keys.countBefore(excluded + afterAllKeys);
  }
}

/** Returns the lowest keys that begin with the last word. */
export function completionsOf(leaf: PhrasePrefixLeaf, parts: readonly Part[]): Key[] {
  const found = new Set<Key>();
  for (const { fields, checkTime } of parts) {
    const keys = fields.column(leaf.column)?.keys;
    if (keys === undefined) continue;
    for (const prefix of leaf.phrase.words.at(-1)?.keys ?? []) {
      checkTime();
      const [start, end] = keys.ordinalsOf(keysWithStart(prefix));
      const last = Math.min(end, start + countMaxOf(leaf, parts));
      for (let ordinal = start; ordinal < last; ordinal++) found.add(keys.keyAt(ordinal));
    }
  }
  return [...found].sort().slice(0, countMaxOf(leaf, parts));
}

function countMaxOf(
  { expansionsMax }: FuzzyLeaf | PhrasePrefixLeaf,
  [part]: readonly Part[],
): number {
  return part?.expandsAll === true ? wordExpansionsMax : expansionsMax;
}

/**
 * Finds the most frequent of very many keys without reading each key. It counts only a few
 * candidates, or else adds up the counts of all segments by the cached hashes of the keys.
 */
import type { Key } from "../../fields/keys.js";
import { compareValues } from "../core/buckets.js";
import type { Groups, SegmentGroups } from "../core/groups.js";
import { exactTermsCountMax } from "../limits.js";
import type { Ranked } from "./order.js";

export interface Selected {
  readonly terms: readonly Ranked<Key>[];
  /** These two include the terms that were not selected. Infinity stands for more than those. */
  readonly termsCount: number;
  readonly documentsCount: number;
}

/** The table then has 64 MiB. */
const keysCountMax = 3_000_000;
const selectedCountMax = 2000;
const candidatesPerTermCount = 12;

/** Equal counts are sorted by key. Returns undefined if the caller must count all keys itself. */
export function mostFrequentOf(groups: Groups, countMax: number): Selected | undefined {
  const length = groups.reduce((sum, one) => sum + one.length, 0);
  const hasMany = groups.some((one) => one.length > exactTermsCountMax);
  if (!hasMany || length > keysCountMax || countMax > selectedCountMax) return undefined;
  return amongCandidates(groups, countMax) ?? byHashes(groups, countMax, length);
}

/**
 * A key can reach a total only if it has its share of that total in some segment. In logs, few keys
 * do. Returns undefined if too many do, because all keys are about equally frequent.
 */
function amongCandidates(groups: Groups, countMax: number): Selected | undefined {
  const candidatesCountMax = candidatesPerTermCount * countMax;
  const sums = groups.map((one) => one.valuesCount);
  const documentsCount = sums.reduce((all, sum) => all + sum, 0);
  const largest = groups[sums.indexOf(Math.max(...sums))];
  if (largest === undefined || !groups.every((one) => one.countsValues)) return undefined;
  const counts = new Map<Key, number>();
  const bestWith = (keys: readonly Key[]): Ranked<Key>[] => {
    for (const key of keys) if (!counts.has(key)) counts.set(key, exactCountOf(groups, key));
    return [...counts]
      .map(([key, count]) => ({ key, count }))
      .sort(compare)
      .slice(0, countMax);
  };
  const totalMin = bestWith(frequentKeysIn(largest, countMax))[countMax - 1]?.count;
  if (totalMin === undefined) return undefined;
  const candidates = new Set<Key>();
  for (const one of groups) {
    const positions = one.positionsFrom(
      Math.floor((totalMin * one.valuesCount) / documentsCount),
      candidatesCountMax,
    );
    for (const at of positions ?? []) candidates.add(one.keyAt(at));
    if (positions === undefined || candidates.size > candidatesCountMax) return undefined;
  }
  return { terms: bestWith([...candidates]), termsCount: Infinity, documentsCount };
}

/** Returns at least so many of the most frequent keys, if it finds them quickly. */
function frequentKeysIn(one: SegmentGroups, countMin: number): Key[] {
  let positions: number[] = [];
  for (let count = one.valuesCount >> 4; count > 1 && positions.length < countMin; count >>= 1)
    positions = one.positionsFrom(count, candidatesPerTermCount * countMin) ?? positions;
  return positions.map((at) => one.keyAt(at));
}

function byHashes(groups: Groups, countMax: number, length: number): Selected | undefined {
  const totals = new Totals(length);
  const counted = groups.map((one) => ({ one, places: totals.add(one) }));
  let terms: Ranked<Key>[] = [];
  for (const { one, places } of counted) {
    const known = new Set(terms.map(({ key }) => key));
    const added = totals
      .highestOf(places, countMax)
      .map(({ key: at, count }) => ({ key: one.keyAt(at), count }))
      .filter(({ key }) => !known.has(key));
    terms = terms.concat(added).sort(compare).slice(0, countMax);
  }
  // Two keys with one hash get a count that is too high, which matters only if it is selected.
  if (terms.some(({ key, count }) => exactCountOf(groups, key) !== count)) return undefined;
  return { terms, termsCount: totals.hashesCount, documentsCount: totals.sum };
}

function compare(one: Ranked, other: Ranked): number {
  return other.count - one.count || compareValues(one.key, other.key);
}

function exactCountOf(groups: Groups, key: Key): number {
  return groups.reduce((sum, one) => {
    one.piece.part.checkTime();
    const at = one.countBefore(key);
    return at < one.length && one.keyAt(at) === key ? sum + one.countAt(at) : sum;
  }, 0);
}

class Totals {
  hashesCount = 0;
  sum = 0;
  /** Pairs of a hash and its count. The hash 0 is a free place. */
  readonly #table: Float64Array;

  constructor(countMax: number) {
    this.#table = new Float64Array(2 * 2 ** Math.ceil(Math.log2(1.3 * countMax)));
  }

  /** Returns the place of the count of each group. */
  add(groups: SegmentGroups): Uint32Array {
    const [table, hashes] = [this.#table, groups.hashes()];
    groups.check(table.byteLength);
    const mask = table.length - 2;
    const places = new Uint32Array(hashes.length);
    for (let at = 0; at < hashes.length; at++) {
      const hash = hashes[at] ?? 0;
      const count = groups.countAt(at);
      let place = hash & mask;
      while (table[place] !== 0 && table[place] !== hash) place = (place + 2) & mask;
      if (table[place] === 0) this.hashesCount++;
      table[place++] = hash;
      table[place] = (table[place] ?? 0) + count;
      places[at] = place;
      this.sum += count;
    }
    return places;
  }

  /** The keys of the result are positions in `places`. */
  highestOf(places: Uint32Array, countMax: number): Ranked<number>[] {
    let best: Ranked<number>[] = [];
    for (let at = 0, lowest = -Infinity; at < places.length; at++) {
      const count = this.#table[places[at] ?? 0] ?? 0;
      if (count <= lowest || best.push({ key: at, count }) < 2 * countMax) continue;
      best = best.sort(compare).slice(0, countMax);
      lowest = best.at(-1)?.count ?? 0;
    }
    return best.sort(compare).slice(0, countMax);
  }
}

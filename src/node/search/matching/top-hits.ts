/** Keeps the first documents of all segments, and tells which segments cannot add to them. */
import { assertDefined } from "../../../common/base/assert.js";
import { type Key, numberOfKey } from "../fields/keys.js";
import type { SortKey } from "../queries/sort-keys.js";
import type { Part } from "./plan.js";
import { compareKeys, Ranking } from "./ranking.js";
import { firstOf, type Order, rankIn, withinRanks } from "./selection.js";
import type { Slots } from "./slots.js";

/** Reads its keys only when they are compared with those of another segment. */
export class Candidate {
  readonly part: Part;
  readonly slot: number;
  readonly #rankings: readonly Ranking[];
  readonly #ranks: readonly number[];

  constructor(part: Part, slot: number, rankings: readonly Ranking[], orders: readonly Order[]) {
    this.part = part;
    this.slot = slot;
    this.#rankings = rankings;
    this.#ranks = orders.map((order) => rankIn(order, slot));
  }

  keyAt(position: number): Key | null {
    return this.#rankings[position]?.keyOf(this.#ranks[position] ?? 0) ?? null;
  }
}

/** A segment, and the range of its documents in the first sort key. */
export interface RankedPart {
  readonly part: Part;
  readonly bounds: readonly [first: Key | null, last: Key | null];
}

export class TopHits {
  best: Candidate[] = [];
  /** A document with a lower score cannot become a hit. */
  scoreMin = 0;
  /** The first key of the last hit. Undefined until there are enough hits. */
  #lastKey: Key | null | undefined;
  readonly #keys: readonly SortKey[];
  readonly #firstKey: SortKey;
  readonly #after: readonly (Key | null)[] | undefined;
  readonly #size: number;

  /** The last key must differ for all documents. `after` is for the keys before it. */
  constructor(keys: readonly SortKey[], after: readonly (Key | null)[] | undefined, size: number) {
    this.#keys = keys;
    this.#firstKey = assertDefined(keys[0], "the sequence number is always a key");
    this.#after = after;
    this.#size = size;
  }

  /** True if {@link scoreMin} will rise as soon as there are enough hits. */
  get lacksScoreMin(): boolean {
    return this.#isByScore && this.#lastKey === undefined;
  }

  get #isByScore(): boolean {
    return this.#firstKey.by === "_score" && this.#firstKey.isDescending;
  }

  /** The segments with the best documents come first, so that the others can be skipped. */
  inOrder(parts: readonly Part[]): RankedPart[] {
    const key = this.#firstKey;
    return parts
      .map((part): RankedPart => ({
        part,
        bounds: this.#size === 0 ? [null, null] : new Ranking(key, part).bounds(),
      }))
      .sort((one, other) => compareKeys(one.bounds[0], other.bounds[0], key));
  }

  canUse({ bounds: [first, last] }: RankedPart): boolean {
    const [key, after, worst] = [this.#firstKey, this.#after?.[0], this.#lastKey];
    if (this.#size === 0 || (after !== undefined && compareKeys(last, after, key) < 0))
      return false;
    return worst === undefined || compareKeys(first, worst, key) <= 0;
  }

  /** @param scoresOf Returns the scores of some matches, by slot. */
  add(part: Part, matches: Slots, scoresOf: (slots: Slots) => Float64Array): void {
    if (matches.length === 0) return;
    const orderOf = (ranking: Ranking, slots: Slots): Order => ({
      sign: ranking.sign,
      isRising: ranking.isRising(),
      codes: ranking.sortKey.by === "_score" ? scoresOf(slots) : ranking.codes(),
    });
    const first = new Ranking(this.#firstKey, part);
    const firstOrder = orderOf(first, matches);
    const [min, max] = [this.#after?.[0], this.#lastKey].map((key) =>
      key === undefined ? key : first.rankOf(key),
    );
    const slots = withinRanks(matches, firstOrder, min ?? -Infinity, max ?? Infinity);
    if (slots.length === 0) return;
    const others = this.#keys.slice(1).map((key) => new Ranking(key, part));
    const areTies = max !== undefined && slots.every((slot) => rankIn(firstOrder, slot) === max);
    if (areTies && this.#losesTies(others[0])) return;
    const rankings = [first, ...others];
    const orders = [firstOrder, ...others.map((ranking) => orderOf(ranking, slots))];
    const after = this.#after?.map((key, at) => rankings[at]?.rankOf(key) ?? 0);
    this.#merge(
      firstOf(slots, orders, after, this.#size).map(
        (slot) => new Candidate(part, slot, rankings, orders),
      ),
    );
  }

  /** True if the whole segment follows the last hit in the second key. This reads no values. */
  #losesTies(second: Ranking | undefined): boolean {
    const last = this.best.at(-1);
    if (second === undefined || last === undefined) return false;
    return compareKeys(second.bounds()[0], last.keyAt(1), second.sortKey) > 0;
  }

  #merge(added: readonly Candidate[]): void {
    const merged: Candidate[] = [];
    for (let at = 0; merged.length < this.#size;) {
      const [old, next] = [this.best[merged.length - at], added[at]];
      if (next !== undefined && (old === undefined || this.#compare(next, old) < 0)) {
        merged.push(next);
        at++;
      } else if (old === undefined) break;
      else merged.push(old);
    }
    this.best = merged;
    if (merged.length < this.#size) return;
    const key = (this.#lastKey = merged.at(-1)?.keyAt(0));
    // The margin covers the rounding of scores to floats.
    if (this.#isByScore && typeof key === "string")
      this.scoreMin = Number(numberOfKey(key)) * (1 - 1e-6);
  }

  #compare(one: Candidate, other: Candidate): number {
    for (const [at, key] of this.#keys.entries()) {
      const difference = compareKeys(one.keyAt(at), other.keyAt(at), key);
      if (difference !== 0) return difference;
    }
    return 0;
  }
}

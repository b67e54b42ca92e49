/**
 * Orders the documents of one segment by one sort key, without reading their keys. A rank is a
 * number, and a lower rank comes first. It is an ordinal or a score, negated for a falling order.
 */
import type { TypedList } from "../blocks/bytes.js";
import type { Column } from "../blocks/value-column.js";
import { afterAllKeys, type Key, keyOfNumber, numberOfKey } from "../fields/keys.js";
import type { SortKey } from "../queries/sort-keys.js";
import type { Part } from "./plan.js";
import { scratch } from "./scratch.js";

/** The rank of each slot, before it is multiplied by the sign. */
export type Codes = TypedList | Float64Array;

export function compareKeys(one: Key | null, other: Key | null, sortKey: SortKey): number {
  if (one === other) return 0;
  if (one === null || other === null) return (one === null) === sortKey.isMissingFirst ? -1 : 1;
  return one < other === sortKey.isDescending ? 1 : -1;
}

export class Ranking {
  readonly sortKey: SortKey;
  readonly sign: number;
  readonly #slotsCount: number;
  readonly #column: Column | undefined;
  readonly #missingRank: number;

  constructor(sortKey: SortKey, part: Part) {
    this.sortKey = sortKey;
    this.sign = sortKey.isDescending ? -1 : 1;
    this.#slotsCount = part.slotsCount;
    this.#column = columnOf(sortKey, part);
    this.#missingRank = this.rankOf(sortKey.missing);
  }

  /** Returns two keys between which all documents of the segment sort. */
  bounds(): readonly [first: Key | null, last: Key | null] {
    const { by, missing } = this.sortKey;
    const head = this.#column?.head;
    const keys: (Key | null)[] = by === "_score" ? ["", afterAllKeys] : [];
    if (head !== undefined) keys.push(head.keys.min, head.keys.max);
    if (by !== "_score" && head?.documentsCount !== this.#slotsCount) keys.push(missing);
    keys.sort((one, other) => compareKeys(one, other, this.sortKey));
    return [keys[0] ?? null, keys.at(-1) ?? null];
  }

  /** A key that the segment lacks gets a rank between those of its neighbours. */
  rankOf(key: Key | null): number {
    const { by, missing, isMissingFirst } = this.sortKey;
    if (key === null) return isMissingFirst ? -Infinity : Infinity;
    if (by === "_score") return this.sign * Number(numberOfKey(key));
    const keys = this.#column?.keys;
    const ordinal = keys?.ordinalOf(key);
    if (ordinal !== undefined) return this.sign * ordinal;
    // The key of the documents without a value can be in the same gap.
    const side = missing === null ? 0 : Number(key > missing) - Number(key < missing);
    return this.sign * ((keys?.countBefore(key) ?? 0) - 0.5 + side / 4);
  }

  keyOf(rank: number): Key | null {
    if (this.sortKey.by === "_score") return keyOfNumber(this.sign * rank);
    if (rank === this.#missingRank || this.#column === undefined) return this.sortKey.missing;
    return this.#column.keys.keyAt(Math.abs(rank));
  }

  isRising(): boolean {
    return this.#column?.isRising() === true;
  }

  /** Not for scores. */
  codes(): Codes {
    const [slots, ordinals] = [this.#column?.slots(), this.#column?.ordinals()];
    if (slots === undefined && ordinals !== undefined) return ordinals;
    const codes = scratch(Float64Array, this.#slotsCount).fill(this.sign * this.#missingRank);
    if (slots === undefined || ordinals === undefined) return codes;
    const takesHighest = this.sortKey.mode === "max";
    for (let at = 0, last = -1; at < slots.length; at++) {
      const slot = slots[at] ?? 0;
      const ordinal = ordinals[at] ?? 0;
      if (slot !== last || ordinal > (codes[slot] ?? 0) === takesHighest) codes[slot] = ordinal;
      last = slot;
    }
    return codes;
  }
}

function columnOf({ by, rule }: SortKey, { marked, fields }: Part): Column | undefined {
  if (by === "_id") return marked.segment.ids;
  if (by === "_doc") return marked.segment.sequences;
  return by === "column" ? fields.column(rule) : undefined;
}

/** Compares the hits of different shards in the order that each shard has used. */
import { ExactNumber } from "../../base/exact-number.js";
import type { Hit, SortOrder, SortValue } from "../queries/messages.js";

/** Without sort keys, the highest score comes first. */
export function compareHits(one: Hit, other: Hit, order: readonly SortOrder[]): number {
  if (order.length === 0) return (other.score ?? 0) - (one.score ?? 0);
  for (const [at, key] of order.entries()) {
    const difference = compareValues(one.sort[at] ?? null, other.sort[at] ?? null, key);
    if (difference !== 0) return difference;
  }
  return 0;
}

function compareValues(one: SortValue, other: SortValue, key: SortOrder): number {
  if (one === null || other === null) {
    const nullsLast = Number(one === null) - Number(other === null);
    return key.isMissingFirst ? -nullsLast : nullsLast;
  }
  const ascending = key.isKeyword
    ? Buffer.compare(Buffer.from(String(one)), Buffer.from(String(other)))
    : compareNumbers(numberOf(one), numberOf(other));
  return key.isDescending ? -ascending : ascending;
}

function numberOf(value: Exclude<SortValue, null>): number | bigint {
  const isLong = value instanceof ExactNumber && /^-?\d+$/.test(value.text);
  return isLong ? BigInt(value.text) : Number(String(value));
}

function compareNumbers(one: number | bigint, other: number | bigint): number {
  return Number(one > other) - Number(one < other);
}

/** Compares the hits of different shards in the order that each shard has used. */
import { ExactNumber } from "../../../common/base/exact-number.js";
import { illegalArgument } from "../../../common/rest/errors.js";
import { keyOfAddress, keyOfText } from "../../search/fields/keys.js";
import type { Hit, SortOrder, SortValue } from "../../search/queries/messages.js";

/** Without sort keys, the highest score comes first. */
export function compareHits(one: Hit, other: Hit, order: readonly SortOrder[]): number {
  if (order.length === 0) return (other.score ?? 0) - (one.score ?? 0);
  for (const [at, key] of order.entries()) {
    const difference = compareValues(one.sort[at] ?? null, other.sort[at] ?? null, key);
    if (difference !== 0) return difference;
  }
  return 0;
}

/** Returns the order for the hits of two shards. @throws RestError if their types differ */
export function commonOrder(known: readonly SortOrder[], added: readonly SortOrder[]): SortOrder[] {
  return added.map((key, at) => {
    const other = known[at] ?? key;
    if (key.unknownName !== undefined && other.missing !== undefined) return other;
    if (other.unknownName !== undefined && key.missing !== undefined) return key;
    if (key.isKeyword !== other.isKeyword || (key.kind === "ip") !== (other.kind === "ip")) {
      throw illegalArgument(
        `cannot sort by a field that is ${typeOf(other)} in one shard and ${typeOf(key)} in another; ` +
          "set [unmapped_type] to the type of the field, or search the indices separately",
      );
    }
    return key.unknownName === undefined ? key : other;
  });
}

function typeOf({ isKeyword, kind }: SortOrder): string {
  if (kind === "ip") return "an address";
  return isKeyword ? "a keyword" : "a number";
}

/** A shard that does not know a field must follow the value that the others use for a missing one. */
export function inOrder<Found extends Hit>(
  hits: readonly Found[],
  own: readonly SortOrder[],
  common: readonly SortOrder[],
): readonly Found[] {
  const values = own.map((key, at) =>
    key.unknownName === undefined ? undefined : common[at]?.missing,
  );
  if (values.every((value) => value === undefined)) return hits;
  return hits.map((hit) => ({
    ...hit,
    sort: values.map((value, at) => (value === undefined ? (hit.sort[at] ?? null) : value)),
  }));
}

export function compareValues(one: SortValue, other: SortValue, key: SortOrder): number {
  if (one === null || other === null) {
    const nullsLast = Number(one === null) - Number(other === null);
    return key.isMissingFirst ? -nullsLast : nullsLast;
  }
  const [first, second] = [comparableOf(one, key), comparableOf(other, key)];
  const ascending = Number(first > second) - Number(first < second);
  return key.isDescending ? -ascending : ascending;
}

function comparableOf(value: Exclude<SortValue, null>, key: SortOrder): string | number | bigint {
  if (typeof value === "number") return value;
  if (key.isKeyword) return keyOfText(String(value));
  if (key.kind === "ip") return keyOfAddress(String(value)) ?? "";
  const isLong = value instanceof ExactNumber && /^-?\d+$/.test(value.text);
  return isLong ? BigInt(value.text) : Number(String(value));
}

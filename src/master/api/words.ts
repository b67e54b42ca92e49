/** Formats counts, shards, times and lists of names for findings and errors. */
import { withThousands } from "../../common/base/text.js";

const namesMax = 5;

/** Unlike `counted` in base/counted.ts, this function separates thousands: `1,200 shards`. */
export function counted(count: number, one: string, many: string = `${one}s`): string {
  return `${withThousands(count)} ${count === 1 ? one : many}`;
}

/** Formats a wall-clock time in UTC, to the second. */
export function timeText(wallMs: number): string {
  return new Date(wallMs).toISOString().replace(/\.\d+Z$/, "Z");
}

export function shardText(indexName: string, shard: number): string {
  return `shard [${indexName}][${String(shard)}]`;
}

/**
 * Joins names as `a`, `a and b` or `a, b and c`, and shortens a longer list to its first five names
 * and a count of the rest. `othersCount` is the number of further names that the caller has left
 * out of `names`.
 */
export function listed(names: readonly string[], othersCount: number = 0): string {
  const shown = names.slice(0, namesMax);
  const moreCount = names.length - shown.length + othersCount;
  if (shown.length === 0 && moreCount > 0) return counted(moreCount, "other");
  if (moreCount > 0) return `${shown.join(", ")} and ${String(moreCount)} more`;
  const last = shown.at(-1) ?? "";
  return shown.length < 2 ? last : `${shown.slice(0, -1).join(", ")} and ${last}`;
}

/** Compares searches with a plain scan in random histories of a shard. */
import { it } from "vitest";
import { checkHistory } from "./model/history.js";

export function describeHistories(seeds: readonly number[]): void {
  it.each(seeds)(
    "searches equal a plain scan after each random change (seed %i)",
    checkHistory,
    120_000,
  );
}

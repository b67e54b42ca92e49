/**
 * Shrinks a failing run. It drops faults and requests, first many at once and then fewer, as long
 * as the same check fails. The result is small enough to read, but not always minimal.
 */
import type { SimMode } from "./mode.js";
import { numbersOf } from "./plan.js";

/** Maximum number of runs. */
const attemptsMax = 200;

/** Numbers that can be left out of the seed's plan without losing the failure of this check. */
export async function shrink(mode: SimMode, seed: number, checker: string): Promise<number[]> {
  const all = numbersOf(mode.draw(seed).plan);
  const missingFrom = (kept: readonly number[]): number[] => {
    const stays = new Set(kept);
    return all.filter((no) => !stays.has(no));
  };
  const kept = await reduce(all, attemptsMax, async (rest) => {
    const { violation } = await mode.simulate(seed, new Set(missingFrom(rest)));
    return violation?.checker === checker;
  });
  return missingFrom(kept);
}

/** Returns a small subset of `all` that still fails, after a limited number of attempts. */
export async function reduce(
  all: readonly number[],
  attemptsCountMax: number,
  fails: (rest: readonly number[]) => Promise<boolean>,
): Promise<readonly number[]> {
  let kept = all;
  let attempts = 0;
  let size = Math.ceil(all.length / 2);
  while (size >= 1 && kept.length > 0 && attempts < attemptsCountMax) {
    const before = kept.length;
    for (let at = 0; at < kept.length && attempts < attemptsCountMax;) {
      const rest = [...kept.slice(0, at), ...kept.slice(at + size)];
      attempts += 1;
      if (await fails(rest)) kept = rest;
      else at += size;
    }
    // Repeats the pass over single items until it drops none.
    if (size === 1 && kept.length === before) break;
    size = Math.max(1, Math.floor(size / 2));
  }
  return kept;
}

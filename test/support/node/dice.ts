/** Seeded choices for random documents, mappings and searches. */
import type { JsonObject } from "../../../src/common/base/canonical-json.js";
import { createRandom } from "../../../src/common/base/random.js";

export interface Dice {
  readonly below: (bound: number) => number;
  readonly pick: <T>(list: readonly T[]) => T;
  readonly some: <T>(min: number, max: number, create: () => T) => T[];
  /** Returns the options in one of three calls, and otherwise none. */
  readonly maybe: <T extends object>(options: T) => Partial<T>;
}

export function diceOf(seed: number): Dice {
  const random = createRandom(seed);
  const below = (bound: number): number => random.below(bound);
  return {
    below,
    pick: <T>(list: readonly T[]) => list[below(list.length)] as T,
    some: (min, max, create) => Array.from({ length: min + below(max - min + 1) }, create),
    maybe: (options) => (below(3) === 0 ? options : {}),
  };
}

/** Returns a leaf, or `bool` queries with up to this many levels. */
export function nestedQuery(dice: Dice, leaf: () => JsonObject, levelsMax: number): JsonObject {
  const { below, some, maybe } = dice;
  if (levelsMax === 0 || below(2) === 0) return leaf();
  const list = (max: number): JsonObject[] =>
    some(1, max, () => nestedQuery(dice, leaf, levelsMax - 1));
  return {
    bool: {
      ...maybe({ must: list(2) }),
      ...maybe({ filter: list(1) }),
      ...maybe({ must_not: list(2) }),
      ...(below(4) > 0 && { should: list(4), ...maybe({ minimum_should_match: 1 + below(2) }) }),
      ...maybe({ boost: 3 }),
    },
  };
}

export function sortOptions({ pick, maybe }: Dice): {
  order: string;
  missing?: string;
  mode?: string;
} {
  return {
    order: pick(["asc", "desc"]),
    ...maybe({ missing: "_first" }),
    ...maybe({ mode: pick(["min", "max"]) }),
  };
}

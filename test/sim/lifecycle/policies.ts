/** Draws policies in the JSON format of the API. Time and a rollover end each of them. */
import type { Random } from "../../../src/common/base/random.js";
import { chance, pick, wholeBetween } from "../seeded.js";
import { repository } from "../snapshots/config.js";

export interface StateJson {
  readonly name: string;
  readonly actions: readonly object[];
  readonly transitions: readonly object[];
}

/** All policies have these states, so that an edit removes no state that is in use. */
export const stateNames: readonly string[] = ["hot", "warm", "cold", "last"];
/** This many documents meet each condition on a size. */
export const documentsCountMax = 6;
export const snapshotAction: object = { snapshot: { repository, snapshot: "{{ctx.indexUuid}}" } };

const sequences: readonly (readonly object[])[] = [
  [{ read_only: {} }],
  [{ read_write: {} }],
  [{ force_merge: { max_num_segments: 1 } }],
  [{ index_priority: { priority: 7 } }],
  [{ replica_count: { number_of_replicas: 0 } }],
  [{ replica_count: { number_of_replicas: 1 } }],
  [{ allocation: { require: { _tier: "warm" }, wait_for: true } }],
  [{ allocation: { include: { _tier_preference: "warm,hot" } } }],
  [{ close: {} }],
  [{ close: {} }, { open: {} }],
];

/** @param isPredictable If true, no transition depends on a size. */
export function drawStates(random: Random, isPredictable = false): StateJson[] {
  const days = wholeBetween(random, 14, 30);
  const some = (): object[] => [
    ...Array.from({ length: random.below(3) }, () => pick(random, sequences)).flat(),
    ...(chance(random, 0.3) ? [snapshotAction] : []),
  ];
  const actions = [
    chance(random, 0.9) ? [{ rollover: drawRollover(random, days) }] : [],
    some(),
    some(),
    pick(random, [[], [{ delete: {} }], [{ delete: {} }], [snapshotAction, { delete: {} }]]),
  ];
  return stateNames.map((name, at) => ({
    name,
    actions: actions[at] ?? [],
    transitions: drawTransitions(random, at, days, isPredictable),
  }));
}

function drawRollover(random: Random, days: number): object {
  const age = { min_index_age: `${days}d` };
  const count = { min_doc_count: wholeBetween(random, 4, documentsCountMax) };
  const always = { ...age, prevent_empty_rollover: false };
  return pick(random, [age, age, count, { ...age, ...count }, always]);
}

function drawTransitions(
  random: Random,
  from: number,
  days: number,
  isPredictable: boolean,
): object[] {
  const later = stateNames.slice(from + 1);
  if (later.length === 0) return [];
  const conditions = pick(random, [
    { min_index_age: `${days * (from + wholeBetween(random, 1, 2))}d` },
    { min_index_age: `${days * (from + 2)}d` },
    { min_state_age: `${days}d` },
  ]);
  const main = { state_name: later[0], ...(chance(random, 0.75) && { conditions }) };
  if (chance(random, 0.7)) return [main];
  // The odd hours avoid a tie between two transitions, which milliseconds would decide.
  const age = { min_rollover_age: `${24 * days * random.below(3) + 5 + 2 * from}h` };
  const count = { min_doc_count: wholeBetween(random, 2, documentsCountMax) };
  const shortcut = isPredictable ? age : pick(random, [age, count, { min_size: "20b" }]);
  return [{ state_name: pick(random, later), conditions: shortcut }, main];
}

/** Finds the queries with a `_name` that each hit matches. */
import { resultBytesMax } from "../limits.js";
import { type Clause, namedClausesOf } from "../queries/leaves.js";
import { tooLarge } from "../queries/messages.js";
import { shortFloatOf } from "../queries/sort-syntax.js";
import { scoresOf } from "./matches.js";
import type { Part, Plan } from "./plan.js";
import { planOf } from "./planning.js";
import { withScratch } from "./scratch.js";
import type { Candidate } from "./top-hits.js";

type ScoredName = readonly [name: string, score: number];

const bytesPerName = 32;

/** Omits the hits without a name. */
export function matchedNamesOf(
  hits: readonly Candidate[],
  clauses: readonly Clause[],
  parts: readonly Part[],
): Map<Candidate, ScoredName[]> {
  const result = new Map<Candidate, ScoredName[]>();
  let bytes = 0;
  for (const [name, clause] of new Map(clauses.flatMap(namedClausesOf))) {
    const plan = planOf(clause, parts, 1);
    for (const [part, some] of Map.groupBy(hits, (hit) => hit.part)) {
      const scores = scoresIn(part, plan, some);
      for (const hit of some) {
        const score = scores.get(hit.slot);
        if (score === undefined) continue;
        const names = result.get(hit) ?? [];
        names.push([name, score]);
        result.set(hit, names);
        bytes += bytesPerName + name.length;
        if (bytes > resultBytesMax) throw tooLarge();
      }
    }
  }
  return result;
}

/** By the slots of the matching hits. */
function scoresIn(part: Part, plan: Plan, hits: readonly Candidate[]): Map<number, number> {
  part.checkTime();
  const matcher = plan.matcherFor(part);
  if (matcher === undefined) return new Map();
  return withScratch(() => {
    const slots = matcher.match(Uint16Array.from(hits, ({ slot }) => slot).sort());
    const scores = scoresOf(part, matcher, slots);
    return new Map(Array.from(slots, (slot) => [slot, shortFloatOf(scores[slot] ?? 0)]));
  });
}

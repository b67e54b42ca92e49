/** Finds the matches that Java would find: the first alternative wins, not the longest one. */
import { type CharacterSet, lookupOf } from "./character-sets.js";
import { tooComplex } from "./expressions.js";
import { type JavaOptions, parseJavaPattern, type Part, type Repetition } from "./java-syntax.js";
import { javaPartsMax } from "./limits.js";
import { finderOf, matchEnd, type MatchFinder } from "./match-finder.js";

/** Reads one character, and then is in `state`. */
interface Reader {
  readonly has: (codePoint: number) => boolean;
  readonly state: number;
}

/** An array lists alternatives, the preferred one first. Arrays can form cycles. */
type Step = Reader | Step[];

const end: Reader = { has: () => true, state: matchEnd };

/** @throws RequestError if the pattern is invalid, unsupported or too complex */
export function javaFinderOf(source: string, options: JavaOptions): MatchFinder {
  const graph = new StepGraph();
  const first = graph.stepOf(parseJavaPattern(source, options), end);
  const readers = [...graph.stepsByState, first].map(readersOf);
  const edges = [...graph.lookups.values()].flatMap((lookup) => lookup.edges);
  const boundaries = [...new Set([0, ...edges])].sort((one, other) => one - other);
  return finderOf({
    boundaries,
    firstState: readers.length - 1,
    areFinal: readers.map((some) => some.includes(end)),
    stepsPerClass: readers.reduce((sum, { length }) => sum + length, 0),
    choicesOf: (state, classNumber) =>
      (readers[state] ?? [])
        .filter(({ has }) => has(boundaries[classNumber] ?? 0))
        .map((reader) => reader.state),
  });
}

/** Lists the readers that can come next, in the order of preference. */
function readersOf(first: Step): Reader[] {
  const seen = new Set<Step>();
  const pending = [first];
  for (let step = pending.pop(); step !== undefined; step = pending.pop()) {
    if (Array.isArray(step) && !seen.has(step)) pending.push(...step.toReversed());
    seen.add(step);
  }
  return [...seen].filter((step): step is Reader => !Array.isArray(step));
}

class StepGraph {
  readonly stepsByState: Step[] = [];
  readonly lookups = new Map<CharacterSet, ReturnType<typeof lookupOf>>();
  #partsCount = 0;

  /** Returns a step that matches `part`, and continues with `next`. */
  stepOf(part: Part, next: Step): Step {
    if (++this.#partsCount > javaPartsMax) throw tooComplex();
    switch (part.is) {
      case "set": {
        const lookup = this.lookups.get(part.set) ?? lookupOf(part.set);
        this.lookups.set(part.set, lookup);
        return { has: lookup.has, state: this.stepsByState.push(next) - 1 };
      }
      case "sequence":
        return part.parts.reduceRight((rest, one) => this.stepOf(one, rest), next);
      case "choice":
        return part.parts.map((one) => this.stepOf(one, next));
      case "repetition":
        return this.#repeated(part, next);
    }
  }

  #repeated({ part, min, max, isLazy }: Repetition, next: Step): Step {
    const optional = (more: Step): Step[] => (isLazy ? [next, more] : [more, next]);
    let step = next;
    if (max === Infinity) {
      const loop: Step[] = [];
      loop.push(...optional(this.stepOf(part, loop)));
      step = loop;
    } else {
      for (let count = min; count < max; count++) step = optional(this.stepOf(part, step));
    }
    for (let count = 0; count < min; count++) step = this.stepOf(part, step);
    return step;
  }
}

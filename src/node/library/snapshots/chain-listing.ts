/** Finds the paths through the log of a chain, from the names of its objects. */
import {
  type ChainEnd,
  type ChainHead,
  type ChainPoint,
  logName,
  type LogObject,
  parseLogName,
  parseMarkName,
  partName,
  pointOf,
} from "./chain-format.js";
import { damagedName } from "../../../common/repository/keys.js";

/** The entries of `object` up to this position belong to the path. */
export interface PathStep {
  readonly object: LogObject;
  readonly throughPosition: number;
}

export class ChainListing {
  readonly #names: ReadonlySet<string>;
  /** Ordered by their last entry. */
  readonly #objects: readonly LogObject[];
  /** The last known entry of each run, the newest first. */
  readonly #ends: readonly ChainEnd[];
  /** True if two runs have an entry at the same position. */
  readonly #isBranched: boolean;

  constructor(names: readonly string[]) {
    this.#names = new Set(names);
    this.#objects = names.flatMap((name) => parseLogName(name) ?? []).sort(byPosition);
    const marks = names.flatMap((name) => parseMarkName(name) ?? []);
    const points = [...this.#objects, ...marks].sort(byPosition);
    const ends = new Map(points.map((point) => [point.run, point]));
    this.#ends = [...ends.values()].sort((a, b) => b.term - a.term || byPosition(b, a));
    this.#isBranched = this.#objects.some(({ before, run }, at) => {
      const previous = this.#objects[at - 1];
      return previous !== undefined && previous.run !== run && previous.position > before.position;
    });
  }

  has(name: string): boolean {
    return this.#names.has(name);
  }

  /** Returns the path to the newest entry, or undefined if no snapshot may continue the chain. */
  intactPath(head: ChainHead): PathStep[] | undefined {
    const path = this.newestPath(pointOf(head.start));
    const needed = [
      ...Array.from({ length: head.partsCount }, (_, number) => partName(number)),
      ...path.map(({ object }) => logName(object)),
    ];
    return !this.has(damagedName) && needed.every((name) => this.has(name)) ? path : undefined;
  }

  /** Of the branches that continue `from`, follows the one with the highest term. */
  newestPath(from: ChainPoint): PathStep[] {
    for (const end of this.#ends) {
      const path = this.path(from, end);
      if (path !== undefined) return path;
    }
    return [];
  }

  /**
   * Walks back from `to`, so that it never mixes two histories. A hole becomes a step with the
   * object that would fill it, so a reader fails there, and names that object. Returns undefined if
   * `to` does not continue `from`.
   */
  path(from: ChainPoint, to: ChainPoint): PathStep[] | undefined {
    const steps: PathStep[] = [];
    const earlier = [...this.#objects];
    /** By run: of the objects that end at `point` or later, the one that begins first. */
    const longest = new Map<string, LogObject>();
    let point = to;
    while (point.position > from.position) {
      const { position, run } = point;
      const reached = earlier.splice(earlier.findLastIndex((one) => one.position < position) + 1);
      for (const one of reached) {
        const known = longest.get(one.run) ?? one;
        longest.set(one.run, one.before.position <= known.before.position ? one : known);
      }
      const found = longest.get(run);
      const isCovered = found !== undefined && found.before.position < position;
      const object = isCovered ? found : this.#missingObject(from, earlier, point);
      steps.push({ object, throughPosition: position });
      point = object.before.position < from.position ? { ...from, run } : object.before;
    }
    return point.position === from.position && point.run === from.run ? steps.reverse() : undefined;
  }

  #missingObject(from: ChainPoint, earlier: readonly LogObject[], end: ChainPoint): LogObject {
    const last = earlier.at(-1);
    // The objects of another run before a hole could be on another branch.
    const isLinked = last?.run === end.run || !this.#isBranched;
    const before = last !== undefined && last.position > from.position && isLinked ? last : from;
    const term = this.#ends.find(({ run }) => run === end.run)?.term ?? last?.term ?? 1;
    return { before, position: end.position, term, run: end.run };
  }
}

function byPosition(one: ChainPoint, other: ChainPoint): number {
  return one.position - other.position;
}

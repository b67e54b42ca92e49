/**
 * Counts the occurrences of a phrase whose words may be out of place. Each word implies a start of
 * the phrase, and the distance between the lowest and the highest start must not exceed the slop.
 */
import type { Word } from "../queries/leaves.js";
import type { Cursor } from "./cursor.js";
import type { Part } from "./plan.js";

/** Number of cursors that are compared between two checks of the time. */
const checkedCursorsCount = 100_000;

export class SloppyPhrase {
  readonly #part: Part;
  readonly #cursors: readonly Cursor[];
  /** The cursors of words that the phrase has more than once. */
  readonly #repeated: ReadonlySet<Cursor>;
  #work = 0;

  /** The cursors are in the order of the words. */
  constructor(part: Part, cursors: readonly Cursor[], words: readonly Word[]) {
    const counts = new Map<string, number>();
    for (const key of words.flatMap(({ keys }) => keys))
      counts.set(key, (counts.get(key) ?? 0) + 1);
    const isRepeated = (key: string): boolean => counts.get(key) !== 1;
    this.#part = part;
    this.#cursors = cursors;
    this.#repeated = new Set(cursors.filter((_, at) => words[at]?.keys.some(isRepeated)));
  }

  /** An occurrence counts as `1 / (1 + distance)`. Slots must rise, and have all words. */
  frequencyIn(slot: number, slop: number): number {
    const cursors = this.#cursors;
    for (const cursor of cursors) cursor.moveTo(slot);
    for (const cursor of this.#repeated) if (!this.#separate(cursor)) return 0;
    let frequency = 0;
    for (let hasMore = true; hasMore;) {
      const lowest = cursors.reduce((best, one) => (one.start < best.start ? one : best));
      const nextStart = this.#lowestStartWithout(lowest);
      let distance = Infinity;
      while (hasMore && lowest.start <= nextStart) {
        distance = Math.min(distance, this.#highestStart() - lowest.start);
        hasMore = this.#advance(lowest) && this.#separate(lowest);
      }
      if (distance <= slop) frequency += 1 / (1 + distance);
    }
    return frequency;
  }

  /** Two words of the phrase cannot use one position. Returns false if a word has none left. */
  #separate(moved: Cursor): boolean {
    if (!this.#repeated.has(moved)) return true;
    let cursor = moved;
    for (let rival = this.#rivalOf(cursor); rival !== undefined; rival = this.#rivalOf(cursor)) {
      if (rival.start < cursor.start) cursor = rival;
      if (!this.#advance(cursor)) return false;
    }
    return true;
  }

  #rivalOf(cursor: Cursor): Cursor | undefined {
    for (const other of this.#repeated) {
      if (other !== cursor && other.position === cursor.position) return other;
    }
    return undefined;
  }

  #advance(cursor: Cursor): boolean {
    this.#work += this.#cursors.length;
    if (this.#work > checkedCursorsCount) {
      this.#work = 0;
      this.#part.checkTime();
    }
    return ++cursor.next < cursor.end;
  }

  #lowestStartWithout(omitted: Cursor): number {
    let min = Infinity;
    for (const cursor of this.#cursors) if (cursor !== omitted) min = Math.min(min, cursor.start);
    return min;
  }

  #highestStart(): number {
    return this.#cursors.reduce((max, { start }) => Math.max(max, start), -Infinity);
  }
}

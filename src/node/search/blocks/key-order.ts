/** Sorts different keys by one byte after the other, which needs no comparisons of whole keys. */
import { keepShapeOf } from "./kept-shapes.js";
import { KeyList } from "./key-list.js";

/** For so few keys, sorting by insertion is faster. */
const insertedCountMax = 12;
/** Bucket 0 is for a key that has ended, and each further one for a byte. */
const bucketEnds = new Uint32Array(257);

/** Returns the positions of the keys, the lowest key first. */
export function orderOf(keys: KeyList): Uint32Array {
  const order = new Uint32Array(keys.count);
  for (let at = 0; at < order.length; at++) order[at] = at;
  const sorter = new Sorter(keys, order);
  const { open } = sorter;
  while (open.length > 0) sorter.sort(open.pop() ?? 0, open.pop() ?? 0, open.pop() ?? 0);
  return order;
}

class Sorter {
  /** For each unsorted range: the length of the start that its keys share, its end and its start. */
  readonly open: number[];
  readonly #keys: KeyList;
  readonly #order: Uint32Array;
  readonly #moved: Uint32Array;
  readonly #buckets: Uint16Array;
  /** The buckets that the last range has used. */
  #lowest = 0;
  #highest = 0;

  constructor(keys: KeyList, order: Uint32Array) {
    this.open = [0, order.length, 0];
    this.#keys = keys;
    this.#order = order;
    this.#moved = new Uint32Array(order.length);
    this.#buckets = new Uint16Array(order.length);
  }

  sort(start: number, end: number, depth: number): void {
    if (end - start <= insertedCountMax) this.#insert(start, end, depth);
    else this.#distribute(start, end, depth);
  }

  /** Each loop has its own method. V8 would compile a long first one before the others have run. */
  #distribute(start: number, end: number, depth: number): void {
    this.#count(start, end, depth);
    const lowest = this.#lowest;
    const highest = this.#highest;
    for (let bucket = lowest, first = start; bucket <= highest; bucket++) {
      const count = bucketEnds[bucket] ?? 0;
      if (count > 1 && bucket > 0) this.open.push(depth + 1, first + count, first);
      bucketEnds[bucket] = first;
      first += count;
    }
    if (lowest < highest) this.#move(start, end);
    for (let bucket = lowest; bucket <= highest; bucket++) bucketEnds[bucket] = 0;
  }

  #count(start: number, end: number, depth: number): void {
    const keys = this.#keys;
    const order = this.#order;
    const buckets = this.#buckets;
    this.#lowest = bucketEnds.length;
    this.#highest = 0;
    for (let at = start; at < end; at++) {
      const key = order[at] ?? 0;
      const from = keys.startAt(key) + depth;
      const bucket = from < keys.startAt(key + 1) ? (keys.bytes[from] ?? 0) + 1 : 0;
      buckets[at] = bucket;
      bucketEnds[bucket] = (bucketEnds[bucket] ?? 0) + 1;
      if (bucket < this.#lowest) this.#lowest = bucket;
      if (bucket > this.#highest) this.#highest = bucket;
    }
  }

  #move(start: number, end: number): void {
    const order = this.#order;
    const moved = this.#moved;
    for (let at = start; at < end; at++) {
      const bucket = this.#buckets[at] ?? 0;
      const to = bucketEnds[bucket] ?? 0;
      bucketEnds[bucket] = to + 1;
      moved[to] = order[at] ?? 0;
    }
    for (let at = start; at < end; at++) order[at] = moved[at] ?? 0;
  }

  #insert(start: number, end: number, depth: number): void {
    const order = this.#order;
    for (let next = start + 1; next < end; next++) {
      const key = order[next] ?? 0;
      let at = next;
      for (; at > start && this.#isBefore(key, order[at - 1] ?? 0, depth); at--)
        order[at] = order[at - 1] ?? 0;
      order[at] = key;
    }
  }

  #isBefore(one: number, other: number, depth: number): boolean {
    const keys = this.#keys;
    const { bytes } = keys;
    const end = keys.startAt(one + 1);
    const otherEnd = keys.startAt(other + 1);
    let at = keys.startAt(one) + depth;
    for (let otherAt = keys.startAt(other) + depth; otherAt < otherEnd; at++, otherAt++) {
      if (at === end) return true;
      if (bytes[at] !== bytes[otherAt]) return (bytes[at] ?? 0) < (bytes[otherAt] ?? 0);
    }
    return false;
  }
}

keepShapeOf(Sorter, () => new Sorter(new KeyList(), new Uint32Array()));

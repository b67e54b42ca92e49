/** Groups documents by the keys of a field, or by its rounded numbers. */
import { firstNotBefore, startAt } from "../../blocks/bytes.js";
import { afterAllKeys, type Key, keyAfter, keyOfNumber } from "../../fields/keys.js";
import { scratch, withScratch } from "../../matching/scratch.js";
import type { Documents, Field, Piece, ShardScope } from "./aggregation.js";
import { type Frequencies, frequenciesOf, splitSlots } from "./ordinals.js";
import { type Values } from "./values.js";

/** Returns the key of the bucket of a number. A higher number never has a lower key. */
export type Round = (value: number) => number;

/** Positions of groups in a segment. The end is not included. */
type Span = readonly [start: number, end: number];

const bytesPerPiece = 150;
/** So many keys of all segments are added up at a time, which limits the memory. */
const windowKeysCount = 2 ** 15;

/** The groups in one segment, in the order of their keys. */
export class SegmentGroups {
  readonly length: number;
  readonly piece: Piece;
  readonly #values: Values;
  readonly #scope: ShardScope;
  readonly #round: Round | undefined;
  readonly #frequencies: Frequencies;
  /** With rounding: the end of each group in the frequencies. */
  readonly #ends: readonly number[] | undefined;
  #counts: readonly number[] | undefined;

  constructor(piece: Piece, values: Values, scope: ShardScope, round: Round | undefined) {
    this.piece = piece;
    this.#values = values;
    this.#scope = scope;
    this.#round = round;
    this.#frequencies = frequenciesOf(values, piece.slots);
    const { ordinals } = this.#frequencies;
    this.#ends = round && endsOfGroups(ordinals, values, round);
    this.length = (this.#ends ?? ordinals).length;
    const listsCount = piece.slots.length === values.slotsCount ? 1 : 2;
    scope.budget.hold(listsCount * ordinals.byteLength + 8 * (this.#ends?.length ?? 0));
  }

  keyAt(at: number): Key {
    const ordinal = this.#frequencies.ordinals[this.#startOf(at)] ?? 0;
    if (this.#round === undefined) return this.#values.keyAt(ordinal);
    return keyOfNumber(this.#round(this.#values.numberAt(ordinal)));
  }

  /** @throws RequestError if the search lacks this much free memory, or has no time left */
  check(bytes: number): void {
    this.piece.part.checkTime();
    this.#scope.budget.hold(bytes);
    this.#scope.budget.hold(-bytes);
  }

  /** Returns the hash of each key. Not for rounded keys. */
  hashes(): Float64Array {
    const [all, { ordinals }] = [this.#values.hashes(), this.#frequencies];
    if (ordinals.length === all.length) return all;
    const some = new Float64Array(ordinals.length);
    for (let at = 0; at < some.length; at++) some[at] = all[ordinals[at] ?? 0] ?? 0;
    return some;
  }

  /** True if the count of each group is the number of its values. */
  get countsValues(): boolean {
    return this.#round === undefined && !this.#scope.isWeighted;
  }

  get valuesCount(): number {
    return this.#frequencies.ends.at(-1) ?? 0;
  }

  /** Returns the groups with so many values, or undefined for too many. Not for rounded keys. */
  positionsFrom(countMin: number, lengthMax: number): number[] | undefined {
    const { ends } = this.#frequencies;
    const positions: number[] = [];
    for (let at = 0, start = 0; at < ends.length; start = ends[at++] ?? 0) {
      if ((ends[at] ?? 0) - start >= countMin && positions.push(at) > lengthMax) return undefined;
    }
    return positions;
  }

  countBefore(key: Key): number {
    return firstNotBefore(this.length, (at) => this.keyAt(at) < key);
  }

  /** Returns the number of documents in a group. */
  countAt(at: number): number {
    const mayRepeat = this.#values.isMultiValued && this.#round !== undefined;
    if (!mayRepeat && !this.#scope.isWeighted) return this.#valuesCountOf(at, at + 1);
    this.#counts ??= this.#countsOf(Array.from({ length: this.length }, (_, n) => [n, n + 1]));
    return this.#counts[at] ?? 0;
  }

  /** Returns the number of documents in any of some groups. */
  countIn(span: Span): number {
    if (this.#values.isMultiValued || this.#scope.isWeighted) return this.#countsOf([span])[0] ?? 0;
    return this.#valuesCountOf(...span);
  }

  /** Returns the documents of each span. The spans must be neither empty nor overlapping. */
  split(spans: readonly Span[]): Piece[] {
    const { part, slots } = this.piece;
    const { ordinals } = this.#frequencies;
    part.checkTime();
    const sizes = spans.map(([start, end]) => this.#valuesCountOf(start, end));
    if (sizes.length === 0) return [];
    if (sizes[0] === slots.length && !this.#values.isMultiValued) return [this.piece];
    this.#scope.budget.hold(sizes.reduce((sum, size) => sum + bytesPerPiece + 2 * size, 0));
    return withScratch(() => {
      const groups = scratch(Int32Array, this.#values.keysCount);
      const assign = (group: number, [start, end]: Span): void => {
        const last = ordinals[this.#startOf(end) - 1] ?? 0;
        groups.fill(group, ordinals[this.#startOf(start)], last + 1);
      };
      assign(0, [0, this.length]);
      for (const [at, span] of spans.entries()) {
        assign(at + 1, span);
      }
      return splitSlots(this.#values, slots, groups, sizes).map((some) => ({ part, slots: some }));
    });
  }

  #countsOf(spans: readonly Span[]): number[] {
    const scope = this.#scope;
    return scope.budget.releasing(() => this.split(spans).map((piece) => scope.countOf([piece])));
  }

  #valuesCountOf(start: number, end: number): number {
    const { ends } = this.#frequencies;
    const before = start === 0 ? 0 : (ends[this.#startOf(start) - 1] ?? 0);
    return (ends[this.#startOf(end) - 1] ?? 0) - before;
  }

  #startOf(at: number): number {
    return this.#ends === undefined ? at : startAt(this.#ends, at);
  }
}

/** Rounds only a few numbers of a large group. */
function endsOfGroups(ordinals: Uint32Array, { numberAt }: Values, round: Round): number[] {
  const keyAt = (at: number): number => round(numberAt(ordinals[at] ?? 0));
  const ends: number[] = [];
  for (let last = 0; last < ordinals.length; ends.push(++last)) {
    const key = keyAt(last);
    let step = 1;
    // Neighbouring groups often have about the same length.
    const guess = 2 * last - (ends.at(-2) ?? 0) - 1;
    if (guess > last && guess < ordinals.length && keyAt(guess) === key) last = guess;
    for (; last + step < ordinals.length && keyAt(last + step) === key; step *= 2) last += step;
    for (step >>= 1; step > 0; step >>= 1) {
      if (last + step < ordinals.length && keyAt(last + step) === key) last += step;
    }
  }
  return ends;
}

export type Groups = readonly SegmentGroups[];

export function groupsOf(
  documents: Documents,
  field: Field,
  scope: ShardScope,
  round: Round | undefined = field.hasEqualKeys ? Number : undefined,
): Groups {
  const groups: SegmentGroups[] = [];
  for (const piece of documents) {
    const values = field.valuesIn(piece.part);
    if (values !== undefined) groups.push(new SegmentGroups(piece, values, scope, round));
  }
  return groups;
}

/**
 * Reports each key once with its number of documents, in any order.
 *
 * @param uncounted Their keys are reported too, but their documents do not count.
 */
export function forEachCount(
  groups: Groups,
  use: (count: number, key: Key) => void,
  uncounted: Groups = [],
): void {
  const cursors = [...groups, ...uncounted].map((one) => ({ one, at: 0 }));
  const step = Math.ceil(windowKeysCount / cursors.length);
  for (let endKey = ""; endKey !== afterAllKeys;) {
    endKey = afterAllKeys;
    for (const { one, at } of cursors) {
      if (at + step < one.length && one.keyAt(at + step) < endKey) endKey = one.keyAt(at + step);
    }
    const counts = new Map<Key, number>();
    let keysBytes = 0;
    for (const [position, cursor] of cursors.entries()) {
      const { one } = cursor;
      one.check(keysBytes);
      const end = endKey === afterAllKeys ? one.length : one.countBefore(endKey);
      for (let { at } = cursor; at < end; at++) {
        const key = one.keyAt(at);
        keysBytes += key.length;
        counts.set(key, (counts.get(key) ?? 0) + (position < groups.length ? one.countAt(at) : 0));
      }
      cursor.at = end;
    }
    counts.forEach(use);
  }
}

/** Returns the documents of each of these keys. */
export function documentsByKey(groups: Groups, keys: readonly Key[]): ReadonlyMap<Key, Documents> {
  const documents = new Map(keys.map((key): [Key, Piece[]] => [key, []]));
  const lowest = keys.reduce((min, key) => (key < min ? key : min), afterAllKeys);
  const highest = keys.reduce((max, key) => (key > max ? key : max), "");
  for (const one of groups) {
    const start = one.countBefore(lowest);
    const length = one.countBefore(keyAfter(highest)) - start;
    if (length <= 0) continue;
    const positions =
      keys.length * Math.log2(one.length) < length
        ? new Set(keys.map((key) => one.countBefore(key)))
        : Array.from({ length }, (_, at) => start + at);
    const spans: Span[] = [];
    const lists: Piece[][] = [];
    for (const at of positions) {
      const list = at < one.length ? documents.get(one.keyAt(at)) : undefined;
      if (list === undefined) continue;
      spans.push([at, at + 1]);
      lists.push(list);
    }
    for (const [at, piece] of one.split(spans).entries()) lists[at]?.push(piece);
  }
  return documents;
}

/** @param select Can return scratch memory. */
export function selected(
  documents: Documents,
  { budget }: Pick<ShardScope, "budget">,
  select: (piece: Piece) => Piece["slots"] | undefined,
): Documents {
  return documents.flatMap((piece) =>
    withScratch(() => {
      piece.part.checkTime();
      const slots = select(piece);
      if (slots === undefined || slots.length === 0) return [];
      if (slots.length === piece.slots.length) return piece;
      budget.hold(bytesPerPiece + slots.byteLength);
      return { part: piece.part, slots: slots.slice() };
    }),
  );
}

/** Returns the documents that have a value in each of the fields. */
export function withValues(
  documents: Documents,
  fields: readonly Field[],
  scope: ShardScope,
): Documents {
  return selected(documents, scope, ({ part, slots }) => {
    let rest = slots;
    for (const field of fields) {
      const values = field.valuesIn(part);
      if (values === undefined) return undefined;
      const { starts } = values;
      if (starts !== undefined) rest = rest.filter((slot) => starts[slot] !== starts[slot + 1]);
    }
    return rest;
  });
}

export function withoutValues(documents: Documents, field: Field, scope: ShardScope): Documents {
  return selected(documents, scope, ({ part, slots }) => {
    const values = field.valuesIn(part);
    if (values === undefined) return slots;
    const { starts } = values;
    return starts && slots.filter((slot) => starts[slot] === starts[slot + 1]);
  });
}

/** Counts and adds numbers. A sum keeps its rounding errors, so it hardly depends on the order. */
import { withScratch } from "../../matching/scratch.js";
import type { Slots } from "../../matching/slots.js";
import type { Documents, Field } from "../core/aggregation.js";
import { ordinalsAt } from "../core/ordinals.js";
import { type Values } from "../core/values.js";

/** The argument of {@link Moments.add}. In JSON, an infinite number is a string. */
export type MomentsList = ArrayLike<number | string>;

export class Moments {
  count = 0;
  min: number = Infinity;
  max: number = -Infinity;
  squares = 0;
  #sum = 0;
  #lost = 0;

  get sum(): number {
    return Number.isFinite(this.#sum) ? this.#sum + this.#lost : this.#sum;
  }

  add(list: MomentsList): void {
    if (list.length === 0) return;
    this.count += Number(list[0]);
    this.min = Math.min(this.min, Number(list[1]));
    this.max = Math.max(this.max, Number(list[2]));
    this.squares += Number(list[3]);
    this.#lost += lostOf(this.#sum, Number(list[4])) + Number(list[5]);
    this.#sum += Number(list[4]);
  }

  toList(): MomentsList {
    if (this.count === 0) return [];
    const list = [this.count, this.min, this.max, this.squares, this.#sum, this.#lost];
    return list.map((value) => (Number.isFinite(value) ? value : String(value)));
  }
}

/** Returns the rounding error of an addition (Knuth's TwoSum). */
function lostOf(one: number, other: number): number {
  const sum = one + other;
  const added = sum - one;
  return one - (sum - added) + (other - added);
}

export function momentsOf(documents: Documents, field: Field): Moments {
  const moments = new Moments();
  for (const { part, slots } of documents) {
    const values = field.valuesIn(part);
    if (values === undefined) continue;
    if (slots.length < part.slotsCount) moments.add(listOf(values, slots));
    else moments.add(values.cached("moments", () => Float64Array.from(listOf(values, slots))));
  }
  return moments;
}

function listOf(values: Values, slots: Slots): number[] {
  return withScratch(() => addUp(ordinalsAt(values, slots), values));
}

function addUp(ordinals: Uint32Array, { numberAt }: Values): number[] {
  let min = Infinity;
  let max = -Infinity;
  let squares = 0;
  let sum = 0;
  let lost = 0;
  for (let at = 0; at < ordinals.length; at++) {
    const value = numberAt(ordinals[at] ?? 0);
    if (value < min) min = value;
    if (value > max) max = value;
    squares += value * value;
    lost += lostOf(sum, value);
    sum += value;
  }
  return [ordinals.length, min, max, squares, sum, lost];
}

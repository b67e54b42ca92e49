/** Selects one page of a list of the dashboard. */
import { rowsPerPageCount } from "./limits.js";
import type { Page } from "./responses.js";

/** Selects a page by the position of its first row (`from`) and a search text (`find`). */
export interface ListSelection {
  readonly from: number;
  readonly find: string;
}

/** A page without its time, which the route adds. */
export type Rows<Row> = Omit<Page<Row>, "nowMs">;

/** Converts only the items of the page that starts at `from`. */
export function pageOf<Item, Row>(
  items: readonly Item[],
  from: number,
  toRow: (item: Item) => Row,
): Rows<Row> {
  const rows = items.slice(from, from + rowsPerPageCount).map(toRow);
  return { from, size: rowsPerPageCount, count: items.length, rows };
}

/** Selects the page that starts at `from` among unsorted values, without sorting all of them. */
export class SortedPage<T> {
  readonly #from: number;
  readonly #countMax: number;
  readonly #compare: (a: T, b: T) => number;
  #count = 0;
  /** Contains the `countMax` smallest values so far. */
  #values: T[] = [];
  /** Largest value that the last sort kept, once a sort has found `countMax` values. */
  #largestKept: T | undefined;

  constructor(from: number, compare: (a: T, b: T) => number, size: number = rowsPerPageCount) {
    this.#from = from;
    this.#countMax = from + size;
    this.#compare = compare;
  }

  add(value: T): void {
    this.#count += 1;
    if (this.#largestKept !== undefined && this.#compare(value, this.#largestKept) > 0) return;
    this.#values.push(value);
    if (this.#values.length >= 2 * this.#countMax) this.#sorted();
  }

  rows<Row>(toRow: (value: T) => Row): Rows<Row> {
    const from = this.#from;
    const rows = this.#sorted().slice(from).map(toRow);
    return { from, size: this.#countMax - from, count: this.#count, rows };
  }

  #sorted(): readonly T[] {
    this.#values = this.#values.sort(this.#compare).slice(0, this.#countMax);
    if (this.#values.length === this.#countMax) this.#largestKept = this.#values.at(-1);
    return this.#values;
  }
}

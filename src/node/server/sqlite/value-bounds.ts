/**
 * The lowest and the highest value of some fields of a copy, in the main thread. So a search can
 * skip an old index without a thread, and without opening its files.
 *
 * Invariant: bounds exclude a range only if they are for the present rules, and no batch has run
 * since their reading began. Older bounds can only confirm that the copy must be searched.
 */
import type { KeyRange } from "../../search/fields/keys.js";
import type { ColumnName } from "../../search/fields/rule.js";
import { overlap, type RequiredRange } from "../../search/matching/required-ranges.js";

interface Known {
  readonly rules: object;
  readonly batchesCount: number;
  readonly bounds: Promise<KeyRange | undefined>;
}

const columnsCountMax = 8;

export class ValueBounds {
  readonly #known = new Map<string, Known>();
  #batchesCount = 0;
  #isChanging = false;

  /** Batches must not overlap. */
  async during(batch: () => Promise<void>): Promise<void> {
    this.#batchesCount += 1;
    this.#isChanging = true;
    await batch().finally(() => (this.#isChanging = false));
  }

  /** @param read Returns undefined if the bounds are unknown. */
  async excludes(
    range: RequiredRange,
    rules: object,
    read: (column: ColumnName) => Promise<KeyRange | undefined>,
  ): Promise<boolean> {
    const id = `${range.column.kind}:${range.column.name}`;
    const isOutside = async ({ bounds }: Known): Promise<boolean> => {
      const found = await bounds;
      return found !== undefined && !overlap(found, range);
    };
    const last = this.#known.get(id);
    if (last?.rules === rules && last.batchesCount === this.#batchesCount) return isOutside(last);
    if ((last?.rules === rules && !(await isOutside(last))) || this.#isChanging) return false;
    if (this.#known.size >= columnsCountMax) this.#known.clear();
    const bounds = read(range.column).catch(() => undefined);
    const known = { rules, batchesCount: this.#batchesCount, bounds };
    this.#known.set(id, known);
    if ((await bounds) === undefined) this.#known.delete(id);
    return isOutside(known);
  }
}

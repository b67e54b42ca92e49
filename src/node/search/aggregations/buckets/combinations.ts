/** The combinations of several arrays grow exponentially, even in one small document. */
import { RequestError } from "../../request-error.js";
import type { Field, Piece } from "../core/aggregation.js";
import type { Options } from "../core/options.js";
import type { Values } from "../core/values.js";
import { combinationsCountMax, combinationsPerDocumentCountMax } from "../limits.js";

/** @throws RequestError if counting the combinations would take too long */
export function requireFewCombinations(
  { part, slots }: Piece,
  fields: readonly Field[],
  options: Options,
): void {
  const all = fields.flatMap((field) => field.valuesIn(part) ?? []);
  const arrays = all.filter(({ isMultiValued }) => isMultiValued);
  const possibleCount = all.reduce((product, { keysCount }) => product * keysCount, 1);
  if (arrays.length < 2 || possibleCount <= combinationsCountMax) return;
  const count = slots.reduce((sum, slot) => sum + combinationsAt(arrays, slot), 0);
  const countMax = combinationsCountMax + combinationsPerDocumentCountMax * slots.length;
  if (Math.min(count, possibleCount) <= countMax) return;
  const { message } = options.invalid(
    `the arrays in its fields have more than ${countMax} combinations; ` +
      "use fewer fields, or the pages of [composite]",
  );
  throw new RequestError("too_many_buckets_exception", message);
}

function combinationsAt(arrays: readonly Values[], slot: number): number {
  let count = 1;
  for (const { starts } of arrays) {
    if (starts !== undefined) count *= (starts[slot + 1] ?? 0) - (starts[slot] ?? 0);
  }
  return count;
}

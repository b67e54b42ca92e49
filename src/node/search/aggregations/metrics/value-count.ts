/** `value_count`: the number of values of a field. */
import { withScratch } from "../../matching/scratch.js";
import type { Aggregation, Context } from "../core/aggregation.js";
import type { Options } from "../core/options.js";
import { ordinalsAt } from "../core/ordinals.js";
import { readerOfMembers } from "../core/paths.js";
import { anyValues, sourceKeys, sourceOf } from "../core/source.js";

export function valueCount(options: Options, { needs }: Context): Aggregation<number> {
  options.allow(...sourceKeys);
  const source = sourceOf(options, needs.sources, { ...anyValues, countsRepeats: true });
  return {
    type: "value_count",
    readerOf: readerOfMembers("value"),
    evaluate(documents, scope) {
      let count = 0;
      for (const { part, slots } of documents) {
        const values = scope.fieldOf(source).valuesIn(part);
        if (values === undefined) continue;
        count += values.starts ? withScratch(() => ordinalsAt(values, slots).length) : slots.length;
      }
      return count;
    },
    *merge(counts) {
      yield;
      return { value: counts.reduce((sum, count) => sum + count, 0) };
    },
  };
}

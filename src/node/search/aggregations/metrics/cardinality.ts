/** `cardinality`: the number of different values of a field. */
import { withScratch } from "../../matching/scratch.js";
import type { Aggregation, Context } from "../core/aggregation.js";
import type { Options } from "../core/options.js";
import { frequenciesOf, ordinalsAt } from "../core/ordinals.js";
import { readerOfMembers } from "../core/paths.js";
import { anyValues, sourceKeys, sourceOf } from "../core/source.js";
import { exactCardinalityCountMax } from "../limits.js";
import { type CounterJson, DistinctCounter } from "./distinct-counter.js";

export function cardinality(options: Options, context: Context): Aggregation<CounterJson | number> {
  options.allow(...sourceKeys, "precision_threshold", "execution_hint");
  options.choice("execution_hint", ["direct", "ordinals"]);
  const source = sourceOf(options, context.needs.sources, anyValues);
  const threshold = options.number("precision_threshold") ?? 0;
  if (threshold < 0) throw options.tooLow("precisionThreshold", 0, String(threshold));
  // Fewer hashes would save little, because the registers have a fixed size.
  const exactCountMax = Math.min(Math.max(threshold, 3000), exactCardinalityCountMax);
  return {
    type: "cardinality",
    readerOf: readerOfMembers("value"),
    evaluate(documents, scope) {
      const counter = new DistinctCounter(exactCountMax);
      for (const { part, slots } of documents) {
        const values = scope.fieldOf(source).valuesIn(part);
        if (values === undefined) continue;
        withScratch(() => {
          const ordinals =
            slots.length < values.keysCount
              ? ordinalsAt(values, slots)
              : frequenciesOf(values, slots).ordinals;
          counter.addAt(values.hashes(), ordinals);
        });
      }
      if (context.isFinal) return counter.count;
      const json = counter.toJson();
      scope.budget.addResult(json[1].length);
      return json;
    },
    *merge(summaries) {
      const counter = new DistinctCounter(exactCountMax);
      for (const summary of summaries) {
        if (typeof summary === "number") return { value: summary };
        counter.merge(summary);
        yield;
      }
      return { value: counter.count };
    },
  };
}

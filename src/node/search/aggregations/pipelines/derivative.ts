/** `derivative`: the difference between the value of a bucket and that of the one before it. */
import { usualMs } from "../../../../common/dates/periods.js";
import { calendarUnitOf, lengthMsOf } from "../buckets/intervals.js";
import type { Context, Pipeline } from "../core/aggregation.js";
import type { Options } from "../core/options.js";
import { readerOfMembers } from "../core/paths.js";
import { numbersResult } from "../metrics/results.js";
import { pipelineOptionsOf } from "./series.js";

export function derivative(options: Options, context: Context): Pipeline {
  options.allow("buckets_path", "format", "gap_policy", "unit");
  const { path, print } = pipelineOptionsOf(options, context);
  const gap = options.choice("gap_policy", ["skip", "insert_zeros"]) === "insert_zeros" ? 0 : NaN;
  const unitMs = options.has("unit") ? unitMsOf(options) : undefined;
  return {
    type: "derivative",
    path,
    readerOf: readerOfMembers("value", "normalized_value"),
    start() {
      let last: { readonly value: number; readonly key: number } | undefined;
      return (given, key) => {
        const before = last;
        last = given === undefined ? given : { value: Number.isFinite(given) ? given : gap, key };
        if (before === undefined || last === undefined) return undefined;
        const value = last.value - before.value;
        if (unitMs === undefined) return numbersResult({ value }, print);
        const rate = value / ((key - before.key) / unitMs);
        return numbersResult({ value, normalized_value: rate }, print);
      };
    },
  };
}

function unitMsOf(options: Options): number {
  const unit = calendarUnitOf(options.text("unit"));
  return unit === undefined ? lengthMsOf(options, "unit") : usualMs[unit];
}

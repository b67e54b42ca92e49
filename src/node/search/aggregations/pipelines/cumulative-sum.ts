/** `cumulative_sum`: the sum of the values of a bucket and of all before it. */
import type { Context, Pipeline } from "../core/aggregation.js";
import type { Options } from "../core/options.js";
import { readerOfMembers } from "../core/paths.js";
import { numbersResult } from "../metrics/results.js";
import { pipelineOptionsOf } from "./series.js";

export function cumulativeSum(options: Options, context: Context): Pipeline {
  const { path, print } = pipelineOptionsOf(options.allow("buckets_path", "format"), context);
  return {
    type: "simple_value",
    path,
    readerOf: readerOfMembers("value"),
    start() {
      let sum = 0;
      return (value = 0) => {
        if (Number.isFinite(value)) sum += value;
        return numbersResult({ value: sum }, print);
      };
    },
  };
}

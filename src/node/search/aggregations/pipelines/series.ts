/** Applies the pipeline aggregations of a histogram to its buckets. */
import type { Children, Context, MergeScope, Named, Pipeline } from "../core/aggregation.js";
import type { Result } from "../core/aggregation.js";
import { addResult } from "../core/buckets.js";
import { decimalPrinterOf } from "../core/number-format.js";
import type { Options } from "../core/options.js";
import { pathOf, resultIn } from "../core/paths.js";
import { formatOptionOf } from "../core/source.js";
import type { Printer } from "../core/value-format.js";

type Input = (bucket: Result, key: number, scope: MergeScope) => number | undefined;

/** Reads the options that all pipelines have. @throws RequestError */
export function pipelineOptionsOf(
  options: Options,
  { parents }: Context,
): { readonly path: string; readonly print: Printer | undefined } {
  if (parents.at(-1)?.endsWith("histogram") !== true) {
    throw options.invalid(
      "it must have a histogram, date_histogram or auto_date_histogram as parent",
    );
  }
  const [path, ...others] = options.list("buckets_path");
  if (typeof path !== "string" || others.length > 0) {
    throw options.invalid("[buckets_path] must be one path, such as [_count]");
  }
  const format = formatOptionOf(options);
  return { path, print: format === undefined ? undefined : decimalPrinterOf(format) };
}

/**
 * The result starts one histogram, and returns a function for each of its buckets in turn.
 *
 * @throws RequestError for an invalid path
 */
export function pipelinesOf(
  children: Children,
  options: Options,
): (scope: MergeScope) => (bucket: Result, key: number) => void {
  // A pipeline follows the one that it reads.
  const inputs = new Map<Named<Pipeline>, Input>();
  const started = new Set<Named>();
  const inputOf = (text: string): Input => {
    if (text === "_count") return (bucket) => Number(bucket["doc_count"]);
    if (text === "_key") return (bucket, key) => (bucket["doc_count"] === 0 ? NaN : key);
    const path = pathOf(text, children, options);
    children.pipelines.filter((one) => one === path.first).forEach(add);
    return (bucket, _, scope) => {
      const result = resultIn(bucket, path.first, scope);
      return result && (bucket["doc_count"] === 0 ? NaN : path.read(result, scope));
    };
  };
  const add = (named: Named<Pipeline>): void => {
    if (inputs.has(named)) return;
    if (started.has(named)) throw options.invalid(`[${named.name}] must not depend on itself`);
    started.add(named);
    inputs.set(named, inputOf(named.body.path));
  };
  children.pipelines.forEach(add);
  return (scope) => {
    const steps = [...inputs].map(([named, input]) => ({ named, input, next: named.body.start() }));
    return (bucket, key) => {
      for (const { named, input, next } of steps) {
        const result = next(input(bucket, key, scope), key);
        if (result !== undefined) addResult(bucket, named, result, scope);
      }
    };
  };
}

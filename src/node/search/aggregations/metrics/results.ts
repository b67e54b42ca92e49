/** Shows the numbers of a metric. */
import type { Result } from "../core/aggregation.js";
import { doubleJson } from "../core/number-format.js";
import type { Printer } from "../core/value-format.js";

/** NaN becomes null. With a format, each other number also gets a text. */
export function numbersResult(numbers: Readonly<Record<string, number>>, print?: Printer): Result {
  const result: Result = {};
  for (const [name, value] of Object.entries(numbers)) {
    result[name] = Number.isNaN(value) ? null : doubleJson(value);
    if (print && !Number.isNaN(value)) result[`${name}_as_string`] = print(value);
  }
  return result;
}

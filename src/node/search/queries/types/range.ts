/** Finds the values between two bounds. */
import type { JsonObject } from "../../../../common/base/canonical-json.js";
import { dateFormatOf } from "../../../../common/dates/date-format.js";
import type { Scalar } from "../../fields/scalars.js";
import { preview } from "../../request-error.js";
import type { Comparison } from "../clause.js";
import { existsOn } from "../field-lists.js";
import { textOption } from "../options.js";
import { finished, queryOptionsOf, type QueryType } from "../query-type.js";
import { choiceOf, onlyMemberOf, scalarOf, syntaxError } from "../syntax.js";

const comparisons: Readonly<Record<string, Comparison>> = {
  gt: ">",
  gte: ">=",
  lt: "<",
  lte: "<=",
};

const olderRangeKeys = ["from", "to", "include_lower", "include_upper"];
const keys = [...Object.keys(comparisons), ...olderRangeKeys, "format", "time_zone", "relation"];

export const rangeQuery: QueryType = {
  name: "range",
  isInFormat1: true,
  parse(body, context) {
    const [name, given] = onlyMemberOf("range", body);
    const options = queryOptionsOf("range", given, keys);
    // It has an effect only on range types.
    choiceOf("relation", options["relation"] ?? undefined, ["intersects", "contains", "within"]);
    const { format } = options;
    if (
      format !== undefined &&
      !(typeof format === "string" && dateFormatOf(format) !== undefined)
    ) {
      throw syntaxError(`[range] does not support the date format [${preview(format)}]`);
    }
    const bounds = [...boundOf(">", options), ...boundOf("<", options)];
    if (bounds.length === 0) return finished(existsOn(context, name), options, context);
    const zone = textOption(options, "time_zone");
    return finished(context.leaves.range(name, bounds, { format, zone }), options, context);
  },
};

/** Of two options for the same side, the last one counts. */
function boundOf(side: ">" | "<", options: JsonObject): [Comparison, Scalar][] {
  const [valueKey, inclusionKey] =
    side === ">" ? ["from", "include_lower"] : ["to", "include_upper"];
  let comparison: Comparison = `${side}=`;
  let bound: unknown = null;
  for (const [key, value] of Object.entries(options)) {
    const named = comparisons[key];
    if (named?.startsWith(side) === true) [comparison, bound] = [named, value];
    if (key === valueKey) bound = value;
    if (key !== inclusionKey) continue;
    const isIncluded = choiceOf(key, preview(value), ["true", "false"]) === "true";
    comparison = isIncluded ? `${side}=` : side;
  }
  return bound === null ? [] : [[comparison, scalarOf("range", bound)]];
}

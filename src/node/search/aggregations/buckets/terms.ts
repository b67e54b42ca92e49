/** `terms`: a bucket for each of the most frequent values of a field. */
import { numberOfKey } from "../../fields/keys.js";
import type { Aggregation, Context, Result } from "../core/aggregation.js";
import { documentsByKey, forEachCount, groupsOf } from "../core/groups.js";
import type { Options } from "../core/options.js";
import { anyValues, hasNumbers, sourceKeys, sourceOf } from "../core/source.js";
import { mostFrequentOf } from "./frequent-keys.js";
import { termFilterOf } from "./term-filter.js";
import { topTerms, topTermsKeys } from "./top-terms.js";

export function terms(options: Options, context: Context): Aggregation {
  options.allow(...sourceKeys, ...topTermsKeys, "include", "exclude", "execution_hint");
  options.choice("execution_hint", ["map", "global_ordinals"]);
  const source = sourceOf(options, context.needs.sources, anyValues);
  const isFiltered = options.has("include") || options.has("exclude");
  const filterOf = termFilterOf(options);
  return {
    type: "terms",
    typeOf({ buckets }, scope) {
      const { type } = scope.formatOf(source);
      if (!hasNumbers(type)) return "sterms";
      // A field that was guessed as a long can have fractions.
      if (type.kind === "double" || (buckets as Result[]).some(hasFraction)) return "dterms";
      return type.kind === "unsigned" ? "ulterms" : "lterms";
    },
    ...topTerms(options, context, {
      termsOf(documents, uncounted, scope) {
        const field = scope.fieldOf(source);
        const isIncluded = filterOf(field.format);
        const groups = groupsOf(documents, field, scope);
        return {
          forEach(use) {
            const useIncluded: typeof use = (count, key) => {
              if (isIncluded(key)) use(count, key);
            };
            forEachCount(groups, useIncluded, groupsOf(uncounted, field, scope));
          },
          mostFrequent: (count) =>
            isFiltered || field.hasEqualKeys ? undefined : mostFrequentOf(groups, count),
          documentsOf: (keys) => documentsByKey(groups, keys),
        };
      },
      // Different segments usually have the same frequent terms.
      hasFewTerms: (countMax, fieldOf, parts) =>
        parts.every((part) => (fieldOf(source).valuesIn(part)?.keysCount ?? 0) <= countMax),
      describe(key, scope) {
        const format = scope.formatOf(source);
        const result: Result = { key: format.jsonOf(key) };
        if (format.print) result["key_as_string"] = format.print(numberOfKey(key));
        return result;
      },
    }),
  };
}

function hasFraction({ key }: Result): boolean {
  return typeof key === "number" && !Number.isInteger(key);
}

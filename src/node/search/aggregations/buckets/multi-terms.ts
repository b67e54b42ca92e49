/** `multi_terms`: a bucket for each of the most frequent combinations of values. */
import { type Key, numberOfKey } from "../../fields/keys.js";
import type { Aggregation, Context, Documents, Field, ShardScope } from "../core/aggregation.js";
import { documentsByKey, forEachCount, groupsOf, withValues } from "../core/groups.js";
import { doubleText } from "../core/number-format.js";
import type { Options } from "../core/options.js";
import { anyValues, sourceKeys, sourceOf } from "../core/source.js";
import type { ValueFormat } from "../core/value-format.js";
import { keyFieldsCountMax } from "../limits.js";
import { requireFewCombinations } from "./combinations.js";
import { termFilterOf } from "./term-filter.js";
import { topTerms, topTermsKeys } from "./top-terms.js";
import { appended, keysOfTuple } from "./tuples.js";

interface Level {
  readonly field: Field;
  readonly isIncluded: (key: Key) => boolean;
}

/** The documents whose tuples begin with `start`. */
interface Branch {
  readonly start: Key;
  readonly documents: Documents;
  readonly uncounted: Documents;
}

const batchKeysCount = 2 ** 13;

export function multiTerms(options: Options, context: Context): Aggregation {
  const given = options.allow("terms", ...topTermsKeys).list("terms");
  if (given.length < 2 || given.length > keyFieldsCountMax) {
    throw options.invalid(`[terms] must have from 2 to ${keyFieldsCountMax} fields`);
  }
  const parts = given.map((one) => {
    const inner = options.inner(one).allow(...sourceKeys, "time_zone", "include", "exclude");
    const source = sourceOf(inner, context.needs.sources, anyValues);
    return { source, filterOf: termFilterOf(inner) };
  });
  return {
    type: "multi_terms",
    ...topTerms(options, context, {
      termsOf(matches, others, scope) {
        const levels = parts.map(({ source, filterOf }) => ({
          field: scope.fieldOf(source),
          isIncluded: filterOf(scope.formatOf(source)),
        }));
        const fields = levels.map(({ field }) => field);
        const documents = withValues(matches, fields, scope);
        const uncounted = withValues(others, fields, scope);
        for (const piece of [...documents, ...uncounted]) {
          requireFewCombinations(piece, fields, options);
        }
        return {
          forEach(use) {
            forEachTuple(levels, { start: "", documents, uncounted }, scope, use);
          },
          documentsOf: (keys) => new Map(split(levels, documents, keys.map(keysOfTuple), scope)),
        };
      },
      describe(tuple, scope) {
        const keys = keysOfTuple(tuple);
        const shown = parts.map(({ source }, at) =>
          shownOf(keys[at] ?? "", scope.formatOf(source)),
        );
        return {
          key: shown.map(([value]) => value),
          key_as_string: shown.map(([, text]) => text).join("|"),
        };
      },
    }),
  };
}

function shownOf(key: Key, format: ValueFormat): readonly [value: unknown, text: string] {
  const { kind } = format.type;
  const value = format.print?.(numberOfKey(key)) ?? format.jsonOf(key);
  const text = kind === "double" && typeof value === "number" ? doubleText(value) : String(value);
  return [kind === "boolean" ? text === "true" : value, text];
}

function forEachTuple(
  [level, ...rest]: readonly Level[],
  branch: Branch,
  scope: ShardScope,
  use: (count: number, tuple: Key) => void,
): void {
  if (level === undefined) return;
  const groups = groupsOf(branch.documents, level.field, scope);
  const others = groupsOf(branch.uncounted, level.field, scope);
  const batch: Key[] = [];
  const descend = (): void => {
    const keys = batch.splice(0);
    const uncounted = documentsByKey(others, keys);
    for (const [key, documents] of documentsByKey(groups, keys)) {
      const start = appended(branch.start, key);
      scope.budget.releasing(() => {
        forEachTuple(rest, { start, documents, uncounted: uncounted.get(key) ?? [] }, scope, use);
      });
    }
  };
  const visit = (count: number, key: Key): void => {
    if (!level.isIncluded(key)) return;
    if (rest.length === 0) use(count, appended(branch.start, key));
    else if (batch.push(key) === batchKeysCount) scope.budget.releasing(descend);
  };
  forEachCount(groups, visit, others);
  if (batch.length > 0) descend();
}

/** Returns each of the tuples with its documents. */
function split(
  [level, ...rest]: readonly Level[],
  documents: Documents,
  tuples: readonly (readonly Key[])[],
  scope: ShardScope,
): (readonly [Key, Documents])[] {
  if (level === undefined) return tuples.map((keys) => [keys.reduce(appended, ""), documents]);
  const byKey = Map.groupBy(tuples, (keys) => keys.at(-1 - rest.length) ?? "");
  const found = documentsByKey(groupsOf(documents, level.field, scope), [...byKey.keys()]);
  return [...found].flatMap(([key, some]) => split(rest, some, byKey.get(key) ?? [], scope));
}

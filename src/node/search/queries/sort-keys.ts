/** Finds the columns of `sort`, and converts between their keys and OpenSearch's sort values. */
import { exactNumberOf, isJsonNumber } from "../../../common/base/exact-number.js";
import {
  addressOfKey,
  type Key,
  keyOfAddress,
  keyOfNumber,
  keyOfText,
  numberOfKey,
  textOfKey,
} from "../fields/keys.js";
import { fielddataOf, isDate, kindsOfTypes, type Rule, textOf } from "../fields/rule.js";
import { isScalar, type Scalar } from "../fields/scalars.js";
import { exactValueOf, integerRanges, keyOf } from "../fields/values.js";
import { invalidValue, preview } from "../request-error.js";
import type { ShardRequest, SortValue } from "./messages.js";
import { afterValuesOf, invalidAfterValue, shortFloatOf, unknownSortText } from "./sort-syntax.js";
import { type SortOptions, sortOptionsOf } from "./sort-syntax.js";
import { fieldError } from "./syntax.js";
import { isUnmapped } from "../fields/mapping.js";
import { type QueryContext, targetOf } from "./targets.js";

export interface SortKey extends SortOptions {
  /**
   * `_doc` is the sequence number, which is the same on all copies. With `constant` and `unknown`,
   * each document has the key `missing`.
   */
  readonly by: "_score" | "_id" | "_doc" | "column" | "constant" | "unknown";
  readonly rule: Rule;
  /** The key of a document without the field. Null comes before or after all keys. */
  readonly missing: Key | null;
}

const metadataTypes = { _score: "float", _id: "keyword", _doc: "long" } as const;

/** @throws RequestError */
export function sortKeysOf(
  {
    sort,
    indexName = "",
    areMissingPassed,
  }: Pick<ShardRequest, "sort" | "indexName" | "areMissingPassed">,
  context: QueryContext,
): SortKey[] {
  return sortOptionsOf(sort).map((options, at) => {
    const { name } = options;
    const typed = (type: string): Rule => ({
      ...context.mapping.guessedRule(name, { type }),
      isGuessed: false,
    });
    if (name === "_index") {
      return { ...options, by: "constant", rule: typed("keyword"), missing: keyOfText(indexName) };
    }
    if (name === "_score" || name === "_id" || name === "_doc") {
      return { ...options, by: name, rule: typed(metadataTypes[name]), missing: null };
    }
    const givenType = unmappedTypeOf(options);
    const rule = sortedRuleOf(name, context);
    if (rule?.type === "constant_keyword") {
      return {
        ...options,
        by: "constant",
        rule,
        missing: keyOfText(textOf(rule.json["value"]) ?? ""),
      };
    }
    if (rule !== undefined)
      return { ...options, by: "column", rule, missing: missingKeyOf(rule, options) };
    if (givenType === undefined && !isUnmapped(context.mapping.fieldAt(name))) {
      throw fieldError(unknownSortText(name));
    }
    const isMissingFirst =
      options.missingValue === undefined ? options.isMissingFirst : areMissingPassed?.[at] === true;
    const type = givenType ?? assumedTypeOf(options);
    return { ...options, isMissingFirst, by: "unknown", rule: typed(type), missing: null };
  });
}

/** For a field that the shard does not know. The type in another shard replaces it. */
function assumedTypeOf({ name, missingValue = 0 }: SortOptions): string {
  if (name.endsWith(".keyword") || !isJsonNumber(missingValue)) return "keyword";
  return /^-?\d{1,18}$/.test(String(missingValue)) ? "long" : "double";
}

function unmappedTypeOf({ unmappedType: given }: SortOptions): string | undefined {
  if (given === undefined) return undefined;
  const types = [...kindsOfTypes].flatMap(([type, kind]) =>
    kind === "text" || kind === "flat" ? [] : type,
  );
  const type = types.find((one) => one === given);
  if (type !== undefined) return type;
  throw fieldError(`[unmapped_type] must be one of [${types.join(", ")}]`);
}

function sortedRuleOf(name: string, context: QueryContext): Rule | undefined {
  const target = targetOf(name, context);
  if (target === undefined) return undefined;
  const rules = [target.rule, ...target.fallbacks];
  const { mapping } = context;
  // Format 1 preferred numbers to booleans, and gave each missing number the value for a long.
  const keepsOrder =
    mapping.isConverted &&
    target.rule.isGuessed &&
    ["number", "boolean"].includes(target.rule.kind);
  if (keepsOrder && rules.some(({ kind }) => kind === "number"))
    return mapping.guessedRule(target.rule.name, { type: "long" });
  const rule =
    rules.find(({ kind }) => kind !== "text" && kind !== "flat") ?? fielddataOf(target.rule);
  if (rule !== undefined) return rule;
  throw invalidValue(
    `cannot sort by the ${target.rule.type} field [${name}]; use a keyword field instead`,
  );
}

/** As in OpenSearch, a missing number is the highest or lowest one of its type. */
function missingKeyOf(rule: Rule, options: SortOptions): Key | null {
  const { kind, type, isGuessed } = rule;
  if (options.missingValue !== undefined) return givenKeyOf(rule, options.missingValue);
  if (kind === "keyword" || kind === "ip") return null;
  const isHighest = options.isDescending === options.isMissingFirst;
  if (kind === "number" && !integerRanges.has(type))
    return keyOfNumber(isHighest ? Infinity : -Infinity);
  if (type === "unsigned_long") return keyOfNumber(isHighest ? 2n ** 64n - 1n : 0);
  const isShort = kind === "boolean" || (kind === "number" && type !== "long" && !isGuessed);
  const bound = isShort ? 2n ** 31n : 2n ** 63n;
  return keyOfNumber(isHighest ? bound - 1n : -bound);
}

function givenKeyOf(rule: Rule, given: Scalar): Key {
  const key = afterKeyOf(rule, given);
  if (typeof key === "string") return key;
  throw invalidValue(
    `[missing] of the sort by [${rule.name}] is [${preview(given)}], which is no ${rule.type}`,
  );
}

export function sortValueOf(sortKey: SortKey, given: Key | null): SortValue {
  const { kind, type, isGuessed } = sortKey.rule;
  const key = given ?? missingKeyOf(sortKey.rule, sortKey);
  if (key === null) return null;
  if (kind === "keyword") return textOfKey(key);
  if (kind === "ip") return addressOfKey(key);
  const value = numberOfKey(key);
  const isRounded = kind === "number" && !isGuessed && !integerRanges.has(type);
  if (typeof value === "bigint" && !isRounded) return exactNumberOf(String(value));
  if (value === Infinity || value === -Infinity) return String(value);
  const isFloat = isRounded && (type === "float" || type === "half_float");
  return isFloat ? shortFloatOf(Number(value)) : Number(value);
}

/** The sort values of a missing field, in all types. */
const missingValues =
  /^(null|-?Infinity|2147483647|-2147483648|-?92233720368547\d{5}|184467440737095\d{5})$/;

/** A shard without the field assumes that this value of `search_after` stands for a missing one. */
export function seemsMissing(value: unknown): boolean {
  return missingValues.test(String(value));
}

/** @throws RequestError */
export function afterKeysOf(
  { searchAfter: given, areAfterMissing }: ShardRequest,
  keys: readonly SortKey[],
): (Key | null)[] {
  const values = afterValuesOf(given, keys.length);
  return keys.map(({ by, rule }, at) => {
    // The value can be from another index, which has the field in any type.
    if (by === "unknown") return (areAfterMissing?.[at] ?? seemsMissing(values[at])) ? null : "";
    const key = afterKeyOf(rule, values[at]);
    if (key !== undefined) return key;
    throw invalidAfterValue(values[at], isDate(rule));
  });
}

function afterKeyOf(rule: Rule, given: unknown): Key | null | undefined {
  const { kind, type } = rule;
  if (!isScalar(given))
    return given === null && ["keyword", "ip"].includes(kind) ? null : undefined;
  if (kind === "keyword") return keyOfText(String(given));
  if (kind === "ip") return keyOfAddress(String(given));
  if (given === "Infinity" || given === "-Infinity") return keyOfNumber(Number(given));
  const isExact = kind === "number" ? integerRanges.has(type) : typeof given !== "string";
  const value = isExact ? exactValueOf(given) : undefined;
  if (value !== undefined) return keyOfNumber(value);
  return keyOf({ ...rule, coerces: true }, given) ?? undefined;
}

/** Parses `sort` and `search_after`, and converts sort values to OpenSearch's format. */
import { exactNumberOf } from "../../../common/base/exact-number.js";
import { textOf } from "../../search/blocks/body.js";
import type { Mapping } from "./mapping.js";
import { integerBounds, kindOfType, numberOf, valueOf } from "./values.js";
import { isScalar } from "../../search/fields/scalars.js";
import type { FieldRule, FieldType, Value } from "./values.js";
import { invalidValue } from "../../search/request-error.js";
import type { IndexedField } from "./clause.js";
import { targetsOf } from "./field-clauses.js";
import { fieldError } from "../../search/queries/syntax.js";
import type { ShardRequest, SortValue } from "../../search/queries/messages.js";
import type { FieldNumberOf } from "./sql.js";
import type { SqlValue } from "../database/connection.js";
import {
  afterValuesOf,
  invalidAfterValue,
  shortFloatOf,
  sortOptionsOf,
  unknownSortText,
} from "../../search/queries/sort-syntax.js";

export interface SortKey {
  /** `_doc` is the sequence number, which is the same on all copies. */
  readonly by: "_score" | "_id" | "_doc" | IndexedField | { readonly constant: string };
  readonly rule: FieldRule;
  readonly isDescending: boolean;
  /** Selects one of several values of a document. */
  readonly mode: "min" | "max";
  readonly isMissingFirst: boolean;
}

const specialTypes = { _score: "double", _id: "keyword", _doc: "long" } as const;

/** @throws RequestError */
export function parseSort(
  { sort, indexName = "" }: Pick<ShardRequest, "sort" | "indexName">,
  mapping: Mapping,
  numberOf: FieldNumberOf,
): SortKey[] {
  return sortOptionsOf(sort).map(({ name, unmappedType: given, ...order }) => {
    if (order.missingValue !== undefined)
      throw invalidValue(
        "an index in disk format 1 supports only [_first] and [_last] in [missing]",
      );
    const unmappedType = unmappedTypeOf(given);
    const key =
      metadataKeyOf(name, indexName) ?? sortFieldOf(name, mapping, numberOf, unmappedType);
    return { ...key, ...order };
  });
}

function metadataKeyOf(name: string, indexName: string): Pick<SortKey, "by" | "rule"> | undefined {
  if (name === "_index") return { by: { constant: indexName }, rule: { type: "keyword" } };
  if (name !== "_score" && name !== "_id" && name !== "_doc") return undefined;
  return { by: name, rule: { type: specialTypes[name] } };
}

function unmappedTypeOf(given: unknown): FieldType | undefined {
  if (given === undefined) return undefined;
  const types = Object.keys(kindOfType).filter((type) => type !== "text" && type !== "number");
  if (types.some((type) => type === given)) return given as FieldType;
  throw fieldError(`[unmapped_type] must be one of [${types.join(", ")}]`);
}

function sortFieldOf(
  name: string,
  mapping: Mapping,
  numberOf: FieldNumberOf,
  unmappedType: FieldType | undefined,
): Pick<SortKey, "by" | "rule"> {
  const targets = targetsOf(name, mapping);
  if (targets.length === 0 && unmappedType === undefined) {
    throw fieldError(unknownSortText(name));
  }
  // An unmapped field sorts by the first of these kinds that the shard has.
  const target = ["keyword", "number", "date", "boolean", "text"]
    .flatMap((kind) => targets.filter(({ field }) => field.kind === kind))
    .find(({ field, isMapped }) => isMapped || numberOf(field) !== undefined);
  if (target === undefined) {
    const type = unmappedType ?? (name.endsWith(".keyword") ? "keyword" : "number");
    return { by: { name, kind: kindOfType[type] }, rule: { type } };
  }
  if (target.field.kind !== "text") return { by: target.field, rule: target.rule };
  throw invalidValue(`cannot sort by the text field [${name}]; use a keyword field instead`);
}

/** Returns the sort value of a document that lacks the field. */
export function missingValueOf({ rule, isDescending, isMissingFirst }: SortKey): Value | null {
  const isHighest = isDescending === isMissingFirst;
  if (rule.type === "keyword") return null;
  if (rule.type === "double" || rule.type === "float") return isHighest ? Infinity : -Infinity;
  const isLong = rule.type === "long" || rule.type === "date" || rule.type === "number";
  const bound = isLong ? 2n ** 63n : 2n ** 31n;
  return isHighest ? bound - 1n : -bound;
}

/** @throws RequestError */
export function parseSearchAfter(given: unknown, keys: readonly SortKey[]): (Value | null)[] {
  const values = afterValuesOf(given, keys.length);
  return keys.map(({ rule }, position) => {
    const value = afterValueOf(values[position], rule);
    if (value !== undefined) return value;
    throw invalidAfterValue(values[position], rule.type === "date");
  });
}

function afterValueOf(given: unknown, rule: FieldRule): Value | null | undefined {
  if (!isScalar(given)) return given === null && rule.type === "keyword" ? null : undefined;
  if (rule.type === "keyword") return String(given);
  if (given === "Infinity" || given === "-Infinity") return Number(given);
  if (rule.type in integerBounds) return numberOf(given);
  const isCoded = (rule.type === "date" || rule.type === "boolean") && typeof given !== "string";
  return (isCoded ? numberOf(given) : undefined) ?? valueOf(given, { ...rule, coerce: true });
}

export function sortValueOf(value: SqlValue, type: FieldType): SortValue {
  if (value === null || typeof value === "string") return value;
  if (typeof value === "bigint") return exactNumberOf(String(value));
  if (typeof value !== "number") return textOf(value);
  if (!Number.isFinite(value)) return String(value);
  return type === "float" ? shortFloatOf(value) : value;
}

/**
 * Finds the values to index in a source. A primary does this to validate a document, and each copy
 * does it to index one. The text values are part of the disk format, like the rules in words.ts.
 */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { fieldNameLengthMax, keywordBytesMax } from "../../search/limits.js";
import { invalidValue, mapperError, preview } from "../../search/request-error.js";
import { kindOfType, valueOf } from "./values.js";
import { isScalar } from "../../search/fields/scalars.js";
import type { FieldRule, Kind, Value } from "./values.js";
import type { Scalar } from "../../search/fields/scalars.js";

export interface FieldValue {
  readonly name: string;
  readonly kind: Kind;
  readonly value: Value;
}

/** A `stored` field is not indexed. */
export type Treatment = FieldRule | "stored";

/** Returns undefined for an object or an unmapped field. `value` is never an array. */
export type TreatmentOf = (name: string, value: unknown) => Treatment | undefined;

const unmappedString: FieldRule = {
  type: "text",
  fields: { keyword: { type: "keyword", ignore_above: 256 } },
};
const unmappedNumber: FieldRule = { type: "number" };
const unmappedBoolean: FieldRule = { type: "boolean" };

export type OnValue = (value: FieldValue) => void;

/**
 * Keeps no list of the values, because a document can have millions.
 *
 * @throws RequestError for an invalid name or value
 */
export function visitValues(source: JsonObject, treatmentOf: TreatmentOf, onValue: OnValue): void {
  const visit = (name: string, value: unknown): void => {
    if (Array.isArray(value)) {
      for (const element of value) visit(name, element);
      return;
    }
    const treatment = treatmentOf(name, value);
    if (treatment === "stored") return;
    if (treatment !== undefined) addValue(onValue, name, value, treatment);
    else if (isJsonObject(value)) visitMembers(`${name}.`, value);
    else if (isScalar(value)) addValue(onValue, name, value, unmappedRuleOf(value));
  };
  const visitMembers = (prefix: string, object: JsonObject): void => {
    for (const key of Object.keys(object)) visit(checkedName(prefix, key), object[key]);
  };
  visitMembers("", source);
}

function unmappedRuleOf(value: Scalar): FieldRule {
  if (typeof value === "string") return unmappedString;
  return typeof value === "boolean" ? unmappedBoolean : unmappedNumber;
}

function checkedName(prefix: string, key: string): string {
  const name = prefix + key;
  if (name.length > fieldNameLengthMax) {
    const reason = `field name [${preview(name)}] is longer than ${fieldNameLengthMax} characters`;
    throw mapperError(reason);
  }
  if (/(^|\.)\s*(\.|$)/.test(key)) {
    throw mapperError(`field name [${name}] has an empty part`);
  }
  return name;
}

function addValue(onValue: OnValue, name: string, given: unknown, rule: FieldRule): void {
  const value = indexedValueOf(name, given, rule);
  if (value !== undefined) onValue({ name, kind: kindOfType[rule.type], value });
  if (rule.fields === undefined) return;
  for (const [key, field] of Object.entries(rule.fields)) {
    addValue(onValue, `${name}.${key}`, given, field);
  }
}

function indexedValueOf(name: string, given: unknown, rule: FieldRule): Value | undefined {
  const isEmptyNumber = given === "" && kindOfType[rule.type] === "number" && rule.coerce !== false;
  const present = given === null || isEmptyNumber ? rule.null_value : given;
  if (present === undefined) return undefined;
  const value = isScalar(present) ? valueOf(present, rule) : undefined;
  if (typeof value === "string" && rule.type === "keyword") return keywordOf(name, value, rule);
  if (value !== undefined || (rule.ignore_malformed === true && isScalar(present))) return value;
  throw mapperError(
    `failed to parse field [${name}] of type [${rule.type}]: invalid value [${preview(present)}]`,
  );
}

function keywordOf(name: string, value: string, rule: FieldRule): string | undefined {
  if (value.length > (rule.ignore_above ?? Infinity)) return undefined;
  if (Buffer.byteLength(value) <= keywordBytesMax) return value;
  throw invalidValue(
    `keyword field [${name}] has a value of more than ${keywordBytesMax} bytes; set [ignore_above]`,
  );
}

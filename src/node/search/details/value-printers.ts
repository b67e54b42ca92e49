/** Converts the values of fields to the JSON of a response. Each function throws a RequestError. */
import { exactNumberOf } from "../../../common/base/exact-number.js";
import { decimalPrinterOf } from "../aggregations/core/number-format.js";
import { addressOfKey, type Key, numberOfKey, textOfKey } from "../fields/keys.js";
import { isDate, type Rule } from "../fields/rule.js";
import { integerRanges } from "../fields/values.js";
import { shortFloatOf } from "../queries/sort-syntax.js";
import { datePrinterOf } from "./date-texts.js";
import type { FieldValue } from "./source-values.js";

type Printer = (value: FieldValue) => unknown;

/** For `fields` and `stored_fields`, which do not show the rounding of a float. */
export function sourcePrinterOf(rule: Rule, format: string | undefined): Printer {
  if (rule.kind === "text") return ({ key }) => key;
  if (rule.kind === "flat" || rule.kind === "other") return ({ given }) => given ?? rule.nullValue;
  const isFloat = !rule.isGuessed && (rule.type === "float" || rule.type === "half_float");
  if (!isFloat) return columnPrinterOf(rule, format);
  return ({ given }) => {
    const value = given === null || given === "" ? rule.nullValue : given;
    return shortFloatOf(Math.fround(Number(value)));
  };
}

/** For `docvalue_fields`, which shows the values that searches compare. */
export function columnPrinterOf(rule: Rule, format: string | undefined): Printer {
  const print = keyPrinterOf(rule, format);
  return ({ key }) => print(key);
}

function keyPrinterOf(rule: Rule, format: string | undefined): (key: Key) => unknown {
  if (rule.kind === "keyword") return textOfKey;
  if (rule.kind === "ip") return addressOfKey;
  if (rule.kind === "boolean") return (key) => numberOfKey(key) === 1;
  const isExact = rule.isGuessed || integerRanges.has(rule.type);
  const plain = (value: number | bigint): unknown =>
    isExact ? exactNumberOf(String(value)) : Number(value);
  const ofNumber = format === undefined || isDate(rule) ? plain : decimalPrinterOf(format);
  const print = isDate(rule) ? datePrinterOf(rule, format) : ofNumber;
  return (key) => print(numberOfKey(key));
}

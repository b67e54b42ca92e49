/** Converts between the keys of a field and the values in requests and responses. */
import { exactNumberOf } from "../../../../common/base/exact-number.js";
import { dateFormatOf, defaultDateFormat } from "../../../../common/dates/date-format.js";
import { resolveDate } from "../../../../common/dates/date-math.js";
import { datePrinterOf } from "../../../../common/dates/date-printer.js";
import { addressOfKey, type Key, keyOfAddress, keyOfNumber } from "../../fields/keys.js";
import { keyOfText, numberOfKey, textOfKey } from "../../fields/keys.js";
import type { Scalar } from "../../fields/scalars.js";
import { exactValueOf } from "../../fields/values.js";
import { preview } from "../../request-error.js";
import { decimalPrinterOf, doubleJson } from "./number-format.js";
import { type FieldType, hasNumbers, type Source } from "./source.js";

export type Printer = (value: number | bigint) => string;

export interface ValueFormat {
  readonly type: FieldType;
  /** Undefined if a response has no text beside the value. */
  readonly print: Printer | undefined;
  /** A time is in milliseconds. @throws RequestError or DateError */
  keyOf(given: Scalar): Key;
  numberOf(given: Scalar): number;
  /** Times and booleans are numbers. */
  jsonOf(key: Key): unknown;
}

/** @throws RequestError or DateError for an invalid format */
export function valueFormatOf(source: Source, type: FieldType, nowMs: number): ValueFormat {
  const parse = parserOf(source, type, nowMs);
  const keyOf = (given: Scalar): Key => {
    const key = parse(String(given));
    if (key !== undefined) return key;
    throw source.options.invalid(
      `[${preview(given)}] is not valid for the field [${source.name}] of type [${type.kind}]`,
    );
  };
  return {
    type,
    print: printerOf(source, type),
    keyOf,
    numberOf: (given) => Number(numberOfKey(keyOf(given))),
    jsonOf(key) {
      if (type.kind === "keyword") return textOfKey(key);
      if (type.kind === "ip") return addressOfKey(key);
      const value = numberOfKey(key);
      // A double field can share its buckets with a long field, whose digits must stay.
      const isDouble = type.kind === "double" && keyOfNumber(Number(value)) === key;
      if (typeof value === "number" || isDouble) return doubleJson(Number(value));
      return exactNumberOf(String(value));
    },
  };
}

function parserOf(
  source: Source,
  type: FieldType,
  nowMs: number,
): (text: string) => Key | undefined {
  if (type.kind === "keyword") return keyOfText;
  if (type.kind === "ip") return keyOfAddress;
  if (type.kind === "date") {
    const name = source.format ?? type.format ?? defaultDateFormat;
    const format = dateFormatOf(name);
    if (format === undefined) throw source.options.invalid(`[${name}] is not a valid date format`);
    // A number of seconds or milliseconds means the same time in each zone.
    const zone = /^epoch_\w+$/.test(name) ? undefined : source.zone;
    return (text) => keyOfNumber(resolveDate(text, { format, rounding: "down", zone, nowMs }).ms);
  }
  return (text) => {
    const isBoolean = type.kind === "boolean" && (text === "true" || text === "false");
    const value = isBoolean ? Number(text === "true") : exactValueOf(text);
    return value === undefined ? undefined : keyOfNumber(value);
  };
}

function printerOf({ format, zone, options, name }: Source, type: FieldType): Printer | undefined {
  if (type.kind === "date") {
    const print = datePrinterOf(format ?? type.format ?? defaultDateFormat, zone);
    return (value) => print(Math.trunc(Number(value)));
  }
  if (format !== undefined && type.isMapped) {
    if (hasNumbers(type) && type.kind !== "boolean") return decimalPrinterOf(format);
    throw options.invalid(`the field [${name}] of type [${type.kind}] does not support [format]`);
  }
  return type.kind === "boolean" ? (value) => String(value !== 0) : undefined;
}

/** Avoids parsing the same options again for each parent bucket. */
export function perFormat<Value>(
  compute: (format: ValueFormat) => Value,
): (format: ValueFormat) => Value {
  let last: { readonly format: ValueFormat; readonly value: Value } | undefined;
  return (format) => {
    if (last?.format !== format) last = { format, value: compute(format) };
    return last.value;
  };
}

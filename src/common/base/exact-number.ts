/**
 * JSON numbers without loss. A JavaScript number has 53 bits and no trailing zeros, so it would
 * turn 1524753829371840599 into 1524753829371840500, 1.0 into 1, and 1e400 into null.
 */
import { findJsonFault } from "./json-fault.js";
import { jsonValueSteps } from "./json-values.js";
import { smallJsonLength } from "./large-json.js";
import { runToEnd, type Steps } from "./steps.js";

/**
 * A JSON number that a JavaScript number cannot represent digit by digit. All other JSON numbers
 * stay plain numbers. `JSON.stringify` and `String` return the original text.
 */
export class ExactNumber {
  /** The number as it was written, in a public field so that deep comparisons include it. */
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): string {
    return this.text;
  }

  toJSON(): unknown {
    return sourceJson.rawJSON(this.text);
  }
}

export function isJsonNumber(value: unknown): value is number | ExactNumber {
  return typeof value === "number" || value instanceof ExactNumber;
}

/** Converts a number such as 1.0 to 1, as OpenSearch does where it expects an integer. */
export function asInteger(value: unknown): unknown {
  if (!(value instanceof ExactNumber)) return value;
  const [, digits] = /^(-?\d+)\.0+$/.exec(value.text) ?? [];
  return digits === undefined ? value : parseJson(digits);
}

/** A function of the global `JSON` that TypeScript does not declare yet. */
interface SourceJson {
  rawJSON(text: string): unknown;
}
const sourceJson = JSON as unknown as SourceJson;

/**
 * Matches every JSON text that contains an {@link ExactNumber}, and few other texts. Such a number
 * begins with `-0` or `0.000000`, ends with a zero after the point, or has an exponent or at least
 * 16 characters. The check of its end excludes most times, such as `10:00:00.000Z`.
 */
const mayNeedExactNumbers =
  /(?:^|[[,:])\s*-?(?:(?<=-)0|0\.0{6}|\d[\d.]{15}|\d+\.\d*0(?!\d)|[\d.]+[eE])(?=[-+.\deE]*\s*(?:[,}\]]|$))/;

/** For an object with such a key, `JSON.parse` can need almost twice as much memory. */
const smallNumericKey = /"\d\d"\s*:/;

/** Like `JSON.parse`, but keeps every digit. @throws SyntaxError */
export function parseJson(text: string): unknown {
  const isCostly = text.length > smallJsonLength && smallNumericKey.test(text);
  if (isCostly && findJsonFault(text, Infinity) === undefined)
    return runToEnd(parseJsonSteps(text));
  const value = JSON.parse(text) as unknown;
  return mayNeedExactNumbers.test(text) ? runToEnd(jsonValueSteps(text, exactNumberOf)) : value;
}

/** Like {@link parseJson}, for a text that is known to be valid. */
export function* parseJsonSteps(text: string): Steps<unknown> {
  if (text.length > smallJsonLength) return yield* jsonValueSteps(text, exactNumberOf);
  yield;
  return parseJson(text);
}

/** Converts the text of a JSON number to a value that `JSON.stringify` writes as the same text. */
export function exactNumberOf(text: string): number | ExactNumber {
  const plain = Number(text);
  return String(plain) === text ? plain : new ExactNumber(text);
}

/**
 * Like {@link exactNumberOf}, but returns a plain number if only the spelling changes, as from 1.0
 * to 1. Older releases store numbers in this form.
 */
export function plainNumberOf(text: string): number | ExactNumber {
  const plain = Number(text);
  const isSame = String(plain) === text || decimalOf(text) === decimalOf(String(plain));
  return isSame ? plain : new ExactNumber(text);
}

/** The first {@link ExactNumber} in a text; undefined if there is none, or the text is not JSON. */
export function exactNumberIn(text: string): ExactNumber | undefined {
  if (!mayNeedExactNumbers.test(text)) return undefined;
  try {
    return firstExactNumber(parseJson(text));
  } catch {
    return undefined;
  }
}

function firstExactNumber(value: unknown): ExactNumber | undefined {
  if (value instanceof ExactNumber) return value;
  if (typeof value !== "object" || value === null) return undefined;
  for (const member of Object.values(value)) {
    const found = firstExactNumber(member);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Normalizes the text of a number, so that equal values have equal texts: `1.50` gives `15e-1`. */
function decimalOf(text: string): string {
  const parts = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([-+]?\d+))?$/.exec(text) ?? [];
  const [, sign = "", whole = "", fraction = "", exponent = "0"] = parts;
  const digits = `${whole}${fraction}`.replace(/^0+/, "");
  const significant = digits.replace(/(?<!0)0+$/, "");
  if (significant === "") return "0";
  const zerosCount = digits.length - significant.length;
  return `${sign}${significant}e${String(Number(exponent) - fraction.length + zerosCount)}`;
}

/** Converts between the text of a JSON number and the kinds of numbers in CBOR and Smile. */
import { plainNumberOf } from "../../../../common/base/exact-number.js";

/** The number `digits * 10 ** exponent`. */
export interface Decimal {
  readonly digits: bigint;
  readonly exponent: bigint;
}

/**
 * Returns undefined if a 64-bit floating-point number keeps the value, or if the exponent exceeds
 * the 32 bits that clients can read.
 */
export function decimalOf(text: string): Decimal | undefined {
  if (typeof plainNumberOf(text) === "number") return undefined;
  const [mantissa = "", power = "0"] = text.split(/e/i);
  const [whole = "", fraction = ""] = mantissa.split(".");
  const exponent = Number(power) - fraction.length;
  if (Math.abs(exponent) >= 2 ** 31) return undefined;
  return { digits: BigInt(whole + fraction), exponent: BigInt(exponent) };
}

/** Writes the number as OpenSearch does: `273.15`, `0.03`, `3E-10` or `3E+2`. */
export function decimalText({ digits, exponent }: Decimal): string {
  if (exponent === 0n) return String(digits);
  const sign = digits < 0n ? "-" : "";
  const text = String(digits).slice(sign.length);
  const magnitude = exponent + BigInt(text.length - 1);
  if (exponent < 0n && magnitude >= -6n) {
    const point = Number(exponent);
    const padded = text.padStart(1 - point, "0");
    return `${sign}${padded.slice(0, point)}.${padded.slice(point)}`;
  }
  const mantissa = text.length === 1 ? text : `${text.charAt(0)}.${text.slice(1)}`;
  return `${sign}${mantissa}E${magnitude < 0n ? "" : "+"}${String(magnitude)}`;
}

/** Returns the shortest text that identifies a finite number among those of the same width. */
export function floatText(value: number, bitsCount: 32 | 64): string {
  if (Object.is(value, -0)) return "-0.0";
  const text = String(bitsCount === 64 ? value : shortestFloat(value));
  return /^-?\d+$/.test(text) ? `${text}.0` : text;
}

function shortestFloat(value: number): number {
  for (let digitsCount = 1; ; digitsCount += 1) {
    const rounded = Number(value.toPrecision(digitsCount));
    if (Math.fround(rounded) === value) return rounded;
  }
}

/** Returns the big-endian bytes of an integer that is not negative. */
export function magnitudeBytes(value: bigint): Buffer {
  const digits = value.toString(16);
  return Buffer.from(digits.padStart(digits.length + (digits.length % 2), "0"), "hex");
}

/** Reads the options that several queries have. Each function throws a RequestError. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { exactValueOf } from "../fields/values.js";
import { invalidValue, preview } from "../request-error.js";
import type { Fuzziness } from "./clause.js";
import { flagsLengthMax, wordExpansionsMax } from "./limits.js";
import { choiceOf, scalarOf } from "./syntax.js";

export function textOption(options: JsonObject, key: string): string | undefined {
  return options[key] === undefined ? undefined : String(scalarOf(key, options[key]));
}

export function flagOption(options: JsonObject, key: string): boolean | undefined {
  const text = textOption(options, key);
  return text === undefined ? undefined : choiceOf(key, text, ["true", "false"]) === "true";
}

export function integerOption(
  options: JsonObject,
  key: string,
  min = 0,
  max: number = 2 ** 31 - 1,
): number | undefined {
  const text = textOption(options, key);
  if (text === undefined) return undefined;
  const value = Number(exactValueOf(text));
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw invalidValue(`[${key}] must be an integer from ${min} to ${max}`);
}

export function tieBreakerOf(options: JsonObject): number | undefined {
  const text = textOption(options, "tie_breaker");
  if (text === undefined) return undefined;
  const value = Number(exactValueOf(text));
  if (value >= 0 && value <= 1) return value;
  throw invalidValue("[tie_breaker] must be a number from 0 to 1");
}

export function modeOf(options: JsonObject, key: string): "any" | "all" {
  return choiceOf(key, options[key], ["or", "and"]) === "or" ? "any" : "all";
}

export function expansionsMaxOf(options: JsonObject, key = "max_expansions"): number {
  return integerOption(options, key, 1, wordExpansionsMax) ?? 50;
}

/** @param keyStart Query strings have `fuzzy_` before the names of these options. */
export function fuzzinessOf(options: JsonObject, keyStart = ""): Fuzziness {
  const swapsKey = "transpositions" in options ? "transpositions" : "fuzzy_transpositions";
  return {
    editLengths: editLengthsOf(textOption(options, "fuzziness") ?? "AUTO"),
    prefixLength: integerOption(options, `${keyStart}prefix_length`) ?? 0,
    expansionsMax: expansionsMaxOf(options, `${keyStart}max_expansions`),
    allowsSwaps: flagOption(options, swapsKey) ?? true,
  };
}

/** A number above 2 counts as 2. */
export function editLengthsOf(fuzziness: string): Fuzziness["editLengths"] {
  const [isAuto, low = 3, high = 6] = /^auto(?::(\d{1,9}),(\d{1,9}))?$/i.exec(fuzziness) ?? [];
  if (isAuto !== undefined && Number(low) <= Number(high)) return [Number(low), Number(high)];
  const count = Number(exactValueOf(fuzziness));
  if (count >= 0) return [0, 0].slice(0, count);
  throw invalidValue(
    `[fuzziness] must be 0, 1, 2, AUTO or AUTO:LOW,HIGH, but is [${preview(fuzziness)}]`,
  );
}

/** Returns the names in a text such as `OR|AND`, which can also be `ALL` or `NONE`. */
export function flagsOf(options: JsonObject, bits: Readonly<Record<string, number>>): Set<string> {
  const text = textOption(options, "flags_value") ?? textOption(options, "flags") ?? "";
  const all: Record<string, number> = { ...bits, all: -1, none: 0 };
  const names = Object.keys(bits);
  const bitsOf = (part: string): number => {
    // The Java clients send the sum of the bits.
    if (/^-?\d{0,10}$/.test(part)) return Number(part);
    return all[choiceOf("flags", part, ["all", "none", ...names])] ?? 0;
  };
  if (text.length > flagsLengthMax)
    throw invalidValue(`[flags] has more than ${flagsLengthMax} characters`);
  const sum = text === "" ? -1 : text.split("|").reduce((some, part) => some | bitsOf(part), 0);
  return new Set(names.filter((name) => (sum & (bits[name] ?? 0)) !== 0));
}

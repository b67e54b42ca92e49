/** Reads the parts of `sort` and `search_after` that do not depend on an index. */
import { isJsonObject } from "../../../common/base/canonical-json.js";
import type { Scalar } from "../fields/scalars.js";
import { sortKeysMax } from "../limits.js";
import { invalidValue, preview, RequestError } from "../request-error.js";
import { asContent, choiceOf, listOf, optionsOf, scalarOf, syntaxError } from "./syntax.js";

export interface SortOptions {
  readonly name: string;
  readonly isDescending: boolean;
  /** Selects one of several values of a document. */
  readonly mode: "min" | "max";
  readonly isMissingFirst: boolean;
  /** Replaces the value of a document without the field. */
  readonly missingValue?: Scalar;
  readonly unmappedType: unknown;
}

/** @throws RequestError */
export function sortOptionsOf(sort: unknown): SortOptions[] {
  // One object can have several keys.
  const list = listOf(sort).flatMap((element): [string, unknown][] => {
    if (typeof element === "string") return [[element, {}]];
    if (isJsonObject(element)) return Object.entries(element);
    throw invalidValue("[sort] must have names and objects");
  });
  if (list.length > sortKeysMax) throw syntaxError(`[sort] has more than ${sortKeysMax} keys`);
  return list.map(([name, given]) =>
    isJsonObject(given) ? asContent(() => orderOf(name, given)) : orderOf(name, { order: given }),
  );
}

function orderOf(name: string, given: unknown): SortOptions {
  const options = optionsOf("sort", given, ["order", "mode", "missing", "unmapped_type"]);
  const order = options["order"] ?? (name === "_score" ? "desc" : "asc");
  const isDescending = choiceOf("order", order, ["asc", "desc"]) === "desc";
  const missing = scalarOf("missing", options["missing"] ?? "_last");
  const place = /^_(first|last)$/i.test(String(missing))
    ? String(missing).toLowerCase()
    : undefined;
  return {
    name,
    isDescending,
    mode: choiceOf("mode", options["mode"], isDescending ? ["max", "min"] : ["min", "max"]),
    isMissingFirst: place === "_first",
    ...(place === undefined && { missingValue: missing }),
    unmappedType: options["unmapped_type"],
  };
}

/** @throws RequestError */
export function afterValuesOf(given: unknown, keysCount: number): readonly unknown[] {
  if (Array.isArray(given) && given.length === keysCount && keysCount > 0) return given;
  throw invalidValue("[search_after] must be an array with one value for each key of [sort]");
}

export function invalidAfterValue(given: unknown, isDate: boolean): RequestError {
  const reason = `[search_after] has the invalid value [${preview(given)}]`;
  return isDate ? new RequestError("parse_exception", reason) : invalidValue(reason);
}

export function unknownSortText(name: string): string {
  return `No mapping found for [${preview(name)}] in order to sort on`;
}

/** Returns the shortest number that identifies a float: 0.1 instead of 0.10000000149011612. */
export function shortFloatOf(value: number): number {
  for (let digitsCount = Math.abs(value) < 1e-37 ? 1 : 6; ; digitsCount++) {
    const short = Number(value.toPrecision(digitsCount));
    if (Math.fround(short) === value || short === value) return short;
  }
}

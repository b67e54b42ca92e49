/** Checks the shapes of the parts of a search request. Each function throws a RequestError. */
import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import { isScalar, type Scalar } from "../documents/values.js";
import { preview, RequestError } from "../request-error.js";

export function syntaxError(reason: string): RequestError {
  return new RequestError("parsing_exception", reason);
}

/** Returns an object that has no other keys than the allowed ones. */
export function optionsOf(owner: string, value: unknown, allowed: readonly string[]): JsonObject {
  if (!isJsonObject(value)) throw syntaxError(`[${owner}] must be an object`);
  const unknown = Object.keys(value).find((key) => !allowed.includes(key));
  if (unknown === undefined) return value;
  throw new RequestError(
    owner === "bool" ? "x_content_parse_exception" : "parsing_exception",
    `[${owner}] does not support [${preview(unknown)}]; it supports [${allowed.join(", ")}]`,
  );
}

export function onlyMemberOf(owner: string, value: unknown): [string, unknown] {
  const [member, ...others] = isJsonObject(value) ? Object.entries(value) : [];
  if (member !== undefined && others.length === 0) return member;
  const isEmpty = isJsonObject(value) && member === undefined;
  throw new RequestError(
    isEmpty ? "illegal_argument_exception" : "parsing_exception",
    `[${owner}] must be an object with exactly one key`,
  );
}

export function scalarOf(owner: string, value: unknown): Scalar {
  if (isScalar(value)) return value;
  throw syntaxError(`[${owner}] must be a string, a number or a boolean`);
}

/** A single value counts as a list of one. */
export function listOf(value: unknown): readonly unknown[] {
  if (value === undefined) return [];
  return Array.isArray(value) ? value : [value];
}

/** The first choice is the default. */
export function choiceOf<T extends string>(owner: string, value: unknown, choices: [T, ...T[]]): T {
  if (value === undefined) return choices[0];
  const choice = choices.find((one) => typeof value === "string" && one === value.toLowerCase());
  if (choice !== undefined) return choice;
  throw syntaxError(
    `[${owner}] does not support [${preview(value)}]; it supports [${choices.join(", ")}]`,
  );
}

/** Evaluates `minimum_should_match`, which is a number or a percentage, and can be negative. */
export function shouldCountOf(value: unknown, clausesCount: number): number {
  const parts = /^(-?)(\d{1,9})(%?)$/.exec(String(scalarOf("minimum_should_match", value)));
  if (parts === null) {
    throw syntaxError("[minimum_should_match] supports only an integer or a percentage");
  }
  const [, sign, digits, percent] = parts;
  const count = percent === "" ? Number(digits) : Math.trunc((clausesCount * Number(digits)) / 100);
  return sign === "" ? count : Math.max(0, clausesCount - count);
}

/**
 * Parses objects in request bodies by the rules of OpenSearch, with its error types. If a nested
 * object is invalid, the error has one cause for each level.
 */
import { isJsonObject, type JsonObject } from "../../../../common/base/canonical-json.js";
import { errorTable, MasterError } from "../../../../common/base/errors.js";
import { isJsonNumber, parseJson } from "../../../../common/base/exact-number.js";
import { keysOf } from "../../../../common/base/large-json.js";
import { ownValue } from "../../../../common/base/own-value.js";
import { shown } from "../../rest/body.js";
import { illegalArgument, RestError, type ErrorCause } from "../../../../common/rest/errors.js";

type Kind = "text" | "number" | "flag" | "object" | "list" | "null";

export interface Field {
  readonly kinds: readonly Kind[];
  /** @throws RestError or MasterError */
  readonly parse: (value: unknown) => unknown;
}

export type Fields = Readonly<Record<string, Field>>;

/** `name` is OpenSearch's name of the object. @throws RestError */
export function parseObject(name: string, given: unknown, fields: Fields): JsonObject {
  if (!isJsonObject(given)) throw parseFailure(`[${name}] must be an object, not ${shown(given)}`);
  const entries = keysOf(given).map((key) => {
    const value = given[key];
    const field = ownValue(fields, key);
    if (field === undefined) {
      const known = Object.keys(fields).join(", ");
      throw parseFailure(`[${name}] unknown field [${key}]; use [${known}]`);
    }
    const { kinds, parse } = field;
    if (!kinds.includes(kindOf(value))) {
      const allowed = kinds.join(" or ");
      throw parseFailure(`[${name}] [${key}] must be of type ${allowed}, not ${shown(value)}`);
    }
    try {
      return [key, parse(value)] as const;
    } catch (thrown) {
      throw parseFailure(`[${name}] failed to parse field [${key}]`, thrown);
    }
  });
  return Object.fromEntries(entries);
}

/** Returns a parse error whose reason is `what`, followed by the reason of the root cause. */
export function parseFailure(what: string, thrown?: unknown): RestError {
  return failureBecauseOf("x_content_parse_exception", what, thrown);
}

export function failureBecauseOf(type: string, what: string, thrown: unknown): RestError {
  if (thrown === undefined) return new RestError(400, type, what);
  const cause = causeOf(thrown);
  return new RestError(400, type, `${what}: ${rootReason(cause)}`, { caused_by: cause });
}

function causeOf(thrown: unknown): ErrorCause {
  if (thrown instanceof RestError) {
    return { type: thrown.type, reason: thrown.message, ...thrown.details };
  }
  if (thrown instanceof MasterError && errorTable[thrown.code].http < 500) {
    return { type: errorTable[thrown.code].type, reason: thrown.message };
  }
  throw thrown;
}

/** Rethrows errors that the client did not cause. */
export function rootReasonOf(thrown: unknown): string {
  return rootReason(causeOf(thrown));
}

function rootReason({ reason, caused_by: cause }: ErrorCause): string {
  return cause === undefined ? reason : rootReason(cause);
}

function kindOf(value: unknown): Kind {
  if (value === null) return "null";
  if (typeof value === "string") return "text";
  if (typeof value === "boolean") return "flag";
  if (isJsonNumber(value)) return "number";
  return Array.isArray(value) ? "list" : "object";
}

export const anyObject: Field = { kinds: ["object"], parse: (given) => given };

export const textOrNumberField: Field = { kinds: ["text", "number"], parse: String };

/** A list of strings, where a single string counts as a list of one. */
export const textsField: Field = {
  kinds: ["list", "text"],
  parse: (given) => {
    const items: readonly unknown[] = Array.isArray(given) ? given : [given];
    const wrong = items.find((item) => isJsonObject(item) || Array.isArray(item) || item === null);
    if (wrong === undefined) return items.map(String);
    throw illegalArgument(`a list of strings cannot contain ${shown(wrong)}`);
  },
};

export const flagField: Field = {
  kinds: ["flag", "text"],
  parse: (given) => {
    if (given === true || given === "true") return true;
    if (given === false || given === "false") return false;
    const text = `Failed to parse value ${shown(given)} as only [true] or [false] are allowed.`;
    throw illegalArgument(text);
  },
};

/** Accepts a JSON number or a string, and drops digits after the point, as OpenSearch does. */
export const integerField: Field = {
  kinds: ["number", "text"],
  parse: (given) => {
    const [, digits] = /^(-?\d{1,19})(?:\.\d*)?$/.exec(String(given)) ?? [];
    if (digits !== undefined) return parseJson(String(BigInt(digits)));
    throw illegalArgument(`${shown(given)} is not an integer`);
  },
};

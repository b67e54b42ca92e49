/**
 * Checks the types of single fields, for `/_cluster/reroute` and `/_cluster/allocation/explain`.
 * The errors are those of OpenSearch's parser, because clients read the type of the cause.
 */
import { isJsonObject, type JsonObject } from "../../../../common/base/canonical-json.js";
import { isJsonNumber } from "../../../../common/base/exact-number.js";
import { keysOf } from "../../../../common/base/large-json.js";
import { shown } from "../../rest/body.js";
import { RestError, type ErrorCause } from "../../../../common/rest/errors.js";

const parserError = "x_content_parse_exception";

/**
 * OpenSearch reports a cause with one of these types as `root_cause`, and others only in
 * `caused_by`.
 */
const rootTypes: readonly string[] = [
  parserError,
  "parse_exception",
  "named_object_not_found_exception",
];

export function contentError(reason: string, cause?: ErrorCause): RestError {
  if (cause === undefined) return new RestError(400, parserError, reason);
  const root = { type: cause.type, reason: cause.reason };
  return new RestError(400, parserError, reason, {
    caused_by: cause,
    ...(rootTypes.includes(cause.type) && { root_cause: [root] }),
  });
}

/** @throws RestError unless the body is an object that has only known fields */
export function bodyFields(body: unknown, known: readonly string[]): JsonObject {
  if (!isJsonObject(body)) throw contentError(`the body must be an object, not ${shown(body)}`);
  const unknown = keysOf(body).find((name) => !known.includes(name));
  if (unknown === undefined) return body;
  throw contentError(`unknown field [${unknown}] in the request body; use [${known.join(", ")}]`);
}

/** @throws RestError unless the value is a string or absent */
export function textField(value: unknown, path: string): string | undefined {
  if (value === undefined || typeof value === "string") return value;
  throw contentError(`[${path}] must be a string, not ${shown(value)}`);
}

/**
 * Fractions are cut off, as in OpenSearch. @throws RestError unless the value is a number, an
 * integer in a string, or absent
 */
export function integerField(value: unknown, path: string): number | undefined {
  if (value === undefined) return undefined;
  const reason = `[${path}] must be a number, not ${shown(value)}`;
  const isText = typeof value === "string";
  if (!isText && !isJsonNumber(value)) throw contentError(reason);
  const number = isText && !/^[-+]?\d{1,9}$/.test(value) ? NaN : Math.trunc(Number(String(value)));
  if (Number.isSafeInteger(number)) return number;
  throw contentError(reason, { type: "number_format_exception", reason });
}

/** @throws RestError unless the value is a boolean, "true", "false", or absent */
export function flagField(value: unknown, path: string): boolean | undefined {
  if (value === undefined || typeof value === "boolean") return value;
  if (value === "true" || value === "false") return value === "true";
  const reason = `[${path}] must be true or false, not ${shown(value)}`;
  if (typeof value !== "string") throw contentError(reason);
  throw contentError(reason, { type: "illegal_argument_exception", reason });
}

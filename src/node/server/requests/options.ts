/** Parses JSON bodies and the options in bodies and parameters. Each function throws a RestError. */
import { isUtf8 } from "node:buffer";

import { illegalArgument, parseError, RestError } from "../../../common/rest/errors.js";
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { exactNumberOf, isJsonNumber, parseJson } from "../../../common/base/exact-number.js";
import {
  faultText,
  isEarlyEnd,
  jsonFaultSteps,
  tokensPerStepCount,
} from "../../../common/base/json-fault.js";
import { jsonValueSteps } from "../../../common/base/json-values.js";
import { runToEnd, type Steps } from "../../../common/base/steps.js";
import {
  parseStrictJson,
  type StrictJson,
  strictJsonSteps,
} from "../../../common/base/strict-json.js";
import {
  bodyTokensMax,
  pathIndexLengthMax,
  sourceLevelsMax,
  textBytesPerCharacter,
  tokenBytes,
} from "../limits.js";
import { preview } from "../../search/request-error.js";

const rules = { levelsMax: sourceLevelsMax + 1, numberLengthMax: Infinity, allowsComments: true };

export function parsingError(reason: string): RestError {
  return new RestError(400, "parsing_exception", reason);
}

export function requiredBody({ body }: { readonly body: Buffer }): Buffer {
  if (body.length > 0) return body;
  throw parseError("request body is required");
}

/**
 * An empty body is an empty object. The body can have comments.
 *
 * @param errorOf Creates the error for a body that is no object, or has invalid JSON in a member.
 */
export function objectOf(body: Buffer, errorOf?: (reason: string) => RestError): JsonObject {
  const text = textOf(body);
  const strict = parseStrictJson(text, rules.levelsMax);
  return objectIn(strict.fault === undefined ? strict : runToEnd(withComments(text)), errorOf);
}

/** Like {@link objectOf}, for a body with a document. */
export function* objectSteps(
  body: Buffer,
  errorOf: (reason: string) => RestError,
): Steps<JsonObject> {
  const text = textOf(body);
  const strict = yield* strictJsonSteps(text, rules.levelsMax);
  return objectIn(strict.fault === undefined ? strict : yield* withComments(text), errorOf);
}

/** Slower than the strict parser. */
function* withComments(text: string): Steps<StrictJson> {
  const fault = yield* jsonFaultSteps(text, rules);
  return fault === undefined ? { value: yield* jsonValueSteps(text, exactNumberOf) } : { fault };
}

function textOf(body: Buffer): string {
  if (!isUtf8(body)) throw new RestError(400, "json_parse_exception", "the body is not UTF-8");
  const text = body.toString();
  return text.trim() === "" ? "{}" : text;
}

function objectIn(
  { value, fault }: StrictJson,
  errorOf?: (reason: string) => RestError,
): JsonObject {
  if (fault !== undefined) {
    if (fault.isNested && errorOf !== undefined) throw errorOf(faultText(fault));
    const type = isEarlyEnd(fault) ? "json_e_o_f_exception" : "json_parse_exception";
    throw new RestError(400, type, faultText(fault));
  }
  if (isJsonObject(value)) return value;
  throw (errorOf ?? parsingError)("the body must be a JSON object");
}

/** Returns an estimate of the memory for the result of {@link requestOf}, and for its encoded form. */
export function parsedBytesOf({ length }: Uint8Array): number {
  return (1 + textBytesPerCharacter) * length + tokenBytes * Math.min(length / 2, bodyTokensMax);
}

/** Like {@link objectOf}, for a body without documents. Millions of values would take seconds. */
export function requestOf(body: Buffer): JsonObject {
  if (body.length <= bodyTokensMax) return objectOf(body);
  const text = textOf(body);
  const steps = jsonFaultSteps(text, rules);
  let step = steps.next();
  for (let count = 0; step.done !== true; count += tokensPerStepCount) {
    if (count > bodyTokensMax)
      throw illegalArgument("the body has too many values; split the request");
    step = steps.next();
  }
  if (step.value !== undefined) return objectIn({ fault: step.value });
  try {
    return objectIn({ value: parseJson(text) });
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return objectIn({ value: runToEnd(jsonValueSteps(text, exactNumberOf)) });
  }
}

/** @param errorOf Creates the error that OpenSearch returns for an unknown key at this place. */
export function requireKeys(
  object: JsonObject,
  known: readonly string[],
  errorOf: (reason: string) => RestError = parsingError,
): void {
  const unknown = Object.keys(object).find((key) => !known.includes(key));
  if (unknown === undefined) return;
  throw errorOf(`[${preview(unknown)}] is not supported here; use only [${known.join(", ")}]`);
}

/** For the index in the path of a request with many items. */
export function requireShortIndex(name: string): void {
  if (name.length <= pathIndexLengthMax) return;
  const reason = `Invalid index name [${preview(name)}], index name is too long`;
  throw new RestError(400, "invalid_index_name_exception", reason);
}

/** Accepts a number or its text. */
export function countOf(name: string, given: unknown): number | undefined {
  if (given === undefined) return undefined;
  const text = preview(given).replace(/\.0+$/, "");
  if (/^\d{1,19}$/.test(text)) return Math.min(Number(text), Number.MAX_SAFE_INTEGER);
  throw illegalArgument(`[${name}] must be a whole number that is not negative, but is [${text}]`);
}

/** Like {@link countOf}, with the errors that OpenSearch has for a value in a body. */
export function countInBodyOf(name: string, given: unknown): number | undefined {
  const reason = `[${name}] must be a number`;
  if (typeof given === "object" && !isJsonNumber(given)) throw parsingError(reason);
  if (typeof given === "string" && Number.isNaN(Number(given))) {
    throw new RestError(400, "number_format_exception", reason);
  }
  return countOf(name, given);
}

/** Returns undefined for null, an array or an object. */
export function scalarTextOf(given: unknown): string | undefined {
  const isScalar = typeof given === "string" || typeof given === "boolean" || isJsonNumber(given);
  return isScalar ? String(given) : undefined;
}

/** A parameter without a value is true. */
export function switchOf(name: string, given: unknown): boolean | undefined {
  if (given === undefined || typeof given === "boolean") return given;
  return wordOf(name, given, ["true", "false", ""]) !== "false";
}

export function wordOf<Word extends string>(
  name: string,
  given: unknown,
  words: readonly Word[],
): Word | undefined {
  const word = words.find((one) => one === given);
  if (word !== undefined || given === undefined) return word;
  const list = words.filter((one) => one !== "").join(", ");
  throw illegalArgument(`[${name}] does not support [${preview(given)}]; use one of [${list}]`);
}

/** Converts sort keys such as `year:desc` to the form in the body of a search. */
export function sortOfTexts(texts: readonly string[]): unknown[] {
  return texts
    .filter((text) => text !== "")
    .map((text) => {
      const [, name = text, order] = /^(.*):(asc|desc)$/.exec(text) ?? [];
      return order === undefined ? name : { [name]: order };
    });
}

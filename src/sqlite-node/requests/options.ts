/** Parses JSON bodies and the options in bodies and parameters. Each function throws a RestError. */
import { isUtf8 } from "node:buffer";

import { RestError } from "../../api/http/errors.js";
import { isJsonObject, type JsonObject } from "../../base/canonical-json.js";
import { parseJson } from "../../base/exact-number.js";
import { faultText, findJsonFault } from "../../base/json-fault.js";
import { sourceLevelsMax } from "../limits.js";
import { preview } from "../request-error.js";
import { illegalArgument } from "./errors.js";

export function parsingError(reason: string): RestError {
  return new RestError(400, "parsing_exception", reason);
}

/** An empty body is an empty object. */
export function objectOf(body: Buffer): JsonObject {
  if (!isUtf8(body)) throw new RestError(400, "json_parse_exception", "the body is not UTF-8");
  const text = body.toString();
  if (text.trim() === "") return {};
  const fault = findJsonFault(text, sourceLevelsMax + 1);
  if (fault !== undefined) throw new RestError(400, "json_parse_exception", faultText(fault));
  const value = parseJson(text);
  if (isJsonObject(value)) return value;
  throw parsingError("the body must be a JSON object");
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

/** Accepts a number or its text. */
export function countOf(name: string, given: unknown): number | undefined {
  if (given === undefined) return undefined;
  const text = preview(given).replace(/\.0+$/, "");
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw illegalArgument(`[${name}] must be a whole number that is not negative, but is [${text}]`);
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

/** Checks the names and patterns of fields in a request. Each function throws a RequestError. */
import { globOf } from "../../../common/base/glob.js";
import { fieldNameLengthMax } from "../limits.js";
import { syntaxError } from "../queries/syntax.js";
import { invalidValue, preview } from "../request-error.js";
import { requestedFieldsMax } from "./limits.js";

export interface FieldPattern {
  readonly pattern: string;
  readonly matches: (name: string) => boolean;
}

export function fieldPatternOf(owner: string, pattern: unknown): FieldPattern {
  if (typeof pattern === "string" && pattern.length <= 2 * fieldNameLengthMax) {
    return { pattern, matches: globOf(pattern) };
  }
  throw syntaxError(`[${owner}] needs the name of a field, but has [${preview(pattern)}]`);
}

export function requireFewFields(owner: string, { length }: readonly unknown[]): void {
  if (length <= requestedFieldsMax) return;
  throw invalidValue(`[${owner}] has more than ${requestedFieldsMax} names; use patterns`);
}

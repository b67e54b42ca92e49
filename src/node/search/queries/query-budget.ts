/** Counts the parts of a query, so that a large request is rejected before it is converted. */
import { clausesMax, matchedLengthMax } from "../limits.js";
import { RequestError } from "../request-error.js";
import { fieldUsesMax, queryStringsLengthMax, wrappedLengthMax } from "./limits.js";
import { syntaxError, tooManyClauses } from "./syntax.js";

/** Each method that counts throws a RequestError above its limit. */
export class QueryBudget {
  #clausesCount = 0;
  #fieldUsesCount = 0;
  #stringsLength = 0;
  #matchedLength = 0;
  #wrappedLength = 0;

  fitsWrapped(length: number): boolean {
    return (this.#wrappedLength += length) <= wrappedLengthMax;
  }

  countClauses(count: number): void {
    this.#clausesCount += count;
    if (this.#clausesCount > clausesMax) throw tooManyClauses();
  }

  countQueryString({ length }: string): void {
    this.#stringsLength += length;
    if (this.#stringsLength <= queryStringsLengthMax) return;
    throw syntaxError(
      `the query strings have more than ${queryStringsLengthMax} characters; ` +
        "use [terms] for long lists of values",
    );
  }

  countFields(owner: string, fieldsCount: number, text: string): void {
    this.#fieldUsesCount += fieldsCount;
    this.#matchedLength += fieldsCount * text.length;
    requireMatchedLength(owner, this.#matchedLength);
    if (this.#fieldUsesCount <= fieldUsesMax) return;
    throw new RequestError(
      "too_many_clauses",
      `[${owner}] has more than ${fieldUsesMax} pairs of a term and a field; name fewer [fields]`,
    );
  }
}

/** @param length The length of a text, times the number of its fields. */
export function requireMatchedLength(owner: string, length: number): void {
  if (length <= matchedLengthMax) return;
  throw syntaxError(`the text of [${owner}] is too long for so many [fields]`);
}

/** The reference for the patterns, inexact phrases and query strings of inputs.ts. */

interface Options {
  readonly value: string;
  readonly query: string;
  readonly fields?: string[];
  readonly operator?: string;
  readonly queries: object[];
  readonly filter: object;
  readonly fuzziness: number;
  readonly slop?: number;
  readonly case_insensitive?: boolean;
}

const anyOf = (should: object[]): object => ({ bool: { should, minimum_should_match: 1 } });

/** Returns a query with the same matches. `lenient` turns a rejection into no match. */
export function simplerQueryOf(type: string, body: unknown): object | undefined {
  const { query, fields, operator, queries, filter } = body as Options;
  switch (type) {
    case "match_none":
      return anyOf([]);
    case "constant_score":
      return filter;
    case "dis_max":
      return anyOf(queries);
    case "multi_match": {
      if (fields === undefined) return { everywhere: { match: { "*": { query, operator } } } };
      const names = fields.flatMap((one) => (one === "bod*" ? ["body", "body.keyword"] : one));
      return anyOf(names.map((name) => ({ match: { [name]: { query } } })));
    }
    case "match_bool_prefix": {
      const terms = `${(body as { body: Options }).body.query.toLowerCase()}*`.split(" ");
      return anyOf(terms.map((term) => queryOfTerm("body", term)));
    }
    case "simple_query_string":
      return anyOf(query.split("  ").map((term) => queryOfTerm("body", term)));
    case "query_string":
      return query.includes(":") ? queryOfString(query) : { everywhere: queryOfTerm("*", query) };
    default:
      return undefined;
  }
}

function queryOfString(text: string): object {
  const withSign = (wanted: string): object[] =>
    text.split("  ").flatMap((clause) => {
      const [, sign, name = "", term = ""] = /^([-+]?)(.+):(.+)$/.exec(clause) ?? [];
      return sign === wanted ? { lenient: queryOfTerm(name, term) } : [];
    });
  return { bool: { must: withSign("+"), should: withSign(""), must_not: withSign("-") } };
}

function queryOfTerm(name: string, term: string): object {
  if (term.endsWith("*")) return { prefix: { [name]: term.slice(0, -1) } };
  return { match_phrase: { [name]: { query: term.replaceAll('"', "") } } };
}

export function termTestOf(type: string, given: unknown): ((term: string) => boolean) | undefined {
  const { value, fuzziness, case_insensitive: ignoresCase } = given as Options;
  if (type === "prefix") return (term) => term.startsWith(given as string);
  if (type === "fuzzy") {
    return (term) =>
      Math.abs(term.length - value.length) <= fuzziness &&
      editsCountOf(term, value, true) <= fuzziness;
  }
  if (type !== "wildcard" && type !== "regexp") return undefined;
  const source = type === "regexp" ? value : value.replaceAll("?", ".").replaceAll("*", ".*");
  const pattern = new RegExp(`^(${source})$`, ignoresCase === true ? "i" : "");
  return (term) => pattern.test(term);
}

/** A phrase with `slop` must have two words. */
export function phraseTestOf(
  type: string,
  given: unknown,
): ((words: string[]) => boolean) | undefined {
  const { query, slop } = given as Options;
  if (type === "match_phrase_prefix")
    return (words) => ` ${words.join(" ")}`.includes(` ${query.toLowerCase()}`);
  if (slop === undefined) return undefined;
  return (words) =>
    words.some((first, start) =>
      words.some(
        (second, at) =>
          at !== start && `${first} ${second}` === query && Math.abs(at - start - 1) <= slop,
      ),
    );
}

export function editsCountOf(oneText: string, otherText: string, allowsSwaps: boolean): number {
  const [one, other] = [Array.from(oneText), Array.from(otherText)];
  const table: number[] = [];
  const countAt = (row: number, column: number): number =>
    row < 0 || column < 0 ? Math.abs(row - column) : (table[row * other.length + column] ?? 0);
  for (const [row, first] of one.entries()) {
    for (const [column, second] of other.entries()) {
      const isSwap = allowsSwaps && first === other[column - 1] && second === one[row - 1];
      table.push(
        Math.min(
          countAt(row - 1, column) + 1,
          countAt(row, column - 1) + 1,
          countAt(row - 1, column - 1) + Number(first !== second),
          isSwap ? countAt(row - 2, column - 2) + 1 : Infinity,
        ),
      );
    }
  }
  return countAt(one.length - 1, other.length - 1);
}

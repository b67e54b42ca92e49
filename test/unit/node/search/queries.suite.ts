/** Random input for the queries that parse a text. */
import { expect, it } from "vitest";
import { diceOf } from "../../../support/node/dice.js";
import type { LocalShard } from "../../../support/node/local-shard.js";
import { openShard } from "./opened-shard.js";

export const queryString = (query: string, options: object = {}): object => ({
  query_string: { query, ...options },
});
export const many = <T>(length: number, create: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => create(at));

export function logShard(): LocalShard {
  const shard = openShard();
  shard.write("0", { a: "Red fox", n: 5, t: "2024-02-29T10:00:00Z" });
  shard.write("1", { a: "red owl", n: "n/a" });
  return shard;
}

const stringParts = String.raw`a: n: t: *: _exists_: _id: a.\*: red fox 5 now AND OR NOT TO
  && || + - ! ( ) ( )
  [ ] { } " " / ^ ^2 ~ ~1 * ? \ \u00 : > <= | 😀 __proto__`.split(/\s+/);
const patternParts =
  String.raw`a r e d . * + ? | & ~ # @ ( ) [ ] ^ - { } , 2 {9} < > <1-20> " \ \d \q 😀`.split(" ");
const mathParts = "now || + - / 1 0 99999999999 +1d -9999999y /w /M y M w d h H m s . T".split(" ");

export function describeRandomInput(inputsCount: number): void {
  it.each<[string, readonly string[], (text: string) => object]>([
    ["query_string", stringParts, queryString],
    ["simple_query_string", stringParts, (query) => ({ simple_query_string: { query } })],
    ["regexp", patternParts, (a) => ({ regexp: { a } })],
    ["wildcard", patternParts, (a) => ({ wildcard: { a } })],
    ["date math after now", mathParts, (text) => ({ range: { t: { gt: `now${text}` } } })],
    [
      "date math in a time zone",
      mathParts,
      (text) => ({ range: { t: { lte: `2024-01-31||${text}`, time_zone: "Europe/Berlin" } } }),
    ],
  ])("random input for %s gets hits or a rejection", (name, parts, queryOf) => {
    const shard = logShard();
    const { some, pick } = diceOf(3);
    const kinds = many(inputsCount, () => {
      const text = some(0, 8, () => pick([...parts, " ", " ", "\ud800", "\0"])).join("");
      return shard.search({ query: queryOf(text) }).kind;
    });
    const hasErrors = name !== "simple_query_string" && name !== "wildcard";
    expect(new Set(kinds)).toEqual(new Set(hasErrors ? ["hits", "rejected"] : ["hits"]));
  });
}

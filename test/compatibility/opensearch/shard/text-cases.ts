/** Random query strings, patterns, fuzzy words and phrases, with documents for them. */
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { type Dice, diceOf } from "../../../support/node/dice.js";
import { analysis, type MappedCase } from "./field-cases.js";

const words = "red red Red fox fox foxes fix ofx the a été error errors wi-fi 7 42 007".split(" ");
const texts = ["title", "body", "user.name"];
const withoutAlias = [...texts, "tag", "title.raw", "absent"];
const strings = [...withoutAlias, "link"];
const times = ["2024-02-28T23:00:00Z", "2024-02-29T10:30:00Z", "2024-03-01"];
const wildcards = ["f?x", "*o*", "R*d", "e*r?", "?", "*es", "é*é", "wi\\-?i", "fo*", "Err*", "*"];
const regexpParts =
  String.raw`f o x red R e . .* .* [a-f] [^r]+ (ox|ix) s? r{1,2} \d+ \w* @ # ~(fox)
  &.*o.* | <5-50> <001-010> "fo" é ( +`.split(/\s+/);

const textOf = ({ some, pick }: Dice, max: number): string =>
  some(1, max, () => pick(words)).join(" ");
const regexpOf = ({ some, pick }: Dice): string => some(1, 3, () => pick(regexpParts)).join("");

export function textCaseOf(seed: number): MappedCase {
  const dice = diceOf(seed);
  const { pick, some, maybe } = dice;
  const properties = {
    title: { type: "text", fields: { raw: { type: "keyword" } } },
    body: { type: "text", analyzer: pick(["standard", "english", "stop", "folded"]) },
    user: { properties: { name: { type: "text", ...maybe({ norms: false }) } } },
    tag: { type: "keyword", ...maybe({ normalizer: "lowercase" }) },
    link: { type: "alias", path: "tag" },
    count: { type: "long" },
    time: { type: "date", format: "strict_date_optional_time" },
    place: { type: "geo_point" },
  };
  const source = (): JsonObject => ({
    title: textOf(dice, 3),
    body: some(1, 2, () => textOf(dice, 9)),
    tag: some(0, 2, () => pick(words)),
    count: pick([7, 42, 100, null]),
    time: pick(times),
    ...maybe({ user: { name: textOf(dice, 4) } }),
  });
  const creators = [queryStringOf, queryStringOf, simpleStringOf, patternOf, matchOf, multiMatchOf];
  const leaf = (): JsonObject => pick(creators)(dice);
  const compound = (): JsonObject =>
    pick([
      { dis_max: { queries: some(1, 3, leaf), ...maybe({ tie_breaker: 0.4 }) } },
      { constant_score: { filter: leaf(), boost: 3, _name: "a" } },
    ]);
  return {
    settings: { ...analysis, ...maybe({ "index.query.default_field": "title^2,user.*" }) },
    mapping: { properties },
    sources: some(12, 12, source),
    searches: [...some(190, 190, leaf), ...some(10, 10, compound)].map((query) => ({ query })),
  };
}

function fieldsOf({ pick }: Dice): JsonObject {
  return pick([
    {},
    { fields: [pick(withoutAlias)] },
    { fields: ["title^2", "body"] },
    { fields: ["title*", "user.*^3", "tag"] },
    { fields: ["body", "count"], lenient: true },
  ]);
}

function stringOptionsOf(dice: Dice): JsonObject {
  const { pick, maybe } = dice;
  return {
    ...fieldsOf(dice),
    ...maybe({ default_operator: "AND" }),
    ...maybe({ analyze_wildcard: true }),
    ...maybe(
      pick([
        { minimum_should_match: 2 },
        { quote_field_suffix: ".raw" },
        { fuzzy_prefix_length: 1 },
      ]),
    ),
  };
}

function luceneTextOf(dice: Dice, levelsMax: number): string {
  const { pick, some, below } = dice;
  const term = (): string =>
    pick([
      pick(words),
      pick(words),
      textOf(dice, 3),
      pick([...wildcards, "wi-f*", "the*"]),
      `"${textOf(dice, 3)}"${pick(["", "~2"])}`,
      pick(words) + pick(["~", "~1"]),
      pick(["/f.x/", "/R.*/", "[a TO Fox]", "{fix TO *]"]),
      levelsMax > 0 ? `(${luceneTextOf(dice, levelsMax - 1)})` : "fox",
    ]);
  const special = [
    "count:>7",
    "count:[7 TO 42}",
    "count:(7 OR 42)",
    "count:(>=7 AND <50)",
    "count:x",
    "time:2024-02-29",
    'time:["2024-02-29T00:00:00" TO now]',
    "_exists_:count",
    "user:*",
    "user.\\*:red",
    "*:*",
    "_id:3",
  ];
  const clause = (): string => {
    const body = below(6) === 0 ? pick(special) : pick(["", `${pick(withoutAlias)}:`]) + term();
    return pick(["", "", "", "", "", "+", "-", "NOT "]) + body + (below(8) === 0 ? "^2" : "");
  };
  const rest = some(0, 2, () => pick([" ", " ", " AND ", " OR ", " && "]) + clause());
  return clause() + rest.join("");
}

function queryStringOf(dice: Dice): JsonObject {
  const { pick, maybe, below } = dice;
  const query = luceneTextOf(dice, 1) + (below(20) === 0 ? pick([")", '"', " AND", ":", "/"]) : "");
  const options = [
    { tie_breaker: 0.3 },
    { type: "most_fields" },
    { phrase_slop: 1 },
    { time_zone: "+02:00" },
    { fuzziness: 2 },
  ];
  return { query_string: { query, ...stringOptionsOf(dice), ...maybe(pick(options)) } };
}

function simpleStringOf(dice: Dice): JsonObject {
  const { pick, some, maybe } = dice;
  const signs = [
    " ",
    " ",
    " ",
    " + ",
    "|",
    " -",
    " (",
    ") ",
    ' "',
    '" ',
    '"~2 ',
    "* ",
    "~1 ",
    "~ ",
    "\\ ",
  ];
  const query =
    pick(["", "", '"', "(", "-"]) + some(1, 4, () => pick(words) + pick(signs)).join("");
  const flags = pick(["NONE", "OR|AND|PREFIX", "PHRASE|WHITESPACE|NOT"]);
  return { simple_query_string: { query, ...stringOptionsOf(dice), ...maybe({ flags }) } };
}

function fuzzinessOf({ pick, maybe }: Dice): JsonObject {
  return {
    fuzziness: pick([0, 1, 2, "AUTO", "AUTO:2,4"]),
    ...maybe({ prefix_length: 1 }),
    ...maybe({ max_expansions: 2 }),
  };
}

function patternOf(dice: Dice): JsonObject {
  const { pick, maybe } = dice;
  const name = pick(strings);
  const anyCase = maybe({ case_insensitive: true });
  const regexp = { value: regexpOf(dice), ...anyCase, ...maybe({ flags: "INTERVAL|ANYSTRING" }) };
  return pick([
    { wildcard: { [name]: { value: pick(wildcards), ...anyCase } } },
    { regexp: { [pick([...texts, "tag"])]: regexp } },
    { [pick(["term", "prefix"])]: { [name]: { value: pick(["RED", "Fo", "ÉTÉ"]), ...anyCase } } },
    {
      fuzzy: {
        [name]: { value: pick(words), ...fuzzinessOf(dice), ...maybe({ transpositions: false }) },
      },
    },
  ]);
}

function matchOf(dice: Dice): JsonObject {
  const { pick, maybe, below } = dice;
  const [name, query] = [pick(strings), textOf(dice, 3)];
  const operator = pick([{}, { operator: "and" }, { minimum_should_match: 2 }]);
  const incomplete = query.slice(0, -1);
  return pick([
    { match: { [name]: { query, ...operator, ...fuzzinessOf(dice) } } },
    { match: { [name]: { query, analyzer: "stop", ...maybe({ zero_terms_query: "all" }) } } },
    { match_phrase: { body: { query, slop: pick([1, 2, 5, 200]) } } },
    { match_phrase_prefix: { [name]: { query: incomplete, slop: below(3) } } },
    {
      match_bool_prefix: { [name]: { query: incomplete, ...operator, ...maybe({ fuzziness: 1 }) } },
    },
  ]);
}

function multiMatchOf(dice: Dice): JsonObject {
  const { pick, maybe } = dice;
  const type = pick([
    { type: pick(["best_fields", "most_fields", "bool_prefix"]), ...maybe(fuzzinessOf(dice)) },
    { type: pick(["phrase", "phrase_prefix"]), ...maybe({ slop: 2 }) },
    { type: "cross_fields" },
  ]);
  const operator = pick([{}, { operator: "and" }, { minimum_should_match: 2 }]);
  const options = { ...type, ...operator, ...fieldsOf(dice), ...maybe({ tie_breaker: 0.3 }) };
  return { multi_match: { query: textOf(dice, 3), ...options } };
}

/** Random sources, mappings and searches. Each field except `time` and `body` has values of all types. */
import type { JsonObject } from "../../../../../src/common/base/canonical-json.js";
import { type Dice, nestedQuery, sortOptions } from "../../../../support/node/dice.js";
import type { PlainSortKey } from "./plain-scan.js";
import type { Plain, PlainField } from "./plain-values.js";

/** A dictionary shortens its bounds for the long words. */
const words = [
  "red",
  "red",
  "red",
  "fox",
  "fox",
  "Fox",
  "foxes",
  "owl",
  ...["a", "z"].flatMap((letter) => [1, 2].map((end) => `${letter.repeat(50)}${end}`)),
];
const names = [
  "a",
  "a",
  "b",
  "b",
  "c",
  "a.x",
  "b.x",
  "a.keyword",
  "b.keyword",
  "c.raw",
  "a.raw",
  "body.keyword",
  "k.0",
  "k.1",
  "k",
];

const textOf = ({ some, pick, below }: Dice, max: number): string =>
  some(1, max, () => (below(5) === 0 ? `w${below(200)}` : pick(words))).join(" ");
const numberOf = ({ pick, below }: Dice): number =>
  pick([below(5), below(5) - 4, below(5) + 0.5, below(300) - 50]);
/** Some strings have the form of a number, but no type can hold their value. */
const digitsOf = (number: number): string => (number === 3.5 ? "12e4567" : String(number));
const timeOf = (second: number): string => new Date(1.7e12 + 1000 * second).toISOString();

function scalarOf(dice: Dice): Plain {
  return dice.pick([
    numberOf(dice),
    numberOf(dice),
    digitsOf(numberOf(dice)),
    textOf(dice, 1),
    textOf(dice, 3),
    dice.below(2) === 0,
  ]);
}

export function randomSource(dice: Dice, sequence: number): JsonObject {
  const { pick, some, maybe, below } = dice;
  const one = (): unknown =>
    below(6) === 0 ? pick([null, { x: scalarOf(dice) }]) : scalarOf(dice);
  const value = (): unknown => (below(4) === 0 ? some(0, 3, one) : one());
  const scalars = (): Plain[] => some(1, 2, () => scalarOf(dice));
  return {
    a: value(),
    ...maybe({ b: value() }),
    ...maybe({ c: value() }),
    ...maybe({ k: Object.fromEntries(some(1, 3, () => [below(6), scalars()])) }),
    body: some(1, 2, () => textOf(dice, 6)),
    ...(below(12) > 0 && { time: timeOf((sequence >> 2) + below(2)) }),
  };
}

/** Replaces or removes one field, or changes `dynamic`. */
export function changedMapping({ pick, maybe, below }: Dice, root: PlainField): PlainField {
  if (below(8) === 0)
    return pick([{}, { ...root, dynamic: "false" }, { ...root, dynamic: "true" }]);
  const leaf = (): PlainField =>
    pick([
      ...["long", "float", "boolean", "text", "keyword"].map((type) => ({ type })),
      { type: "keyword", ignore_above: 2 + below(4) },
    ]);
  const name = pick(["a", "a", "b", "c", "time"]);
  const declared = {
    ...leaf(),
    ...maybe({ fields: { raw: leaf() } }),
    ...(name !== "c" && maybe({ copy_to: "c" })),
  };
  const guessed = { type: pick(["long", "boolean", "object"]), meta: { guessed: "true" } };
  const object = { ...maybe({ dynamic: "false" }), ...maybe({ properties: { x: leaf() } }) };
  const field =
    name === "time"
      ? { type: "date" }
      : pick<PlainField>([declared, declared, declared, guessed, object]);
  const others = Object.fromEntries(
    Object.entries(root.properties ?? {}).filter(([key]) => key !== name),
  );
  return { ...root, properties: below(5) === 0 ? others : { ...others, [name]: field } };
}

export function randomQuery(dice: Dice, sequenceMax: number, anyId: () => string): JsonObject {
  const { pick, some, maybe, below } = dice;
  const creator = (): (() => Plain) =>
    pick<() => Plain>([() => numberOf(dice), () => textOf(dice, 1)]);
  const bounds = (create: () => Plain): JsonObject => {
    const [lower, upper] = [
      { [pick(["gt", "gte"])]: create() },
      { [pick(["lt", "lte"])]: create() },
    ];
    return pick([lower, upper, { ...lower, ...upper }]);
  };
  const leaves: (() => JsonObject)[] = [
    () => ({ match: { body: { query: textOf(dice, 4), ...maybe({ operator: "and" }) } } }),
    () => ({ match: { body: { query: textOf(dice, 3) } } }),
    () => ({ match: { [pick(names)]: { query: scalarOf(dice) } } }),
    () => ({ match_phrase: { [pick(["body", "body", "c"])]: { query: textOf(dice, 3) } } }),
    () => ({
      multi_match: {
        query: textOf(dice, 2),
        fields: ["body", pick(names)],
        ...maybe({ type: "most_fields" }),
      },
    }),
    () => ({ multi_match: { query: scalarOf(dice), ...maybe({ operator: "and" }) } }),
    () => ({ query_string: { query: pick([`"${textOf(dice, 2)}"`, "fo*", "1*", `${below(5)}`]) } }),
    () => ({ term: { [pick(names)]: { value: scalarOf(dice) } } }),
    () => ({ terms: { [pick(names)]: some(1, 4, creator()) } }),
    () => ({ range: { [pick(names)]: bounds(creator()) } }),
    () => ({ range: { time: bounds(() => timeOf(below(2 + (sequenceMax >> 2)))) } }),
    () => ({
      prefix: { [pick(["body", pick(names)])]: pick(["f", "w1", "1", "z".repeat(49), ""]) },
    }),
    () => ({ exists: { field: pick([...names, "time", "_ignored"]) } }),
    () =>
      pick([
        { ids: { values: some(1, 9, anyId) } },
        { match_all: {} },
        { term: { _ignored: { value: pick(names) } } },
      ]),
  ];
  const leaf = (): JsonObject => (below(3) === 0 ? inexactQuery(dice) : pick(leaves)());
  const compound = (): JsonObject =>
    pick([
      { dis_max: { queries: some(1, 3, leaf), ...maybe({ tie_breaker: 0.5 }) } },
      { constant_score: { filter: leaf(), _name: "named" } },
    ]);
  return nestedQuery(dice, () => (below(8) === 0 ? compound() : leaf()), 2);
}

function inexactQuery(dice: Dice): JsonObject {
  const { pick, some, maybe, below } = dice;
  const name = pick(["body", pick(names)]);
  const anyCase = maybe({ case_insensitive: true });
  const unlimited = { max_expansions: 1000 };
  const term = (): string => pick([textOf(dice, 1), "fo*", "w1*", `"${textOf(dice, 2)}"`]);
  const signed = (): string => `${pick(["", "+", "-"])}${pick(["body", name])}:${term()}`;
  return pick([
    { wildcard: { [name]: { value: pick(["f?x*", "*o*", "F*", "w?", "z*2"]), ...anyCase } } },
    {
      regexp: { [name]: { value: pick(["fox(es)?", "w[1-3]+", "a{50}.", "Red|.*l"]), ...anyCase } },
    },
    { fuzzy: { [name]: { value: textOf(dice, 1), fuzziness: below(3), ...unlimited } } },
    { match_phrase: { body: { query: `red ${pick(["fox", "owl", "red"])}`, slop: 1 + below(3) } } },
    { match_phrase_prefix: { body: { query: textOf(dice, 2).slice(0, -1), ...unlimited } } },
    { match_bool_prefix: { body: { query: textOf(dice, 2).slice(0, -1) } } },
    { query_string: { query: some(1, 3, signed).join("  ") } },
    { simple_query_string: { query: some(1, 3, term).join("  "), fields: ["body"] } },
    pick([{ match_none: {} }, { multi_match: { query: textOf(dice, 1), fields: ["bod*"] } }]),
  ]);
}

export function randomSort(dice: Dice): PlainSortKey[] {
  return dice.some(1, 3, () => ({
    name: dice.pick([...names, "time", "time", "time", "_id", "_doc"]),
    ...sortOptions(dice),
  }));
}

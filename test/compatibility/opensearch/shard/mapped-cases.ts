/** Random mappings and settings, with documents and searches for them. See README.md. */
import { isJsonObject, type JsonObject } from "../../../../src/common/base/canonical-json.js";
import { type Dice, diceOf, nestedQuery, sortOptions } from "../../../support/node/dice.js";
import {
  analysis,
  declaredFields,
  dynamicOptions,
  type FieldCase,
  guessedFields,
  type MappedCase,
} from "./field-cases.js";
import { textCaseOf } from "./text-cases.js";

const singleValued = ["unsigned_long"];
const firstTextSeed = 1000;

export function mappedCaseOf(seed: number): MappedCase {
  return seed < firstTextSeed ? typesCaseOf(seed) : textCaseOf(seed);
}

function typesCaseOf(seed: number): MappedCase {
  const dice = diceOf(seed);
  const { pick, some, maybe, below } = dice;
  const declared = declaredFields(dice);
  const fields = [...declared, ...guessedFields(dice)];
  const written = fields.filter(({ isDerived }) => isDerived !== true);
  const source = (): JsonObject =>
    Object.fromEntries(
      some(8, 25, () => {
        const { name, values } = pick(written);
        return [
          name,
          below(4) === 0 && !singleValued.includes(name)
            ? some(0, 3, () => pick([...values, null]))
            : pick(values),
        ];
      }),
    );
  const coerces = below(3) > 0;
  const isLenient = below(4) === 0;
  const odd = declared.flatMap((field) => {
    const values = oddValuesOf(field, isLenient);
    return values.length === 0 ? [] : some(2, 2, () => ({ [field.name]: pick(values) }));
  });
  const leaf = (): JsonObject => leafOf(dice, pick(fields));
  const withPositions = fields.filter(
    ({ family, isGuessed }) => family !== "text" || isGuessed === true,
  );
  const validLeaf = (): JsonObject => leafOf(dice, { ...pick(withPositions), terms: [] });
  const sortable = fields.filter(
    ({ name, family }) =>
      family !== "text" && family !== "flat" && name !== "fixed" && name !== "wild",
  );
  const sorted = (): JsonObject => ({
    sort: [...some(1, 2, () => sortKeyOf(dice, pick(sortable))), "_id"],
    size: 3,
  });
  return {
    settings: {
      ...analysis,
      "index.mapping.coerce": String(coerces),
      "index.mapping.ignore_malformed": String(isLenient),
    },
    mapping: {
      ...dynamicOptions(dice),
      ...maybe({ numeric_detection: coerces }),
      properties: Object.fromEntries(
        declared.flatMap(({ name, json }) => (json === undefined ? [] : [[name, json]])),
      ),
    },
    sources: [
      Object.fromEntries(written.map(({ name, values }) => [name, values[0]])),
      ...some(12, 12, source),
      ...odd,
    ],
    searches: [
      ...some(130, 130, () => ({ query: leaf() })),
      ...some(15, 15, () => ({
        query: {
          bool: {
            must: nestedQuery(dice, validLeaf, 2),
            filter: { ids: { values: [0, 1, 2, 3, 4, 5] } },
          },
        },
      })),
      ...some(25, 25, sorted),
      { query: { exists: { field: "_ignored" } } },
    ],
  };
}

/** Omits the values that a lenient index of OpenSearch skips without an entry in `_ignored`. */
function oddValuesOf(
  { oddValues = [], family, json }: FieldCase,
  isLenient: boolean,
): readonly unknown[] {
  if (!isLenient) return oddValues;
  const isListed = ["date", "other"].includes(family) && json?.["ignore_malformed"] !== false;
  return oddValues.filter((value) => isListed && !isJsonObject(value));
}

function sortKeyOf(dice: Dice, { name }: FieldCase): JsonObject {
  const options = sortOptions(dice);
  const mayHaveNanos = ["date_nanos", "new_time", "new_day"].includes(name);
  return {
    [name]: {
      ...options,
      ...(mayHaveNanos && { missing: options.order === "asc" ? "_last" : "_first" }),
    },
  };
}

function leafOf(
  { pick, some, maybe }: Dice,
  { name, family, values, terms = [], isGuessed }: FieldCase,
): JsonObject {
  const value = (): unknown => pick([...values, ...terms]);
  const zone = family === "date" && maybe({ time_zone: pick(["+05:30", "America/New_York"]) });
  const bounds = Object.fromEntries(some(1, 2, () => [pick(["gt", "gte", "lt", "lte"]), value()]));
  const range = { range: { [name]: { ...bounds, ...zone } } };
  const operator = pick([{}, {}, { operator: "and" }, { minimum_should_match: "70%" }]);
  const match = { match: { [name]: { query: value(), ...operator } } };
  const phrase = { match_phrase: { [name]: value() } };
  const prefix = { prefix: { [name]: pick(["a", "fo", "A", "é"]) } };
  const special = {
    text: [
      match,
      match,
      phrase,
      phrase,
      prefix,
      {
        multi_match: {
          query: value(),
          fields: [`${name}^2`, "new_text"],
          type: pick(["best_fields", "most_fields"]),
        },
      },
    ],
    keyword: isGuessed === true ? [] : [range, prefix, { match_phrase: { [name]: "A" } }],
    flat: [prefix],
    wildcard: [prefix],
    boolean: [range],
    date: [range, range, range],
    other: [range, range],
  };
  return pick([
    match,
    { term: { [name]: value() } },
    { terms: { [name]: some(1, 3, value) } },
    { exists: { field: pick([name.replace("flat.l.m", "flat.k"), name.split(".")[0]]) } },
    ...special[family],
  ]);
}

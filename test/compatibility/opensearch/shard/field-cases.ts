/** Fields of all types with random parameters, and values for them. */
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { ExactNumber } from "../../../../src/common/base/exact-number.js";
import type { Dice } from "../../../support/node/dice.js";

export interface MappedCase {
  readonly settings: Readonly<Record<string, string>>;
  readonly mapping: JsonObject;
  /** The position of a source is its ID. */
  readonly sources: readonly JsonObject[];
  readonly searches: readonly JsonObject[];
}

export interface FieldCase {
  readonly name: string;
  /** Selects the queries. */
  readonly family: "text" | "keyword" | "wildcard" | "boolean" | "flat" | "date" | "other";
  readonly json?: JsonObject;
  /** Valid in documents and queries. */
  readonly values: readonly unknown[];
  /** Each is the only value of a document, which can be invalid. */
  readonly oddValues?: readonly unknown[];
  /** Only for queries. */
  readonly terms?: readonly unknown[];
  /** True if its values come from another field. */
  readonly isDerived?: boolean;
  readonly isGuessed?: boolean;
}

export const analysis: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries({
    "analyzer.folded.tokenizer": "whitespace",
    "analyzer.folded.filter": "asciifolding",
    "analyzer.starts.tokenizer": "standard",
    "analyzer.starts.filter": "starts",
    "analyzer.grams.tokenizer": "ngram",
    "filter.starts.type": "edge_ngram",
    "filter.starts.max_gram": "3",
    "normalizer.folded.filter": "asciifolding",
  }).map(([key, value]) => [`index.analysis.${key}`, value]),
);

const exact = (text: string): ExactNumber => new ExactNumber(text);
const analyzers =
  "standard simple whitespace keyword stop english snowball folded starts grams".split(" ");
const words = [
  "red",
  "Red",
  "fox",
  "foxes",
  "the",
  "a",
  "été",
  "10.1.2.3",
  "it's",
  "USBメモリ",
  "☕",
];
const keywords = ["a", "A", "ab", "a ab", "été", "Ete", "fox", "😀", "\uff5e"];
const times = [
  "2024-02-29T10:30:15Z",
  "2024-02-29",
  "2024-03-01T01:00:00+02:00",
  "2024-02-29T23:59:59.999",
  "2024-02-29T10:30:15.000456789Z",
  "2001-01-01T00:00",
];
const mathTerms = [
  "now-30d/d",
  "now+1h",
  "2024-02-29||/d",
  "2024-01-31||+1M/d",
  "2024-03-01T03:00||-1d/w",
  "2024-02",
  "2024-02-29T10",
  1709202615000,
  2024,
];
const addresses = [
  "10.1.2.3",
  "10.1.200.1",
  "9.0.0.1",
  "::1",
  "2001:DB8::1:0:0:1",
  "::ffff:10.1.2.3",
];
const oddNumbers = [
  "5",
  5.5,
  "5.5",
  "",
  " 5",
  "x",
  true,
  127.5,
  300,
  70_000,
  3e9,
  "1e2",
  "+5",
  exact("5.0"),
  exact("9223372036854775808"),
  { a: 1 },
];

function textsOf({ some, pick }: Dice): Pick<FieldCase, "family" | "values" | "terms"> {
  const text = (max: number): string => some(1, max, () => pick(words)).join(" ");
  return {
    family: "text",
    values: [...some(6, 6, () => text(4)), text(60)],
    terms: some(9, 9, () => text(2)),
  };
}

export function declaredFields(dice: Dice): FieldCase[] {
  return [...stringFields(dice), ...numberFields(dice), ...otherFields(dice)];
}

function stringFields(dice: Dice): FieldCase[] {
  const { pick, maybe } = dice;
  const texts = { ...textsOf(dice), oddValues: ["", "...", 5, true, { a: 1 }] };
  const text = (): JsonObject => ({
    type: "text",
    analyzer: pick(analyzers),
    ...pick([
      {},
      {},
      { search_analyzer: "standard" },
      { norms: false },
      { position_increment_gap: 0 },
      { index_options: "freqs" },
      { similarity: "boolean" },
    ]),
  });
  const keyword = (): JsonObject => ({
    type: "keyword",
    ...maybe({ normalizer: pick(["lowercase", "folded"]) }),
    ...maybe({ ignore_above: 3 }),
    ...maybe({ null_value: "A" }),
    ...maybe({ split_queries_on_whitespace: true }),
  });
  const short = {
    family: "keyword",
    values: keywords,
    oddValues: ["", 7, exact("1.50"), false, {}, null],
  } as const;
  return [
    {
      ...texts,
      name: "text",
      json: { ...text(), fields: { inner: text() }, ...maybe({ copy_to: ["all"] }) },
    },
    { ...texts, name: "text.inner", isDerived: true },
    { ...texts, name: "all", json: text() },
    { ...texts, name: "once", json: { type: "text", index_options: "docs" } },
    { ...texts, name: "line", json: { type: "match_only_text" } },
    {
      ...short,
      name: "tag",
      json: {
        ...keyword(),
        fields: { inner: keyword() },
        ...maybe({ copy_to: ["all", "copied.tag"] }),
      },
    },
    { ...short, name: "tag.inner", oddValues: ["a"], isDerived: true },
    { ...short, name: "link", json: { type: "alias", path: "tag" }, isDerived: true },
    {
      ...short,
      name: "wild",
      family: "wildcard",
      oddValues: [7, {}, null],
      json: { type: "wildcard", doc_values: true },
    },
    {
      ...short,
      name: "fixed",
      json: { type: "constant_keyword", value: "ab" },
      oddValues: ["ab", "a", null],
      isDerived: true,
    },
    {
      ...short,
      name: "flat",
      family: "flat",
      json: { type: "flat_object" },
      oddValues: ["a", { k: "a" }, { k: ["ab", "fox"], l: { m: "A" } }],
      isDerived: true,
    },
    { name: pick(["flat.k", "flat.l.m"]), family: "flat", values: keywords, isDerived: true },
  ];
}

function numberFields({ maybe, pick }: Dice): FieldCase[] {
  const fractions = [0.1, 0.2, -1.5, 2049, 5];
  return Object.entries({
    long: [5, 0, -1, exact("9007199254740993"), exact("9007199254740992")],
    unsigned_long: [5, 1, exact("18446744073709551614"), exact("9223372036854775809")],
    [pick(["integer", "short", "byte"])]: [5, 0, -128, 127],
    [pick(["float", "double"])]: [...fractions, 16777217],
    half_float: fractions,
  }).map(([type, values]) => ({
    name: type,
    family: "other",
    json: {
      type,
      ...maybe({ coerce: pick([true, false]) }),
      ...maybe({ ignore_malformed: pick([true, false]) }),
      ...maybe({ null_value: 5 }),
    },
    values,
    oddValues: type === "unsigned_long" ? oddNumbers : [...oddNumbers, -1, -0.5, 1e39],
    terms: ["5", 4.5, type === "unsigned_long" ? 0 : -1, pick([1e5, 1e30, "x"])],
  }));
}

function otherFields({ maybe, pick }: Dice): FieldCase[] {
  const lenient = (): JsonObject => maybe({ ignore_malformed: pick([true, false]) });
  const oddValues = [
    "",
    "soon",
    "2023-02-29",
    "1960-01-01",
    "2300-01-01",
    1709202615000,
    2024,
    1.5,
    -5,
    true,
    { a: 1 },
  ];
  const [format, ...values] = pick([
    ["date_time", "2024-02-29T10:30:15.000Z", "2024-02-29T23:30:15.120-05:00"],
    ["yyyy-MM-dd'T'HH:mm:ss.SSSZ", "2024-02-29T10:30:15.000+0100", "2024-03-01T00:00:00.000+0000"],
    ["dd.MM.yyyy||epoch_second", "29.02.2024", "01.03.2024", "1709202615"],
  ]);
  return [
    ...["date", "date_nanos"].map((type): FieldCase => ({
      name: type,
      family: "date",
      json: { type, ...lenient(), ...maybe({ null_value: "2024-02-29" }) },
      values: times,
      oddValues,
      terms: mathTerms,
    })),
    {
      name: "day",
      family: "date",
      json: { type: "date", format },
      values,
      oddValues,
      terms: ["now/y", `${values[0]}||/M`],
    },
    {
      name: "client.ip",
      family: "other",
      json: { type: "ip", ...lenient(), ...maybe({ null_value: "9.0.0.1" }) },
      values: addresses,
      oddValues: ["", "10.1.2", "10.1.2.256", "010.1.2.3", "fe80::1%eth0", "10.0.0.0/8", 5],
      terms: ["10.1.0.0/17", "2001:db8::/32"],
    },
    {
      name: "flag",
      family: "boolean",
      json: { type: "boolean", ...maybe({ null_value: true }) },
      values: [true, false, "true"],
      oddValues: ["", "yes", 1],
    },
    {
      name: "box",
      family: "flat",
      json: {
        type: "object",
        ...pick([
          { dynamic: "strict" },
          { dynamic: "false" },
          { dynamic: "strict_allow_templates" },
          { enabled: false },
          {},
        ]),
      },
      values: ["a"],
      oddValues: ["a", {}, { a: null }, { b: {} }, { new_word: "a" }, { "c.d": 1 }],
      isDerived: true,
    },
  ];
}

export function guessedFields(dice: Dice): FieldCase[] {
  const fields: FieldCase[] = [
    { ...textsOf(dice), name: "new_text" },
    { name: "new_word", family: "keyword", values: keywords },
    {
      name: "new_digits",
      family: "keyword",
      values: dice.pick([
        ["5", "10"],
        ["1.5", "2.25"],
      ]),
    },
    {
      name: "new_day",
      family: "keyword",
      values: dice.pick([
        ["2024/02/29", "2024/03/01 10:00:00"],
        ["29.02.2024", "01.03.2024"],
      ]),
    },
    { name: "new_time", family: "date", values: times, terms: mathTerms },
    { name: "deep.count", family: "other", values: [1, 20, -3] },
    { name: "deep.er.share", family: "other", values: [exact("1.0"), 0.25, -1.5] },
    { name: "new_flag", family: "boolean", values: [true, false] },
  ];
  return fields.map((field) => ({ ...field, isGuessed: true }));
}

export function dynamicOptions({ pick, below }: Dice): JsonObject {
  const templates = [
    { match_mapping_type: "string", unmatch: "*_text", mapping: { type: "keyword" } },
    { match: "*_text", mapping: { type: "text", analyzer: "english", copy_to: "all" } },
    { path_match: "deep.*", path_unmatch: "*.er", mapping: { type: "double" } },
    { match_mapping_type: "long", mapping: { type: pick(["float", "keyword"]) } },
    {
      match: "new_(word|flag)",
      match_pattern: "regex",
      mapping: { type: "{dynamic_type}", fields: { "{name}": { type: "keyword" } } },
    },
    { match_mapping_type: "date", mapping: pick([{ type: "date_nanos" }, { store: true }]) },
  ].filter(() => below(3) === 0);
  const detection = pick<JsonObject>([
    {},
    {},
    { date_detection: false },
    { dynamic_date_formats: ["dd.MM.yyyy"] },
  ]);
  // Date math needs a date field.
  const time =
    Object.keys(detection).length === 0 ? [] : [{ match: "new_time", mapping: { type: "date" } }];
  return {
    ...detection,

    dynamic_templates: [...time, ...templates].map((template, at) => ({ [`t${at}`]: template })),
  };
}

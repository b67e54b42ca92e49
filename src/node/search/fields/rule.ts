/** Reads the mapping of a field with values. The masters have validated it. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import {
  type DateFormat,
  dateFormatOf,
  defaultDateFormat,
} from "../../../common/dates/date-format.js";
import { alternativesOf } from "../../../common/dates/date-formats.js";
import { type Analyzer, type Analyzers, legacyAnalyzerName } from "../words/analyzers.js";
import type { Normalizer, Unsupported } from "../words/analyzers.js";
import { isScalar, type Scalar } from "./scalars.js";

/**
 * Values of different kinds have separate columns, even if their fields have the same name. `flat`
 * has the paths and values in a `flat_object`. `other` only shows that a document has the field.
 */
export type Kind =
  "text" | "keyword" | "number" | "date" | "nanos" | "boolean" | "ip" | "flat" | "other";

export interface ColumnName {
  readonly name: string;
  readonly kind: Kind;
  /** If set, the column has only some strings or words of a field. No segment stores it. */
  readonly subset?: Subset;
}

export interface Subset {
  /** A guessed number, date or address, or a text with `fielddata`. */
  readonly field: Rule;
  /**
   * `digits` are the strings that fit a number. An unmapped path stores them only as text. `words`
   * are those of the text, as keywords.
   */
  readonly is: "misfits" | "digits" | "words";
}

const typesOfKinds: readonly (readonly [Kind, string])[] = [
  ["text", "text match_only_text search_as_you_type"],
  ["keyword", "keyword wildcard constant_keyword"],
  ["number", "long integer short byte unsigned_long double float half_float scaled_float"],
  ["date", "date"],
  ["nanos", "date_nanos"],
  ["boolean", "boolean"],
  ["ip", "ip"],
  ["flat", "flat_object"],
];

export const kindsOfTypes: ReadonlyMap<string, Kind> = new Map(
  typesOfKinds.flatMap(([kind, types]) => types.split(" ").map((type) => [type, kind] as const)),
);

export interface Rule extends ColumnName {
  readonly type: string;
  readonly json: JsonObject;
  /** A guessed field rejects no value, and rounds no number. */
  readonly isGuessed: boolean;
  readonly coerces: boolean;
  readonly ignoresMalformed: boolean;
  /** Unlike the option of a field, `index.mapping.ignore_malformed` covers all types and objects. */
  readonly ignoresAllMisfits: boolean;
  readonly lengthMax: number;
  readonly nullValue: Scalar | undefined;
  readonly multiFields: readonly Rule[];
  readonly copyTargets: readonly string[];
  /** True if the field or one of its multi-fields has n-grams. */
  readonly makesGrams: boolean;
  /** For the kind `other`: the part of the mapping that searches do not support. */
  readonly problem?: string;
  readonly analyzers?: Readonly<Record<"index" | "search" | "phrase", Analyzer>>;
  readonly normalizer?: Normalizer;
  readonly format?: string;
  readonly dates?: DateFormat;
  /** For a guessed date: the rule without the other formats that the mapping detects. */
  readonly withOwnFormat?: Rule;
}

export interface RuleContext {
  readonly analyzers: Analyzers;
  readonly settings: Readonly<Record<string, string>>;
  readonly isConverted: boolean;
  /** The formats in which a string without a mapping counts as a date. */
  readonly detectedFormats: readonly string[];
}

export function ruleOf(
  name: string,
  json: JsonObject,
  isGuessed: boolean,
  context: RuleContext,
): Rule {
  const type = textOf(json["type"]) ?? "undefined";
  const option = (key: string): string =>
    textOf(json[key]) ?? context.settings[`index.mapping.${key}`] ?? "";
  const rule: Rule = {
    name,
    kind: kindsOfTypes.get(type) ?? "other",
    type,
    json,
    isGuessed,
    // Format 1 ignored the setting of the index, so its documents can rely on coercion.
    coerces: (context.isConverted ? textOf(json["coerce"]) : option("coerce")) !== "false",
    ignoresMalformed: option("ignore_malformed") === "true",
    ignoresAllMisfits:
      // Release 0.7 only stored this type, and so accepted any value.
      type === "search_as_you_type" ||
      (context.settings["index.mapping.ignore_malformed"] === "true" &&
        option("ignore_malformed") === "true"),
    lengthMax: Number(textOf(json["ignore_above"]) ?? Infinity),
    nullValue: isScalar(json["null_value"]) ? json["null_value"] : undefined,
    multiFields: membersOf(json["fields"]).map(([key, field]) =>
      ruleOf(`${name}.${key}`, field, isGuessed, context),
    ),
    makesGrams: false,
    copyTargets: [json["copy_to"] ?? []].flat().flatMap((target) => textOf(target) ?? []),
  };
  const details = detailsOf(rule, context);
  const makesGrams = [details.analyzers?.index, ...rule.multiFields].some((one) => one?.makesGrams);
  return { ...rule, ...details, makesGrams, ...("problem" in details && { kind: "other" }) };
}

export function membersOf(value: unknown): [string, JsonObject][] {
  return Object.entries(isJsonObject(value) ? value : {}).filter(
    (entry): entry is [string, JsonObject] => isJsonObject(entry[1]),
  );
}

/** Returns a parameter as text, because a template can have `"false"` for `false`. */
export function textOf(parameter: unknown): string | undefined {
  return isScalar(parameter) ? String(parameter) : undefined;
}

/** Returns `true` or `mixed` for a guessed field. */
export function guessMarkOf({ meta }: JsonObject): string | undefined {
  const mark = isJsonObject(meta) ? meta["guessed"] : undefined;
  return mark === "true" || mark === "mixed" ? mark : undefined;
}

/** Returns the rule for sorting and aggregating by the words of a text, if its mapping allows that. */
export function fielddataOf(field: Rule): Rule | undefined {
  const { kind, json } = field;
  const isAllowed = textOf(json["fielddata"]) === "true" && !("fielddata_frequency_filter" in json);
  if (kind !== "text" || !isAllowed) return undefined;
  return { ...field, kind: "keyword", subset: { field, is: "words" } };
}

export function isDate({ kind }: ColumnName): boolean {
  return kind === "date" || kind === "nanos";
}

function detailsOf(rule: Rule, context: RuleContext): Partial<Rule> {
  const { kind, type, json } = rule;
  if (kind === "other") return { problem: `the type [${type}]` };
  if (kind === "text") return analyzersOf(json, context);
  if (isDate(rule)) return datesOf(rule, context);
  const name = textOf(json["normalizer"]) ?? "default";
  if (name === "default" || (name === "standard" && context.isConverted)) return {};
  const normalizer = context.analyzers.normalizer(name);
  return "problem" in normalizer ? normalizer : { normalizer };
}

function datesOf({ name, json, isGuessed }: Rule, context: RuleContext): Partial<Rule> {
  const own = textOf(json["format"]) ?? defaultDateFormat;
  const locale = textOf(json["locale"]) ?? "";
  const hasNames = alternativesOf(own).some((one) => /MMM|LLL|E|\ba\b/.test(one));
  if (hasNames && !/^(en([-_]|$)|root$|$)/i.test(locale)) {
    return { problem: `the locale [${locale}]` };
  }
  const formats = isGuessed ? [own, ...context.detectedFormats] : [own];
  const format = [...new Set(formats.flatMap(alternativesOf))].join("||");
  const dates = dateFormatOf(format);
  if (dates === undefined) return { problem: `the date format [${own}]` };
  return { format, dates, ...(isGuessed && { withOwnFormat: ruleOf(name, json, false, context) }) };
}

function analyzersOf(json: JsonObject, context: RuleContext): Partial<Rule> {
  if (textOf(json["index"]) === "false") return { problem: "[index: false]" };
  const defined = (name: string): string | undefined =>
    context.analyzers.isDefined(name) ? name : undefined;
  const indexName = textOf(json["analyzer"]);
  const own = textOf(json["search_analyzer"]) ?? (indexName === "default" ? undefined : indexName);
  const searchName = own ?? defined("default_search");
  const phraseName =
    textOf(json["search_quote_analyzer"]) ?? own ?? defined("default_search_quoted");
  const index = analyzerOf(indexName, context);
  const search = analyzerOf(searchName, context);
  const phrase = analyzerOf(phraseName ?? searchName, context);
  if ("problem" in index) return index;
  if ("problem" in search) return search;
  return "problem" in phrase ? phrase : { analyzers: { index, search, phrase } };
}

function analyzerOf(given: string | undefined, context: RuleContext): Analyzer | Unsupported {
  const { analyzers, isConverted } = context;
  const name = given ?? "default";
  const standard = analyzers.analyzer("standard");
  const found =
    name === "default" && !analyzers.isDefined(name) ? standard : analyzers.analyzer(name);
  if (!isConverted || !/^(standard|default(_search(_quoted)?)?)$/.test(name)) return found;
  const signatureOf = (one: Analyzer | Unsupported): string =>
    "problem" in one ? one.problem : one.signature;
  return signatureOf(found) === signatureOf(standard)
    ? analyzers.analyzer(legacyAnalyzerName)
    : found;
}

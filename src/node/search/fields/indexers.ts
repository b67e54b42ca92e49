/**
 * Decides which columns get a value of a source. The decision depends only on the mapping, the path
 * and the shape of the value. So the paths and shapes of a segment show if its columns are current.
 */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { fieldNameLengthMax, flatPathLengthMax } from "../limits.js";
import type { Analyzer } from "../words/analyzers.js";
import { fitsGramsShare } from "./grams-budget.js";
import { defaultText, type Detected } from "./guesses.js";
import { digestOf } from "./index-rules.js";
import { type Key, keyOfText } from "./keys.js";
import { type Mapping, withMultiFields } from "./mapping.js";
import { type ColumnName, type Rule, textOf } from "./rule.js";
import { isScalar, type Scalar } from "./scalars.js";
import { isNumeric, keyOf, valuesVersion } from "./values.js";

/**
 * `digits` is a string with a number. An `object` is read member by member, and a `whole` is an
 * object that counts as one value.
 */
export type Shape = "string" | "digits" | "number" | "boolean" | "null" | "object" | "whole";

export interface Indexer {
  readonly column: ColumnName;
  /** Equal signatures mean equal results. */
  readonly signature: string;
  /** Like {@link keyOf}, but can return several keys. */
  readonly convert: (value: unknown, source: JsonObject) => Key | readonly Key[] | null | undefined;
  readonly analyzer?: Analyzer | undefined;
  /** True if a value that does not fit lists the field in `_ignored`. */
  readonly listsMisfits: boolean;
}

export const ignoredColumn: ColumnName = { name: "_ignored", kind: "keyword" };

export function shapeOf(value: Scalar | null): Shape {
  if (typeof value === "string") return isNumeric(value) ? "digits" : "string";
  if (value === null) return "null";
  return typeof value === "boolean" ? "boolean" : "number";
}

export function columnIdOf({ name, kind }: ColumnName): string {
  return `${kind}:${name}`;
}

export function indexersOf(mapping: Mapping, path: string, shape: Shape): Indexer[] {
  if (shape === "object") return [];
  const paths = shape === "whole" ? [path] : [path, ...mapping.copyTargetsOf(path)];
  return paths.flatMap((one) => ownIndexersOf(mapping, one, shape));
}

function ownIndexersOf(mapping: Mapping, path: string, shape: Shape): Indexer[] {
  const field = mapping.fieldAt(path);
  if (field.is === "stored") return [];
  if (field.is === "value") return valueIndexersOf(mapping, field.rule, path, shape);
  if (shape === "null" || shape === "whole") return [];
  if (field.is === "object" && !field.isGuessed) return [misfitOf({ name: path, kind: "other" })];
  const guessed = detectedOf(mapping, shape).map((detected) => mapping.guess(path, detected));
  const rules = [
    ...guessed,
    ...guessed.slice(0, 1).flatMap((one) => fallbacksOf(mapping, one, shape)),
  ];
  return distinctIndexersOf(mapping, rules, shape);
}

function valueIndexersOf(mapping: Mapping, rule: Rule, path: string, shape: Shape): Indexer[] {
  if (rule.kind === "flat") return flatIndexersOf(rule, path.slice(rule.name.length));
  if (rule.name === path) {
    return distinctIndexersOf(mapping, [rule, ...fallbacksOf(mapping, rule, shape)], shape);
  }
  if (shape === "null") return [];
  return [rule.kind === "other" ? indexerOf(mapping, rule, shape) : misfitOf(rule)];
}

/** Returns the types that a value without a mapping can have. */
function detectedOf({ guesses }: Mapping, shape: Shape): Detected[] {
  if (shape === "boolean") return [{ type: "boolean" }];
  if (shape === "number" || (shape === "digits" && guesses.detectsNumbers))
    return [{ type: "long" }];
  const [format] = shape === "string" ? guesses.dateFormats : [];
  return format === undefined
    ? [{ type: "string" }]
    : [{ type: "string" }, { type: "date", format }];
}

/** A value of a guessed field is also indexed by its JSON type. Each value fits a keyword. */
function fallbacksOf(mapping: Mapping, { name, kind, isGuessed }: Rule, shape: Shape): Rule[] {
  if (!isGuessed || kind === "keyword" || kind === "other" || shape === "null") return [];
  if (shape === "number") return [mapping.guessedRule(name, { type: "long" })];
  if (shape === "boolean") return [mapping.guessedRule(name, { type: "boolean" })];
  return kind === "text" ? [] : [mapping.guessedRule(name, defaultText)];
}

/** Of several rules for one column, the first one counts. */
export function distinctIndexersOf(
  mapping: Mapping,
  rules: readonly Rule[],
  shape: Shape,
): Indexer[] {
  const indexers = new Map<string, Indexer>();
  for (const rule of rules.flatMap(withMultiFields)) {
    const id = columnIdOf(rule);
    if (indexers.has(id) || (shape === "null" && rule.nullValue === undefined)) continue;
    indexers.set(id, indexerOf(mapping, rule, shape));
  }
  return [...indexers.values()];
}

/** Unlike a new `valuesVersion`, these rebuild only the columns that they affect. */
function correctionsOf({ isGuessed, type, format = "" }: Rule): string[] {
  if (format.includes("VV")) return ["regions"];
  return !isGuessed && type.endsWith("long") ? ["exact decimals"] : [];
}

function indexerOf(mapping: Mapping, rule: Rule, shape: Shape): Indexer {
  const { kind, isGuessed, json, format } = rule;
  const analyzer = analyzerOf(mapping, rule);
  const parts = [
    valuesVersion,
    isGuessed && kind === "number" ? "exact" : rule.type,
    kind === "number" && rule.coerces,
    rule.lengthMax,
    rule.nullValue,
    json["scaling_factor"] ?? json["value"],
    shape === "string" ? format?.replace(/\|\|epoch_\w+/g, "") : format,
    (analyzer ?? rule.normalizer)?.signature,
    analyzer?.positionGap,
    ...correctionsOf(rule),
  ];
  const grams =
    isGuessed && rule.analyzers?.index.makesGrams === true ? rule.analyzers.index : undefined;
  if (grams !== undefined) parts.push("limited n-grams");
  const convert: Indexer["convert"] = (value, source) => {
    const key = keyOf(rule, value);
    if (grams === undefined || typeof key !== "string") return key;
    return fitsGramsShare(grams, key, source) ? key : undefined;
  };
  return {
    column: rule,
    signature: JSON.stringify(parts),
    convert,
    analyzer,
    listsMisfits: !isGuessed || grams !== undefined,
  };
}

function analyzerOf(
  { isConverted, legacySignature }: Mapping,
  { analyzers, json }: Rule,
): Analyzer | undefined {
  if (analyzers === undefined) return undefined;
  const { index } = analyzers;
  // Format 1 ignored the options below, and a conversion must not change the hits.
  if (isConverted && index.signature === legacySignature) return index;
  const gap = Number(textOf(json["position_increment_gap"]) ?? -1);
  const isOnce = json["index_options"] === "docs" && json["type"] === "text" && !isConverted;
  return {
    signature: isOnce ? `${index.signature} once in a document` : index.signature,
    positionGap: gap >= 0 ? gap : index.positionGap,
    countsOnce: isOnce,
    analyze: (text, onWord) => index.analyze(text, onWord),
  };
}

/** For a value where the mapping has an object, and the other way round. */
function misfitOf({ name }: ColumnName): Indexer {
  const column = { name, kind: "other" } as const;
  return { column, signature: "misfit", convert: () => undefined, listsMisfits: true };
}

/**
 * Returns the start of the keys for a path such as `.a.b` in a `flat_object`. The keys with the
 * empty path have all values. The end of a long path is replaced, because each value repeats it.
 */
export function flatStartOf(path: string): Key {
  const isLong = path.length > flatPathLengthMax;
  return keyOfText(`${isLong ? path.slice(0, flatPathLengthMax) + digestOf(path) : path}\0`);
}

function flatIndexersOf(rule: Rule, innerPath: string): Indexer[] {
  const convert = (value: unknown): Key[] | undefined => {
    if (innerPath === "" && isScalar(value)) return undefined;
    const keys = new Set<Key>();
    addFlatKeys(keys, innerPath, flatStartOf(innerPath), value);
    return [...keys];
  };
  return [
    { column: rule, signature: `flat ${valuesVersion}`, convert, listsMisfits: !rule.isGuessed },
  ];
}

function addFlatKeys(keys: Set<Key>, path: string, start: Key, value: unknown): void {
  if (isScalar(value)) {
    const key = keyOfText(String(value));
    keys.add(`\0${key}`).add(start + key);
  } else if (Array.isArray(value)) {
    for (const element of value) addFlatKeys(keys, path, start, element);
  } else if (isJsonObject(value)) {
    for (const [name, member] of Object.entries(value)) {
      // No query can name a longer path.
      const inner = `${path}.${name}`.slice(0, fieldNameLengthMax);
      addFlatKeys(keys, inner, flatStartOf(inner), member);
    }
  }
}

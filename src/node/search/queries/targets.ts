/** Finds the columns that a name in a query stands for. */
import { defaultText, type Detected } from "../fields/guesses.js";
import { flatStartOf, ignoredColumn } from "../fields/indexers.js";
import type { Key } from "../fields/keys.js";
import { type Field, isUnmapped, type Mapping } from "../fields/mapping.js";
import { type ColumnName, type Rule, textOf } from "../fields/rule.js";
import { fieldNameLengthMax } from "../limits.js";
import { fieldError } from "./syntax.js";
import { rememberedByName } from "../fields/remembered.js";

export interface QueryContext {
  readonly mapping: Mapping;
  readonly nowMs: number;
  /** True if a present document has a value in the column. */
  readonly hasValues: (column: ColumnName) => boolean;
  /** The value of the field `_index`. */
  readonly indexName?: string | undefined;
  readonly unmapped?: () => UnmappedFields;
}

/** The paths in the documents that the mapping has no type for. */
export interface UnmappedFields {
  /** A pattern finds each of these as a separate field. */
  readonly names: readonly string[];
  /** Empty unless many paths are outside the mapping. `names` then omits those. */
  readonly standIns: readonly Rule[];
  /** True if the stand-ins have a path that passes this test. */
  readonly hasPath: (test: (path: string) => boolean) => boolean;
}

export interface Target {
  readonly rule: Rule;
  /** For a guessed field: the columns that have its values by their JSON types. */
  readonly fallbacks: readonly Rule[];
  /** For a path in a `flat_object`: the start of its keys. */
  readonly keyStart?: Key;
}

export const metadataNames: readonly string[] = [
  "_id",
  "_index",
  "_routing",
  "_seq_no",
  "_version",
  "_source",
];

/** Returns undefined if the name has no values. @throws RequestError if it is unsupported */
export function targetOf(given: string, context: QueryContext): Target | undefined {
  const { mapping } = context;
  const name = realNameOf(given, mapping);
  if (name === undefined) return undefined;
  if (name === ignoredColumn.name) {
    return { rule: mapping.guessedRule(name, { type: "keyword" }), fallbacks: [] };
  }
  const field = mapping.fieldAt(name);
  if (field.is === "value" && field.rule.kind === "flat") {
    return {
      rule: field.rule,
      fallbacks: [],
      keyStart: flatStartOf(name.slice(field.rule.name.length)),
    };
  }
  const rule = mapping.multiField(name) ?? ruleAt(name, field, context);
  const problem = rule === undefined ? problemAt(field) : rule.problem;
  if (problem !== undefined) {
    throw fieldError(`cannot search field [${name}]: searches do not support ${problem}`);
  }
  return rule && { rule, fallbacks: rule.isGuessed ? fallbacksOf(rule, context) : [] };
}

/** For a name without a rule. */
function problemAt(field: Field): string | undefined {
  if (field.is === "stored") return field.problem;
  const hasShingles = field.is === "value" && field.rule.type === "search_as_you_type";
  return hasShingles ? "the inner fields of the type [search_as_you_type]" : undefined;
}

/** Follows an alias. Returns undefined for a name that no field can have. */
export function realNameOf(given: string, mapping: Mapping): string | undefined {
  if (metadataNames.includes(given)) {
    throw fieldError(`this query does not support the metadata field [${given}]`);
  }
  if (given.length > 2 * fieldNameLengthMax) return undefined;
  const field = mapping.fieldAt(given);
  const isAlias = field.is === "value" && field.rule.type === "alias" && field.rule.name === given;
  return isAlias ? textOf(field.rule.json["path"]) : given.toWellFormed();
}

/** Without a mapping, the shard uses the first type of which it has a value. */
function ruleAt(
  name: string,
  field: Field,
  { mapping, hasValues }: QueryContext,
): Rule | undefined {
  if (field.is === "value") {
    const { rule } = field;
    return rule.name === name || (rule.kind === "other" && rule.type !== "alias")
      ? rule
      : undefined;
  }
  const parent = name.slice(0, Math.max(0, name.lastIndexOf(".")));
  // A string in place of a guessed object has its `.keyword`, even if the object is not dynamic.
  if (!isUnmapped(field) && !isUnmapped(mapping.fieldAt(parent))) return undefined;
  const around =
    parent === "" ? [] : [...guessesFor(parent, mapping), mapping.guessedRule(parent, defaultText)];
  const inner = around.flatMap(({ multiFields }) => multiFields).filter((one) => one.name === name);
  return [...inner, ...guessesFor(name, mapping), ...jsonRulesOf(mapping, name)].find(hasValues);
}

function guessesFor(name: string, mapping: Mapping): Rule[] {
  const formats = mapping.rules.format === 1 ? [] : mapping.guesses.dateFormats.slice(0, 1);
  const dates = formats.map((format): Detected => ({ type: "date", format }));
  const others = (["long", "boolean", "string"] as const).map((type) => ({ type }));
  return [...dates, ...others].map((detected) => mapping.guess(name, detected));
}

const jsonRulesOf = rememberedByName((mapping, name): readonly Rule[] =>
  [{ type: "long" }, { type: "boolean" }, defaultText].map((json) =>
    mapping.guessedRule(name, json),
  ),
);

function fallbacksOf({ name, kind }: Rule, { mapping, hasValues }: QueryContext): Rule[] {
  return jsonRulesOf(mapping, name).filter((rule) => rule.kind !== kind && hasValues(rule));
}

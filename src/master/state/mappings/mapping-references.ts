/** Checks a mapping against the settings of its index: analyzers and limits. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { entriesOf } from "../../../common/base/large-json.js";
import type { Steps } from "../../../common/base/steps.js";
import { illegalArgument, mappingError, textOf, words } from "./field-types.js";
import { isGroup, type MappingTree, propertiesOf, typeOf } from "./mapping.js";

type Settings = Readonly<Record<string, string>>;

/**
 * Names that need no definition in the settings, including names that plugins and data nodes
 * provide.
 */
const builtIn: Readonly<Record<"analyzer" | "normalizer" | "similarity", ReadonlySet<string>>> = {
  analyzer: new Set(
    words(`arabic armenian basque bengali brazilian bulgarian catalan chinese cjk classic czech
    danish default default_search dutch english estonian fingerprint finnish french galician german
    greek hindi hungarian icu_analyzer indonesian irish italian jieba keyword kuromoji latvian
    lithuanian multilingual nori norwegian pattern persian polish portuguese quidditch_0_6 romanian
    russian search simple smartcn snowball sorani spanish standard stop swedish thai turkish
    ukrainian whitespace`),
  ),
  normalizer: new Set(["default", "lowercase"]),
  similarity: new Set(["BM25", "boolean", "default"]),
};

interface NamedField {
  readonly name: string;
  readonly field: JsonObject;
}

export function* allFields(parent: JsonObject, path = ""): Generator<NamedField, undefined> {
  const { fields } = parent;
  const own = propertiesOf(parent);
  const children = fields === undefined ? own : { ...own, ...propertiesOf({ properties: fields }) };
  for (const [shortName, field] of entriesOf(children)) {
    const name = `${path}${shortName}`;
    yield { name, field };
    yield* allFields(field, `${name}.`);
  }
}

/** @throws MasterError if a field uses an undefined analyzer, normalizer or similarity. */
export function* requireDefined(mapping: MappingTree, settings: Settings): Steps<void> {
  const keys = Object.keys(settings);
  const defined = new Set<string>();
  const isDefined = (kind: keyof typeof builtIn, name: unknown): boolean => {
    if (name === undefined || builtIn[kind].has(textOf(name))) return true;
    const group = kind === "similarity" ? kind : `analysis.${kind}`;
    const start = `index.${group}.${textOf(name)}.`;
    if (!defined.has(start) && keys.some((key) => key.startsWith(start))) defined.add(start);
    return defined.has(start);
  };
  for (const { name, field } of allFields(mapping)) {
    yield;
    const analyzers = ["analyzer", "search_analyzer", "search_quote_analyzer"];
    const unknown = analyzers.map((key) => field[key]).find((one) => !isDefined("analyzer", one));
    if (unknown !== undefined) {
      const text = `analyzer [${textOf(unknown)}] has not been configured in mappings`;
      throw illegalArgument(text);
    }
    const { normalizer, similarity } = field;
    if (typeOf(field) === "keyword" && !isDefined("normalizer", normalizer)) {
      throw mappingError(`normalizer [${textOf(normalizer)}] not found for field [${name}]`);
    }
    if (!isDefined("similarity", similarity)) {
      throw mappingError(`Unknown Similarity type [${textOf(similarity)}] for field [${name}]`);
    }
  }
}

/**
 * If the index has no `index.mapping.*.limit` settings, only the fixed limits in limits.ts apply.
 *
 * @throws MasterError `invalid_argument`
 */
export function* requireWithinLimits(mapping: MappingTree, settings: Settings): Steps<void> {
  const limitOf = (name: string): number =>
    Number(settings[`index.mapping.${name}.limit`] ?? Infinity);
  const [total, depth, nested, length] = [
    limitOf("total_fields"),
    limitOf("depth"),
    limitOf("nested_fields"),
    limitOf("field_name_length"),
  ];
  if (Math.min(total, depth, nested, length) === Infinity) return;
  const fields: NamedField[] = [];
  for (const one of allFields(mapping)) {
    fields.push(one);
    yield;
  }
  if (fields.length > total) {
    throw illegalArgument(`Limit of total fields [${String(total)}] has been exceeded`);
  }
  const deep = fields.find(({ name, field }) => isGroup(field) && name.split(".").length >= depth);
  if (deep !== undefined) {
    const text = `Limit of mapping depth [${String(depth)}] has been exceeded`;
    throw illegalArgument(`${text} due to object field [${deep.name}]`);
  }
  if (fields.filter(({ field }) => typeOf(field) === "nested").length > nested) {
    throw illegalArgument(`Limit of nested fields [${String(nested)}] has been exceeded`);
  }
  const long = fields.find(({ name }) => name.slice(name.lastIndexOf(".") + 1).length > length);
  if (long === undefined) return;
  const text = `Field name [${long.name}] is longer than the limit of [${String(length)}] characters`;
  throw illegalArgument(text);
}

/**
 * Parses mappings in OpenSearch's format, and combines the mappings of templates. The rules are
 * those of OpenSearch. These checks run before a command is proposed to the replicated log, so
 * changing them needs no feature version (versions.ts).
 */
import { canonicalJson, isJsonObject, type JsonObject } from "../base/canonical-json.js";
import { MasterError } from "../base/errors.js";
import { checkedField, isFieldType, mappingError, textOf, unsupported } from "./field-types.js";
import { checkedRootParameters, dynamicOf, parseFlagSetting } from "./document-parameters.js";
import { limits } from "./limits.js";
import {
  isGroup,
  mappingText,
  type MappingTree,
  mergeMappings,
  propertiesOf,
  toMappingTree,
  typeOf,
} from "./mapping.js";

/**
 * Returns the mapping as text for a command. The text has the form that OpenSearch returns: field
 * names with dots become nested fields, and parameters with their default are omitted.
 *
 * @throws MasterError `invalid_argument` with the type of OpenSearch's error
 */
export function parseMapping(given: unknown): string {
  if (!isJsonObject(given)) throw mappingError("mappings must be an object");
  if (mappingText(given) === undefined) {
    const max = String(limits.mappingDepthMax);
    throw mappingError(`mappings nest too deep; use at most ${max} levels`);
  }
  const text = mappingText({ ...checkedRootParameters(given), ...checkedGroup(given, true) });
  if (text === undefined) throw mappingError("a field name has too many dots");
  return text;
}

/**
 * Returns the mapping of a template. Earlier releases stored templates whose mappings {@link
 * parseMapping} rejects. Such a mapping is returned unchecked, with only its dotted names expanded.
 */
export function mappingOfTemplate(given: unknown): MappingTree {
  try {
    return toMappingTree(parseMapping(given));
  } catch {
    const text = isJsonObject(given) ? mappingText(expandDots(given)) : undefined;
    return text === undefined ? {} : toMappingTree(text);
  }
}

function expandDots(parent: JsonObject): JsonObject {
  const fields = new Map<string, JsonObject>();
  for (const [name, given] of Object.entries(propertiesOf(parent))) {
    const [head = name, ...rest] = name.split(".");
    const field = rest.reduceRight(nestUnder, expandDots(given));
    const known = fields.get(head);
    fields.set(head, known === undefined ? field : mergeDefinitions(head, known, field));
  }
  return fields.size === 0 ? parent : { ...parent, properties: Object.fromEntries(fields) };
}

/** Checks and normalizes the `properties` of a group (the root, an object or a nested field). */
function checkedGroup({ properties = {} }: Group, isRoot = false): JsonObject {
  if (Array.isArray(properties) && properties.length === 0) return {};
  if (!isJsonObject(properties)) {
    throw mappingError("properties must be a map type", "parse_exception");
  }
  const fields = new Map<string, JsonObject>();
  for (const [name, given] of Object.entries(properties)) {
    const [head = "", ...rest] = partsOf(name);
    if (isRoot && rest.length === 0 && metadataFields.has(head)) {
      throw mappingError(`Field [${head}] is defined more than once`);
    }
    const field = rest.reduceRight(nestUnder, checkedProperty(name, given));
    const known = fields.get(head);
    fields.set(head, known === undefined ? field : mergeDefinitions(head, known, field));
  }
  return fields.size === 0 ? {} : { properties: Object.fromEntries(fields) };
}

interface Group {
  readonly properties?: unknown;
}

const metadataFields = new Set([
  ...["_data_stream_timestamp", "_doc_count", "_field_names", "_id", "_ignored", "_index"],
  ...["_nested_path", "_routing", "_seq_no", "_source", "_version"],
]);

function partsOf(name: string): string[] {
  const parts = name.replace(/(?<=[^.])\.+$/, "").split(".");
  if (!parts.includes("")) return parts;
  throw mappingError("name cannot be empty string", "illegal_argument_exception");
}

function nestUnder(field: JsonObject, name: string): JsonObject {
  return { properties: Object.fromEntries([[name, field]]) };
}

/** A mapping can define a field twice, as with the names `a` and `a.b`, which both define `a`. */
function mergeDefinitions(name: string, known: JsonObject, field: JsonObject): JsonObject {
  const result = mergeMappings(nestUnder(known, name), nestUnder(field, name));
  if ("problem" in result) throw mappingError(result.problem, "illegal_argument_exception");
  return propertiesOf(result.merged)[name] ?? {};
}

function checkedProperty(name: string, given: unknown): JsonObject {
  if (!isJsonObject(given)) {
    throw mappingError(
      `Expected map for property [fields] on field [${name}] but got [${String(given)}]`,
    );
  }
  const { type: written, fields, ...others } = given as JsonObject & FieldHead;
  const isObject = others["properties"] !== undefined || others["enabled"] !== undefined;
  if (written === undefined && !isObject) {
    throw mappingError(`No type specified for field [${name}]`);
  }
  const type = textOf(written ?? "object");
  if (isGroup({ type })) return checkedObject(name, type, given);
  if (!isFieldType(type)) {
    throw mappingError(`No handler for type [${type}] declared on field [${name}]`);
  }
  if (fields === undefined) return checkedField(name, type, given);
  if (isEmptyCollection(fields)) return checkedField(name, type, { type, ...others });
  const field = checkedField(name, type, { type, ...others, fields });
  return { ...field, fields: checkedMultiFields(name, fields) };
}

/** PHP writes an empty object as an empty list. */
function isEmptyCollection(value: unknown): boolean {
  return (Array.isArray(value) || isJsonObject(value)) && Object.keys(value).length === 0;
}

interface FieldHead {
  readonly type?: unknown;
  readonly fields?: unknown;
}

const objectParameters = ["dynamic", "enabled", "include_in_parent", "include_in_root"];

function checkedObject(name: string, type: string, given: JsonObject): JsonObject {
  const known = ["type", "properties", ...objectParameters];
  const unknown = Object.entries(given).filter(([key]) => !known.includes(key));
  if (unknown.length > 0) throw unsupported(`Mapping definition for [${name}]`, unknown);
  const group = checkedGroup(given);
  const normalized = Object.entries(given).flatMap(([key, value]): [string, unknown][] => {
    if (key === "dynamic") return [[key, dynamicOf(value, name)]];
    if (!objectParameters.includes(key)) return [];
    const flag = parseFlagSetting(value, `${name}.${key}`);
    if (key === "enabled") return flag ? [] : [[key, flag]];
    return flag && type === "nested" ? [[key, flag]] : [];
  });
  const isTypeImplied = type === "object" && group["properties"] !== undefined;
  return { ...(isTypeImplied ? {} : { type }), ...Object.fromEntries(normalized), ...group };
}

function checkedMultiFields(name: string, given: unknown): JsonObject {
  if (!isJsonObject(given)) {
    throw mappingError(
      `expected map for property [fields] on field [${name}] but got [${String(given)}]`,
    );
  }
  const fields = Object.entries(given).map(([part, field]) => {
    if (part.includes(".")) {
      const text = `Field name [${part}] which is a multi field of [${name}] cannot contain '.'`;
      throw mappingError(text);
    }
    const { type, copy_to: target } = (isJsonObject(field) ? field : {}) as {
      readonly type?: unknown;
      readonly copy_to?: unknown;
    };
    if (type === undefined) throw mappingError(`no type specified for property [${part}]`);
    if (["object", "nested", "alias"].includes(textOf(type))) {
      throw mappingError(`Type [${textOf(type)}] cannot be used in multi field`);
    }
    if (target !== undefined) {
      const text = `[copy_to] may not be used to copy from a multi-field: [${name}.${part}]`;
      throw mappingError(text, "illegal_argument_exception");
    }
    return [part, checkedProperty(part, field)] as const;
  });
  return Object.fromEntries(fields);
}

/**
 * Returns a message if a field of type `alias` in `added` has an invalid target. `all` is the whole
 * mapping, including `added`.
 */
export function aliasProblem(added: MappingTree, all: MappingTree): string | undefined {
  for (const [name, field] of aliasesIn(added, "")) {
    const path = String(field["path"]);
    const start = `Invalid [path] value [${path}] for field alias [${name}]: an alias`;
    if (path === name) return `${start} cannot refer to itself.`;
    const target = fieldAt(all, path.split("."));
    if (target === undefined || isGroup(target)) {
      return `${start} must refer to an existing field in the mappings.`;
    }
    if (typeOf(target) === "alias") return `${start} cannot refer to another alias.`;
  }
  return undefined;
}

function* aliasesIn(
  parent: JsonObject,
  path: string,
): Generator<readonly [string, JsonObject], undefined> {
  for (const [name, field] of Object.entries(propertiesOf(parent))) {
    if (typeOf(field) === "alias") yield [path + name, field];
    yield* aliasesIn(field, `${path}${name}.`);
  }
  return undefined;
}

export function fieldAt(
  parent: JsonObject,
  [name = "", ...rest]: readonly string[],
): JsonObject | undefined {
  const { fields = {} } = parent as { readonly fields?: unknown };
  const below = { ...propertiesOf({ properties: fields }), ...propertiesOf(parent) };
  const field = Object.hasOwn(below, name) ? below[name] : undefined;
  return field === undefined || rest.length === 0 ? field : fieldAt(field, rest);
}

/**
 * Combines the mappings of two templates. Objects are merged field by field, `_meta` key by key,
 * and `dynamic_templates` by name. Any other value in `above` replaces the value in `below`.
 *
 * @throws MasterError `invalid_argument` if a field is `object` or `nested` in one mapping, and has
 * another type in the other.
 */
export function overlaid(below: MappingTree, above: MappingTree): MappingTree {
  return overlaidGroup(below, above, "");
}

function overlaidGroup(below: JsonObject, above: JsonObject, path: string): JsonObject {
  const fields = new Map(Object.entries(propertiesOf(below)));
  for (const [name, field] of Object.entries(propertiesOf(above))) {
    const old = fields.get(name);
    fields.set(name, old === undefined ? field : overlaidField(old, field, path + name));
  }
  const properties = fields.size === 0 ? {} : { properties: Object.fromEntries(fields) };
  return { ...below, ...above, ...joinedMetaAndTemplates(below, above), ...properties };
}

function overlaidField(old: JsonObject, field: JsonObject, path: string): JsonObject {
  if (!isGroup(old) && !isGroup(field)) return field;
  if (typeOf(old) === typeOf(field)) return overlaidGroup(old, field, `${path}.`);
  const text =
    `templates define field [${path}] with the types [${typeOf(old)}] and [${typeOf(field)}], ` +
    "which cannot be merged; use the same type in all of them";
  throw new MasterError("invalid_argument", text, { field: path });
}

function joinedMetaAndTemplates(
  below: { readonly _meta?: unknown; readonly dynamic_templates?: unknown },
  above: { readonly _meta?: unknown; readonly dynamic_templates?: unknown },
): JsonObject {
  const { _meta: lowerMeta, dynamic_templates: lower } = below;
  const { _meta: upperMeta, dynamic_templates: upper } = above;
  return {
    ...(isJsonObject(lowerMeta) && isJsonObject(upperMeta)
      ? { _meta: mergedMeta(upperMeta, lowerMeta) }
      : {}),
    ...(Array.isArray(lower) && Array.isArray(upper)
      ? { dynamic_templates: joinedByName(lower, upper) }
      : {}),
  };
}

/**
 * The first dynamic template that matches a field wins, so a template in `upper` takes the position
 * of the template with the same name in `lower`.
 */
function joinedByName(lower: readonly unknown[], upper: readonly unknown[]): readonly unknown[] {
  return [...new Map([...lower, ...upper].map((one) => [nameOf(one), one])).values()];
}

function nameOf(named: unknown): string | undefined {
  return isJsonObject(named) ? Object.keys(named)[0] : undefined;
}

/**
 * Merges two `_meta` values recursively, and prefers `value` in a conflict. Lists of objects with a
 * single key are merged by that key, and other lists are joined without duplicates.
 */
function mergedMeta(value: unknown, defaults: unknown): unknown {
  if (isJsonObject(value) && isJsonObject(defaults)) {
    const both = Object.entries(defaults).map(([key, fallback]) => {
      return [key, Object.hasOwn(value, key) ? mergedMeta(value[key], fallback) : fallback];
    });
    return { ...value, ...(Object.fromEntries(both) as JsonObject) };
  }
  if (!Array.isArray(value) || !Array.isArray(defaults)) return value;
  const [items, others] = [value, defaults] as [readonly unknown[], readonly unknown[]];
  if (![...items, ...others].every(hasSingleKey)) return distinct([...others, ...items]);
  const named = new Map(items.map((item) => [nameOf(item), item]));
  for (const other of others) {
    const name = nameOf(other);
    named.set(name, named.has(name) ? mergedMeta(named.get(name), other) : other);
  }
  return [...named.values()];
}

function hasSingleKey(value: unknown): boolean {
  return isJsonObject(value) && Object.keys(value).length === 1;
}

function distinct(items: readonly unknown[]): readonly unknown[] {
  const texts = items.map((item) => canonicalJson(item, limits.jsonDepthMax));
  return items.filter((_item, position) => texts.indexOf(texts[position]) === position);
}

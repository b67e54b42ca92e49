/**
 * Parses mappings in OpenSearch's format, and combines the mappings of templates. The rules are
 * those of OpenSearch. These checks run before a command is proposed to the replicated log, so
 * changing them needs no feature version (versions.ts).
 */
import {
  canonicalJson,
  isDeeperSteps,
  isJsonObject,
  type JsonObject,
} from "../../../common/base/canonical-json.js";
import { MasterError } from "../../../common/base/errors.js";
import { entriesOf, keysOf, objectSteps, objectOf } from "../../../common/base/large-json.js";
import { ownValue } from "../../../common/base/own-value.js";
import { filterSteps, mapSteps, type Steps } from "../../../common/base/steps.js";
import {
  checkedField,
  illegalArgument,
  isFieldType,
  mappingError,
  textOf,
  unsupported,
} from "./field-types.js";
import { checkedRootParameters, dynamicOf, parseFlagSetting } from "./document-parameters.js";
import { limits } from "../../../common/model/limits.js";
import {
  isGroup,
  mappingTextSteps,
  mappingTreeSteps,
  mergeMappings,
  propertiesOf,
  typeOf,
  multiFieldsOf,
  type MappingTree,
} from "./mapping.js";
import { markOf, withMark } from "./guess-marks.js";

/**
 * Returns the mapping as text for a command. The text has the form that OpenSearch returns: field
 * names with dots become nested fields, and parameters with their default are omitted.
 *
 * @throws MasterError `invalid_argument` with the type of OpenSearch's error
 */
export function* parseMapping(given: unknown): Steps<string> {
  if (!isJsonObject(given)) throw mappingError("mappings must be an object");
  yield;
  if (yield* isDeeperSteps(given, limits.jsonDepthMax)) {
    const max = String(limits.mappingDepthMax);
    throw mappingError(`mappings nest too deep; use at most ${max} levels`);
  }
  yield;
  const parameters = yield* checkedRootParameters(given);
  const text = yield* mappingTextSteps({ ...parameters, ...(yield* checkedGroup(given, true)) });
  if (text === undefined) throw tooManyDots();
  return text;
}

function tooManyDots(): MasterError {
  return mappingError("a field name has too many dots");
}

/**
 * Returns the mapping of a template. Earlier releases stored templates whose mappings {@link
 * parseMapping} rejects. Such a mapping is returned unchecked, with only its dotted names expanded.
 */
export function* mappingOfTemplate(given: unknown): Steps<MappingTree> {
  try {
    return yield* mappingTreeSteps(yield* parseMapping(given));
  } catch {
    const text = isJsonObject(given) ? yield* mappingTextSteps(expandDots(given)) : undefined;
    return text === undefined ? {} : yield* mappingTreeSteps(text);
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
  return fields.size === 0 ? parent : { ...parent, properties: objectOf(fields) };
}

/** Checks and normalizes the `properties` of a group (the root, an object or a nested field). */
function* checkedGroup({ properties = {} }: JsonObject, isRoot = false): Steps<JsonObject> {
  if (Array.isArray(properties) && properties.length === 0) return {};
  if (!isJsonObject(properties)) {
    throw mappingError("properties must be a map type", "parse_exception");
  }
  const fields: [string, JsonObject][] = [];
  for (const [name, given] of entriesOf(properties)) {
    const [head = "", ...rest] = partsOf(name);
    if (isRoot && rest.length === 0 && metadataFields.has(head)) {
      throw mappingError(`Field [${head}] is defined more than once`);
    }
    fields.push([head, rest.reduceRight(nestUnder, yield* checkedProperty(name, given))]);
    yield;
  }
  return fields.length === 0 ? {} : yield* groupOf(fields, "");
}

/** A mapping can define a field twice, as with the names `a` and `a.b`, which both define `a`. */
function* groupOf(
  fields: readonly (readonly [string, JsonObject])[],
  path: string,
): Steps<JsonObject> {
  const definitions = new Map<string, JsonObject[]>();
  for (const [name, field] of fields) {
    const known = definitions.get(name);
    if (known === undefined) definitions.set(name, [field]);
    else known.push(field);
  }
  const merged: [string, JsonObject][] = [];
  for (const [name, all] of definitions) {
    merged.push([name, all.length === 1 ? (all[0] ?? {}) : yield* mergedField(path + name, all)]);
  }
  return { properties: yield* objectSteps(merged) };
}

/** Each merge of two definitions copies all their fields, so there must be only a few such merges. */
function* mergedField(path: string, definitions: readonly JsonObject[]): Steps<JsonObject> {
  yield;
  if (definitions.length === 1) return definitions[0] ?? {};
  if (definitions.every((one) => keysOf(one).join() === "properties")) {
    const fields = yield* mapSteps(definitions, (one) => Object.entries(propertiesOf(one)));
    return yield* groupOf(fields.flat(), `${path}.`);
  }
  const middle = definitions.length >>> 1;
  const earlier = yield* mergedField(path, definitions.slice(0, middle));
  return mergeDefinitions(path, earlier, yield* mergedField(path, definitions.slice(middle)));
}

export const metadataFields: ReadonlySet<string> = new Set([
  "_data_stream_timestamp",
  "_doc_count",
  "_field_names",
  "_id",
  "_ignored",
  "_index",
  "_nested_path",
  "_routing",
  "_seq_no",
  "_source",
  "_version",
]);

function partsOf(name: string): string[] {
  const parts = name.replace(/(?<=[^.])\.+$/, "").split(".", limits.jsonDepthMax);
  if (parts.includes("")) throw illegalArgument("name cannot be empty string");
  if (parts.length === limits.jsonDepthMax) throw tooManyDots();
  return parts;
}

function nestUnder(field: JsonObject, name: string): JsonObject {
  return { properties: objectOf([[name, field]]) };
}

function mergeDefinitions(name: string, known: JsonObject, field: JsonObject): JsonObject {
  const result = mergeMappings(nestUnder(known, name), nestUnder(field, name));
  if ("problem" in result) throw illegalArgument(result.problem);
  return propertiesOf(result.merged)[name] ?? {};
}

function* checkedProperty(name: string, given: unknown): Steps<JsonObject> {
  if (!isJsonObject(given)) {
    throw mappingError(
      `Expected map for property [fields] on field [${name}] but got [${String(given)}]`,
    );
  }
  // Each type takes the mark of a guess, even if it has no parameter `meta`.
  const mark = markOf(given);
  if (mark !== undefined)
    return withMark(yield* checkedProperty(name, withMark(given, undefined)), mark);
  const { type: written, fields } = given;
  const isObject = given["properties"] !== undefined || given["enabled"] !== undefined;
  if (written === undefined && !isObject) {
    throw mappingError(`No type specified for field [${name}]`);
  }
  const type = textOf(written ?? "object");
  if (isGroup({ type })) return yield* checkedObject(name, type, given);
  if (!isFieldType(type)) {
    throw mappingError(`No handler for type [${type}] declared on field [${name}]`);
  }
  if (fields === undefined) return checkedField(name, type, given);
  if (isEmptyCollection(fields)) return checkedField(name, type, withoutMultiFields(given));
  const field = checkedField(name, type, given);
  return { ...field, fields: yield* checkedMultiFields(name, fields) };
}

function withoutMultiFields(field: JsonObject): JsonObject {
  return objectOf(Object.entries(field).filter(([key]) => key !== "fields"));
}

/** PHP writes an empty object as an empty list. */
export function isEmptyCollection(value: unknown): boolean {
  return (Array.isArray(value) || isJsonObject(value)) && keysOf(value).length === 0;
}

export const objectParameters: readonly string[] = [
  "dynamic",
  "enabled",
  "include_in_parent",
  "include_in_root",
];

function* checkedObject(name: string, type: string, given: JsonObject): Steps<JsonObject> {
  const known = ["type", "properties", ...objectParameters];
  const unknown = keysOf(given).filter((key) => !known.includes(key));
  if (unknown.length > 0) throw unsupported(`Mapping definition for [${name}]`, given, unknown);
  const group = yield* checkedGroup(given);
  const normalized = Object.entries(given).flatMap(([key, value]): [string, unknown][] => {
    if (key === "dynamic") return [[key, dynamicOf(value, name)]];
    if (!objectParameters.includes(key)) return [];
    const flag = parseFlagSetting(value, `${name}.${key}`);
    if (key === "enabled") return flag ? [] : [[key, flag]];
    return flag && type === "nested" ? [[key, flag]] : [];
  });
  const isTypeImplied = type === "object" && group["properties"] !== undefined;
  return { ...(isTypeImplied ? {} : { type }), ...objectOf(normalized), ...group };
}

function* checkedMultiFields(name: string, given: unknown): Steps<JsonObject> {
  if (!isJsonObject(given)) {
    throw mappingError(
      `expected map for property [fields] on field [${name}] but got [${String(given)}]`,
    );
  }
  const fields: [string, JsonObject][] = [];
  for (const [part, field] of entriesOf(given)) {
    if (part.includes(".")) {
      const text = `Field name [${part}] which is a multi field of [${name}] cannot contain '.'`;
      throw mappingError(text);
    }
    const { type, copy_to: target } = isJsonObject(field) ? field : {};
    if (type === undefined) throw mappingError(`no type specified for property [${part}]`);
    if (["object", "nested", "alias"].includes(textOf(type))) {
      throw mappingError(`Type [${textOf(type)}] cannot be used in multi field`);
    }
    if (target !== undefined) {
      const text = `[copy_to] may not be used to copy from a multi-field: [${name}.${part}]`;
      throw illegalArgument(text);
    }
    fields.push([part, yield* checkedProperty(part, field)]);
    yield;
  }
  return yield* objectSteps(fields);
}

/**
 * Returns a message if a field of type `alias` in `added` has an invalid target. `all` is the whole
 * mapping, including `added`.
 */
export function* aliasProblem(added: MappingTree, all: MappingTree): Steps<string | undefined> {
  for (const [name, field] of fieldsIn(added, "")) {
    yield;
    if (typeOf(field) !== "alias") continue;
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

function* fieldsIn(
  parent: JsonObject,
  path: string,
): Generator<readonly [string, JsonObject], undefined> {
  for (const [name, field] of entriesOf(propertiesOf(parent))) {
    yield [path + name, field];
    yield* fieldsIn(field, `${path}${name}.`);
  }
}

export function fieldAt(
  parent: JsonObject,
  [name = "", ...rest]: readonly string[],
): JsonObject | undefined {
  const groups = [propertiesOf(parent), propertiesOf(multiFieldsOf(parent))];
  const field = groups.find((group) => Object.hasOwn(group, name))?.[name];
  return field === undefined || rest.length === 0 ? field : fieldAt(field, rest);
}

/**
 * Combines the mappings of two templates. Objects are merged field by field, `_meta` key by key,
 * and `dynamic_templates` by name. Any other value in `above` replaces the value in `below`.
 *
 * @throws MasterError `invalid_argument` if a field is `object` or `nested` in one mapping, and has
 * another type in the other.
 */
export function overlaid(below: MappingTree, above: MappingTree): Steps<MappingTree> {
  return overlaidGroup(below, above, "");
}

function* overlaidGroup(below: JsonObject, above: JsonObject, path: string): Steps<JsonObject> {
  const lower = propertiesOf(below);
  const fields = [...entriesOf(lower)];
  for (const [name, field] of entriesOf(propertiesOf(above))) {
    const old = ownValue(lower, name);
    fields.push([name, old === undefined ? field : yield* overlaidField(old, field, path + name)]);
    yield;
  }
  const properties = fields.length === 0 ? {} : { properties: yield* objectSteps(fields) };
  return { ...below, ...above, ...(yield* joinedMetaAndTemplates(below, above)), ...properties };
}

function* overlaidField(old: JsonObject, field: JsonObject, path: string): Steps<JsonObject> {
  if (!isGroup(old) && !isGroup(field)) return field;
  if (typeOf(old) === typeOf(field)) return yield* overlaidGroup(old, field, `${path}.`);
  const text =
    `templates define field [${path}] with the types [${typeOf(old)}] and [${typeOf(field)}], ` +
    "which cannot be merged; use the same type in all of them";
  throw new MasterError("invalid_argument", text, { field: path });
}

function* joinedMetaAndTemplates(below: JsonObject, above: JsonObject): Steps<JsonObject> {
  const { _meta: lowerMeta, dynamic_templates: lower } = below;
  const { _meta: upperMeta, dynamic_templates: upper } = above;
  return {
    ...(isJsonObject(lowerMeta) && isJsonObject(upperMeta)
      ? { _meta: yield* mergedMeta(upperMeta, lowerMeta) }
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
  return isJsonObject(named) ? keysOf(named)[0] : undefined;
}

/**
 * Merges two `_meta` values recursively, and prefers `value` in a conflict. Lists of objects with a
 * single key are merged by that key, and other lists are joined without duplicates.
 */
function* mergedMeta(value: unknown, defaults: unknown): Steps<unknown> {
  if (isJsonObject(value) && isJsonObject(defaults)) {
    const members = yield* mapSteps(keysOf(value), (key) => [key, value[key]] as const);
    for (const [key, fallback] of entriesOf(defaults)) {
      members.push([
        key,
        Object.hasOwn(value, key) ? yield* mergedMeta(value[key], fallback) : fallback,
      ]);
      yield;
    }
    return yield* objectSteps(members);
  }
  if (!Array.isArray(value) || !Array.isArray(defaults)) return value;
  const [items, others] = [value, defaults] as [readonly unknown[], readonly unknown[]];
  const isNamed = items.every(hasSingleKey) && others.every(hasSingleKey);
  if (!isNamed) return yield* distinct(others.concat(items));
  const named = new Map(yield* mapSteps(items, (item) => [nameOf(item), item] as const));
  for (const other of others) {
    const name = nameOf(other);
    named.set(name, named.has(name) ? yield* mergedMeta(named.get(name), other) : other);
    yield;
  }
  return [...named.values()];
}

function hasSingleKey(value: unknown): boolean {
  return isJsonObject(value) && keysOf(value).length === 1;
}

function distinct(items: readonly unknown[]): Steps<readonly unknown[]> {
  const seen = new Set<string | undefined>();
  return filterSteps(items, (item) => {
    const text = canonicalJson(item, limits.jsonDepthMax);
    return !seen.has(text) && Boolean(seen.add(text));
  });
}

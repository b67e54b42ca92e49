/**
 * Mappings in their two formats. A mapping from gRPC is stored as {@link FieldMapping}s. A mapping
 * in OpenSearch's format is stored as JSON text, because it can have parameters that FieldMapping
 * lacks. This file converts between the formats, and merges new fields into a mapping.
 */
import {
  canonicalJson,
  canonicalJsonSteps,
  isJsonObject,
  type JsonObject,
} from "../../../common/base/canonical-json.js";
import { canonicalMembers, parsedMembers } from "../../../common/base/canonical-text.js";
import { parseJson, parseJsonSteps } from "../../../common/base/exact-number.js";
import {
  entriesOf,
  objectSteps,
  smallJsonLength,
  objectOf,
} from "../../../common/base/large-json.js";
import { ownValue } from "../../../common/base/own-value.js";
import { lastSteps, runToEnd, type Steps } from "../../../common/base/steps.js";
import { limits } from "../../../common/model/limits.js";
import type { FieldMapping, Mappings } from "../../../common/model/model.js";

export type MappingTree = JsonObject;

/** Returns the fields for gRPC clients, without parameters that {@link FieldMapping} lacks. */
export function toFieldMappings(mappings: Mappings): Readonly<Record<string, FieldMapping>> {
  return typeof mappings === "string" ? toFields(fieldsTreeOf(mappings)) : mappings;
}

export function toMappingTree(mappings: Mappings): MappingTree {
  return typeof mappings === "string" ? (parseJson(mappings) as MappingTree) : toTree(mappings);
}

/** Several checks of a request read the same mapping, and so do requests for many indices. */
const lastTree = lastSteps<MappingTree>();

/** Like {@link toMappingTree}, for a mapping that may be large. */
export function* mappingTreeSteps(mappings: Mappings): Steps<MappingTree> {
  yield;
  if (typeof mappings !== "string" || mappings.length <= smallJsonLength)
    return toMappingTree(mappings);
  return yield* lastTree([mappings], () => parseJsonSteps(mappings) as Steps<MappingTree>);
}

/** Like {@link toMappingTree}, but the result may lack all members except `properties`. */
export function fieldsTreeOf(mappings: Mappings): MappingTree {
  const mayHaveLargeMembers =
    typeof mappings === "string" && !mappings.startsWith('{"properties":');
  const members = mayHaveLargeMembers ? canonicalMembers(mappings, limits.jsonDepthMax) : undefined;
  return members === undefined ? toMappingTree(mappings) : parsedMembers(members, ["properties"]);
}

/** Returns undefined unless the mapping has patterns in `_source`. */
export function sourceFilterOf(
  mappings: Mappings,
): Record<"includes" | "excludes", string[]> | undefined {
  // The keys are sorted, so most mappings need no search.
  if (typeof mappings !== "string" || !mappings.startsWith('{"_')) return undefined;
  if (!/"(?:in|ex)cludes":/.test(mappings)) return undefined;
  const members = canonicalMembers(mappings, limits.jsonDepthMax);
  const { _source: source } = members
    ? parsedMembers(members, ["_source"])
    : toMappingTree(mappings);
  const patternsOf = (key: string): string[] =>
    isJsonObject(source) ? [source[key] ?? []].flat().map(String) : [];
  const filter = { includes: patternsOf("includes"), excludes: patternsOf("excludes") };
  return filter.includes.length + filter.excludes.length === 0 ? undefined : filter;
}

export function mappingTextSteps(tree: MappingTree): Steps<string | undefined> {
  return canonicalJsonSteps(tree, limits.jsonDepthMax);
}

/** Returns the text to store, or undefined if the mapping is nested too deeply. */
export function mappingText(tree: MappingTree): string | undefined {
  return canonicalJson(tree, limits.jsonDepthMax);
}

export function propertiesOf(parent: JsonObject): Readonly<Record<string, JsonObject>> {
  const { properties } = parent;
  return isJsonObject(properties) ? (properties as Readonly<Record<string, JsonObject>>) : {};
}

export function typeOf(field: JsonObject): string {
  const { type } = field;
  return typeof type === "string" ? type : "object";
}

/** A group is a field that contains other fields. */
export function isGroup(field: JsonObject): boolean {
  return ["object", "nested"].includes(typeOf(field));
}

export function toFields(parent: JsonObject): Readonly<Record<string, FieldMapping>> {
  const fields = Object.entries(propertiesOf(parent)).map(([name, field]) => {
    const { index = true, store = false, analyzer } = field;
    const mapping: FieldMapping = {
      type: typeOf(field),
      // OpenSearch accepts "false", too.
      index: String(index) !== "false",
      store: String(store) === "true",
      analyzer: typeof analyzer === "string" ? analyzer : "",
      properties: toFields(field),
    };
    return [name, mapping] as const;
  });
  return objectOf(fields);
}

function toTree(fields: Readonly<Record<string, FieldMapping>>): MappingTree {
  const entries = Object.entries(fields).map(([name, field]) => {
    const { type, index, store, analyzer, properties } = field;
    const parameters = {
      ...(type === "" ? {} : { type }),
      ...(index || isGroup({ type: type === "" ? "object" : type }) ? {} : { index }),
      ...(store ? { store } : {}),
      ...(analyzer === "" ? {} : { analyzer }),
      ...toTree(properties),
    };
    return [name, parameters] as const;
  });
  return entries.length === 0 ? {} : { properties: objectOf(entries) };
}

type Defaults = Readonly<Record<string, unknown>>;

/**
 * Defaults of the field parameters that are fixed, which means that they cannot change because
 * existing documents were indexed with them.
 */
const fixedFieldParameters: Defaults = {
  analyzer: "default",
  doc_values: true,
  format: "default",
  index: true,
  index_options: "default",
  normalizer: "none",
  similarity: "default",
  store: false,
  term_vector: "no",
};
const fixedObjectParameters: Defaults = { enabled: true };
const fixedRootParameters: Readonly<Record<string, Defaults>> = {
  _routing: { required: false },
  _source: { enabled: true },
};

/** {@link mergeSteps} reads only these members of a mapping, and `properties`. */
export const fixedRootKeys: readonly string[] = Object.keys(fixedRootParameters);

type Merged<T> = { readonly merged: T } | { readonly problem: string };

/**
 * Adds a mapping to the mapping of an index, with the rules of OpenSearch: fields are never
 * removed, and keep their type. The state machine calls this function, so a changed rule needs a
 * feature version (versions.ts).
 */
export function* mergeSteps(existing: MappingTree, added: MappingTree): Steps<Merged<MappingTree>> {
  for (const [name, defaults] of Object.entries(fixedRootParameters)) {
    if (added[name] === undefined) continue;
    const [was, is] = [existing[name] ?? {}, added[name] ?? {}] as [JsonObject, JsonObject];
    const problem = fixedProblem(name, { was, is, defaults });
    if (problem !== undefined) return { problem };
  }
  return yield* mergeGroup(existing, added, "");
}

export function mergeMappings(existing: MappingTree, added: MappingTree): Merged<MappingTree> {
  return runToEnd(mergeSteps(existing, added));
}

const fieldsPerStepCount = 128;

function* mergeGroup(
  existing: JsonObject,
  added: JsonObject,
  path: string,
): Steps<Merged<JsonObject>> {
  const was = propertiesOf(existing);
  const fields = [...entriesOf(was)];
  for (const [name, field] of entriesOf(propertiesOf(added))) {
    const old = ownValue(was, name);
    const result =
      old === undefined ? { merged: field } : yield* mergeField(old, field, `${path}${name}`);
    if ("problem" in result) return result;
    if (fields.push([name, result.merged]) % fieldsPerStepCount === 0) yield;
  }
  const properties = fields.length === 0 ? {} : { properties: yield* objectSteps(fields) };
  return { merged: { ...existing, ...added, ...properties } };
}

function* mergeField(old: JsonObject, field: JsonObject, path: string): Steps<Merged<JsonObject>> {
  const [was, is] = [typeOf(old), typeOf(field)];
  if (was !== is) {
    return { problem: `mapper [${path}] cannot be changed from type [${was}] to [${is}]` };
  }
  const defaults = isGroup(old) ? fixedObjectParameters : fixedFieldParameters;
  const problem = fixedProblem(path, { was: old, is: field, defaults });
  if (problem !== undefined) return { problem };
  if (isGroup(old)) return yield* mergeGroup(old, field, `${path}.`);
  if (old["fields"] === undefined && field["fields"] === undefined) return { merged: field };
  const multiFields = yield* mergeGroup(multiFieldsOf(old), multiFieldsOf(field), `${path}.`);
  if ("problem" in multiFields) return multiFields;
  const fields = propertiesOf(multiFields.merged);
  return { merged: Object.keys(fields).length === 0 ? field : { ...field, fields } };
}

/** Returns the multi-fields of a field as the `properties` of a group. */
export function multiFieldsOf({ fields = {} }: { readonly fields?: unknown }): JsonObject {
  return { properties: fields };
}

function fixedProblem(
  path: string,
  { was, is, defaults }: { was: JsonObject; is: JsonObject; defaults: Defaults },
): string | undefined {
  for (const name in defaults) {
    if (was[name] === is[name]) continue;
    const value = defaults[name];
    const [from, to] = [String(was[name] ?? value), String(is[name] ?? value)];
    if (from === to) continue;
    return (
      `Mapper for [${path}] conflicts with existing mapper: ` +
      `Cannot update parameter [${name}] from [${from}] to [${to}]`
    );
  }
  return undefined;
}

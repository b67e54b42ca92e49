/**
 * Applies the OpenAPI schema of a custom resource as Kubernetes does: drops unknown fields, fills
 * in defaults, and rejects invalid values. For the fake API server (model-server.ts).
 * An unknown keyword throws, so that a schema cannot use a feature that the fake lacks.
 */
import { isDeepStrictEqual } from "node:util";
import { isJsonObject, type JsonObject } from "../../../src/common/base/canonical-json.js";

export interface Schema {
  readonly type?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
  readonly required?: readonly string[];
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly [keyword: string]: unknown;
}

type Check = (limit: unknown, value: unknown) => boolean;

/** Each check returns true if `value` is valid. `limit` is the keyword's value in the schema. */
const checksByKeyword: Readonly<Record<string, Check>> = {
  minimum: (limit, value) => (value as number) >= (limit as number),
  maximum: (limit, value) => (value as number) <= (limit as number),
  minLength: (limit, value) => (value as string).length >= (limit as number),
  maxLength: (limit, value) => (value as string).length <= (limit as number),
  minItems: (limit, value) => (value as readonly unknown[]).length >= (limit as number),
  maxItems: (limit, value) => (value as readonly unknown[]).length <= (limit as number),
  maxProperties: (limit, value) => Object.keys(value as object).length <= (limit as number),
  enum: (limit, value) => (limit as readonly unknown[]).includes(value),
  pattern: (limit, value) => new RegExp(limit as string, "u").test(value as string),
};

/**
 * TypeScript versions of the CRDs' validation rules, keyed by their text in CEL (Common Expression
 * Language). A rule applies only to an update, and returns true if `self` may replace `old`.
 */
const transitionRules: Readonly<Record<string, (self: JsonObject, old: JsonObject) => boolean>> = {
  "self == oldSelf || self.position > oldSelf.position || (self.position == oldSelf.position && self.data == '')":
    (self, old) =>
      isDeepStrictEqual(self, old) ||
      (self["position"] as number) > (old["position"] as number) ||
      (self["position"] === old["position"] && self["data"] === ""),
  "self == oldSelf || self.position > oldSelf.position": (self, old) =>
    isDeepStrictEqual(self, old) || (self["position"] as number) > (old["position"] as number),
  "self.shards == oldSelf.shards": (self, old) => self["shards"] === old["shards"],
  "has(self.index) == has(oldSelf.index) && (!has(self.index) || self.index == oldSelf.index)": (
    self,
    old,
  ) => self["index"] === old["index"],
};

/** Known keywords that are not in `checksByKeyword`. They are handled separately or ignored. */
const otherKeywords: ReadonlySet<string> = new Set([
  "type",
  "properties",
  "items",
  "additionalProperties",
  "required",
  "default",
  "description",
  "format",
  "x-kubernetes-validations",
  "x-kubernetes-preserve-unknown-fields",
  "nullable",
  "x-kubernetes-list-type",
  "x-kubernetes-list-map-keys",
  "x-kubernetes-map-type",
]);

/** Returns the value as the server stores it: without unknown fields, and with defaults. */
export function prune(schema: Schema, value: unknown): unknown {
  if (schema["x-kubernetes-preserve-unknown-fields"] === true) return value;
  if (Array.isArray(value)) {
    const { items } = schema;
    return items === undefined ? value : value.map((item) => prune(items, item));
  }
  if (!isJsonObject(value)) return value;
  const { properties = {}, additionalProperties } = schema;
  const kept: Record<string, unknown> = {};
  for (const [name, field] of Object.entries(value)) {
    const fieldSchema = properties[name] ?? additionalProperties;
    if (typeof fieldSchema === "object") kept[name] = prune(fieldSchema, field);
    else if (fieldSchema === true) kept[name] = field;
  }
  for (const [name, fieldSchema] of Object.entries(properties)) {
    if (fieldSchema.default !== undefined && kept[name] === undefined)
      kept[name] = fieldSchema.default;
  }
  return kept;
}

/** Returns the first error in `value`, or undefined. `old` is the value before an update. */
export function validationError(
  schema: Schema,
  value: unknown,
  old: unknown,
  path = "",
): string | undefined {
  if (schema.type !== undefined && !isOfType(schema.type, value)) {
    return `${path}: Invalid value: ${path} in body must be of type ${schema.type}`;
  }
  for (const [keyword, limit] of Object.entries(schema)) {
    if (otherKeywords.has(keyword)) continue;
    const check = checksByKeyword[keyword];
    if (check === undefined)
      throw new Error(`the model of the API server does not know ${keyword}`);
    if (!check(limit, value)) return `${path}: Invalid value: ${path} in body: ${keyword}`;
  }
  const nestedError = Array.isArray(value)
    ? errorInItems(schema, value, path)
    : errorInFields(schema, value, old, path);
  return nestedError ?? transitionRuleError(schema, value, old, path);
}

function errorInItems(
  { items }: Schema,
  value: readonly unknown[],
  path: string,
): string | undefined {
  if (items === undefined) return undefined;
  return value
    .map((item, index) => validationError(items, item, undefined, `${path}[${String(index)}]`))
    .find((error) => error !== undefined);
}

function errorInFields(
  { required = [], properties = {} }: Schema,
  value: unknown,
  old: unknown,
  path: string,
): string | undefined {
  if (!isJsonObject(value)) return undefined;
  const prefix = path === "" ? "" : `${path}.`;
  const missing = required.find((name) => value[name] === undefined);
  if (missing !== undefined) return `${prefix}${missing}: Required value`;
  for (const [name, fieldSchema] of Object.entries(properties)) {
    if (value[name] === undefined) continue;
    const oldField = isJsonObject(old) ? old[name] : undefined;
    const error = validationError(fieldSchema, value[name], oldField, prefix + name);
    if (error !== undefined) return error;
  }
  return undefined;
}

function transitionRuleError(
  schema: Schema,
  value: unknown,
  old: unknown,
  path: string,
): string | undefined {
  const rules = (schema["x-kubernetes-validations"] ?? []) as readonly {
    readonly rule: string;
    readonly message?: string;
  }[];
  for (const { rule, message = `failed rule: ${rule}` } of rules) {
    const check = transitionRules[rule];
    if (check === undefined) throw new Error(`the model of the API server does not know ${rule}`);
    if (!isJsonObject(value) || !isJsonObject(old) || check(value, old)) continue;
    return `${path}: Invalid value: ${message}`;
  }
  return undefined;
}

function isOfType(type: string, value: unknown): boolean {
  if (type === "integer") return Number.isInteger(value);
  if (type === "array") return Array.isArray(value);
  return type === "object" ? isJsonObject(value) : typeof value === type;
}

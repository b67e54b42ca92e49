/**
 * Builders for the JSON schemas of request and response bodies. The schemas only describe routes in
 * `/_openapi.json`, and do not validate requests.
 */

export type Schema = Readonly<Record<string, unknown>>;

export const text: Schema = { type: "string" };
export const count: Schema = { type: "integer" };
export const figure: Schema = { type: "number" };
export const flag: Schema = { type: "boolean" };
export const open: Schema = { type: "object" };

/** Members whose names end with `?` are optional. Members that are not listed are allowed. */
export function object(members: Readonly<Record<string, Schema>>): Schema {
  const names = Object.keys(members);
  const entries = Object.entries(members).map(([name, schema]) => [name.replace("?", ""), schema]);
  const required = names.filter((name) => !name.endsWith("?"));
  return {
    type: "object",
    properties: Object.fromEntries(entries) as Schema,
    ...(required.length === 0 ? {} : { required }),
  };
}

/** Gives the same schema to each name in a list that is separated by spaces. */
export function all(schema: Schema, names: string): Readonly<Record<string, Schema>> {
  return Object.fromEntries(names.split(/\s+/).map((name) => [name, schema]));
}

export function listOf(items: Schema): Schema {
  return { type: "array", items };
}

export function mapOf(additionalProperties: Schema): Schema {
  return { type: "object", additionalProperties };
}

export function orNull(schema: Schema): Schema {
  return { ...schema, type: [schema["type"], "null"] };
}

export function described(schema: Schema, description: string): Schema {
  return { ...schema, description };
}

export interface RequestBody {
  readonly schema: Schema;
  readonly required: boolean;
}

export function requiredBody(schema: Schema): RequestBody {
  return { schema, required: true };
}

export function optionalBody(schema: Schema): RequestBody {
  return { schema, required: false };
}

export interface ResponseBody {
  /** Name of the schema in `/_openapi.json`. Undefined if the response is plain text or empty. */
  readonly name?: string;
  readonly schema: Schema;
  /** True if clients can get plain text. */
  readonly isText?: true;
}

export function responseBody(name: string, schema: Schema): ResponseBody {
  return { name, schema };
}

export const plainText: ResponseBody = { schema: text, isText: true };

export const emptyResponse: ResponseBody = { schema: {} };

export const acknowledged: ResponseBody = responseBody(
  "Acknowledged",
  object({ acknowledged: flag }),
);

/** The `_nodes` or `_shards` summary of a response. */
export const outcomeCountsSchema: Schema = object(all(count, "total successful failed"));

export const healthStatus: Schema = { type: "string", enum: ["green", "yellow", "red"] };
export const docs: Schema = object(all(count, "count deleted"));
export const store: Schema = object(all(count, "size_in_bytes reserved_in_bytes"));
export const disk: Schema = object(all(count, "total_in_bytes free_in_bytes available_in_bytes"));

export const indexParts: Readonly<Record<string, Schema>> = {
  "settings?": described(open, "Nested, or with full names such as `index.number_of_shards`"),
  "mappings?": described(open, "The fields, in `properties`"),
  "aliases?": described(mapOf(open), "The aliases and their properties"),
};

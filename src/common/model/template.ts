/**
 * Index templates as stored in the state. This file reads only the outline of a template: its index
 * patterns, priority and components. apply-templates.ts applies templates to new indices.
 */
import { isJsonObject, type JsonObject } from "../base/canonical-json.js";
import { canonicalMembers, parsedMembers } from "../base/canonical-text.js";
import { object, oneOf, string, type Codec } from "./codec.js";
import { limits } from "./limits.js";

/**
 * An index template applies to new indices. A component is a part of index templates. A legacy
 * template comes from OpenSearch's older `_template` API.
 */
export type TemplateKind = "index" | "component" | "legacy";
export const templateKindCodec: Codec<TemplateKind> = oneOf("index", "component", "legacy");

export interface Template {
  readonly kind: TemplateKind;
  readonly name: string;
  /** Canonical JSON. */
  readonly body: string;
}
export const templateCodec: Codec<Template> = object<Template>({
  kind: templateKindCodec,
  name: string,
  body: string,
});

export interface TemplateOutline {
  readonly indexPatterns: readonly string[];
  /**
   * The matching template with the highest priority wins. For a legacy template, this is `order`.
   */
  readonly priority: number;
  /** Names of components. Later ones override earlier ones. */
  readonly composedOf: readonly string[];
  /** Set if the template has `data_stream`, and so creates only data streams. Empty if invalid. */
  readonly timestampField?: string;
}

export function templateKey(kind: TemplateKind, name: string): string {
  return `${kind}/${name}`;
}

const outlines = new WeakMap<Template, TemplateOutline>();

export function outlineOf(template: Template): TemplateOutline {
  const known = outlines.get(template);
  if (known !== undefined) return known;
  const { kind } = template;
  const hasPatterns = kind !== "component";
  const body = (hasPatterns && (bodyBeforeTemplate(template) ?? shallowBody(template.body))) || {};
  const priority = body[kind === "legacy" ? "order" : "priority"];
  const outline = {
    indexPatterns: stringsOf(body["index_patterns"]),
    priority: typeof priority === "number" ? priority : 0,
    composedOf: kind === "legacy" ? [] : stringsOf(body["composed_of"]),
    ...(kind === "index" && streamOutline(body["data_stream"])),
  };
  outlines.set(template, outline);
  return outline;
}

function streamOutline(dataStream: unknown): Pick<TemplateOutline, "timestampField"> {
  if (dataStream === undefined) return {};
  const field = isJsonObject(dataStream) ? dataStream["timestamp_field"] : undefined;
  if (field === undefined) return { timestampField: "@timestamp" };
  const name = isJsonObject(field) ? field["name"] : undefined;
  return { timestampField: typeof name === "string" ? name : "" };
}

/**
 * Parses only the members that this file reads, and replaces an object in `template` by an empty
 * one. Returns undefined if the text is not the canonical JSON of an object.
 */
export function shallowBody(text: string): JsonObject | undefined {
  const all = canonicalMembers(text, limits.jsonDepthMax);
  const isObject = all?.get("template")?.startsWith("{") === true;
  const members = isObject ? new Map(all).set("template", "{}") : all;
  const keys = ["template", "index_patterns", "composed_of", "priority", "order", "data_stream"];
  return members && parsedMembers(members, keys);
}

/**
 * Keys are sorted, so the outline of an index template comes before its large member `template`.
 * Returns undefined if the first key with that name is not at the top level.
 */
function bodyBeforeTemplate({ kind, body }: Template): JsonObject | undefined {
  const end = kind === "index" ? body.indexOf(',"template":') : -1;
  return end < 0 ? undefined : shallowBody(`${body.slice(0, end)}}`);
}

/** OpenSearch accepts a single string as a list. */
function stringsOf(value: unknown): readonly string[] {
  const values: readonly unknown[] = Array.isArray(value) ? value : [value];
  return values.filter((each) => typeof each === "string");
}

/** Checks the parts of a body that this file reads. The API checks the rest. */
export function bodyProblem(kind: TemplateKind, body: JsonObject): string | undefined {
  const { template, priority, order } = body;
  if (kind !== "legacy" && template !== undefined && !isJsonObject(template)) {
    return "[template] must be an object";
  }
  if (kind === "component") return template === undefined ? "[template] is missing" : undefined;
  const patterns = body["index_patterns"];
  if (!isListOfStrings(patterns) || stringsOf(patterns).length === 0) {
    return "[index_patterns] must be a list of at least one pattern";
  }
  if (kind === "legacy") return isOptionalInteger(order) ? undefined : "[order] must be an integer";
  if (body["composed_of"] !== undefined && !isListOfStrings(body["composed_of"])) {
    return "[composed_of] must be a list of names of component templates";
  }
  const isPriority =
    isOptionalInteger(priority) && (priority === undefined || Number(priority) >= 0);
  return isPriority ? undefined : "[priority] must be a non-negative integer";
}

function isOptionalInteger(value: unknown): boolean {
  return value === undefined || Number.isSafeInteger(value);
}

function isListOfStrings(value: unknown): boolean {
  const values: readonly unknown[] = Array.isArray(value) ? value : [value];
  return values.every((each) => typeof each === "string" && each !== "");
}

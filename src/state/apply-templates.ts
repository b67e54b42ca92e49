/**
 * Applies index templates to a new index, before the command that creates it is proposed. Only the
 * matching index template with the highest priority applies, and it overrides its component
 * templates. If no index template matches, all matching legacy templates apply, sorted by their
 * field `order`. The request overrides all templates. Later changes of a template do not affect the
 * index.
 */
import { isJsonObject, type JsonObject } from "../base/canonical-json.js";
import { MasterError } from "../base/errors.js";
import { parseJson } from "../base/exact-number.js";
import { globOf } from "../base/glob.js";
import { lastResult } from "../base/last-result.js";
import { sortedBy } from "../base/sorted.js";
import { fullName, type RequestedSettings } from "./requested-settings.js";
import { isOfFamily, rangeProblem } from "./setting-names.js";
import { indexSettingsOf } from "./setting-values.js";
import { parseAliases } from "./requested-aliases.js";
import { mappingOfTemplate, overlaid } from "./requested-mapping.js";
import { mappingText, type MappingTree, toMappingTree } from "./mapping.js";
import type { ClusterState } from "./model.js";
import { indexFields, indexSettings } from "./settings-table.js";
import { outlineOf, type Template, templateKey } from "./template.js";
import type { IndexCreate } from "./commands/indices.js";

export interface ResolvedTemplate {
  /** By flat name, such as `index.number_of_replicas`. */
  readonly settings: ReadonlyMap<string, string>;
  readonly mapping: MappingTree;
  /** By name, in OpenSearch's format. */
  readonly aliases: JsonObject;
}

/** A new index in a request. All APIs convert their requests to this type. */
export interface RequestedIndex extends Pick<IndexCreate, "mappings" | "aliases" | "aliasOptions"> {
  readonly settings: RequestedSettings;
}

export interface TemplatePart {
  readonly settings?: unknown;
  readonly mappings?: unknown;
  readonly aliases?: unknown;
}

export const emptyTemplate: ResolvedTemplate = { settings: new Map(), mapping: {}, aliases: {} };

/** Indices are often created in series from the same templates, which are then merged once. */
const lastResolved = lastResult<ResolvedTemplate>();
const lastMerged = lastResult<string | undefined>();

/**
 * Adds the settings, mappings and aliases of the templates that match the index name to a request.
 *
 * @throws MasterError for an invalid template.
 */
export function withTemplates(
  name: string,
  requested: RequestedIndex,
  state: ClusterState,
): RequestedIndex {
  if (state.templates.size === 0) return requested;
  const { settings, mapping, aliases } = templateFor(name, state);
  const fromTemplates = parseAliases(withoutOverridden(aliases, requested.aliases));
  const aliasOptions = { ...fromTemplates.aliasOptions, ...requested.aliasOptions };
  return {
    settings: withSettings(requested.settings, settings),
    mappings: isEmpty(mapping) ? requested.mappings : mappingOver(mapping, requested.mappings),
    aliases: { ...fromTemplates.aliases, ...requested.aliases },
    ...(isEmpty(aliasOptions) ? {} : { aliasOptions }),
  };
}

/**
 * Combines the templates that apply to an index with this name.
 *
 * @throws MasterError for an invalid template.
 */
export function templateFor(name: string, state: ClusterState): ResolvedTemplate {
  const best = bestTemplate(name, state);
  const applying = best === undefined ? legacyTemplates(name, state) : [best];
  const sources = [state.templates, ...applying];
  const template = lastResolved(sources, () =>
    resolved(best === undefined ? applying.map(bodyOf) : partsOf(best, name, state)),
  );
  return withIndexName(template, name);
}

/**
 * Returns the `template` field of each component template, followed by that of the index template
 * itself.
 */
function partsOf(best: Template, indexName: string, state: ClusterState): readonly TemplatePart[] {
  const { composed_of: composedOf, template, data_stream: dataStream } = bodyOf(best);
  if (dataStream !== undefined) {
    const text =
      `cannot create index with name [${indexName}], because it matches with template ` +
      `[${best.name}] that creates data streams only`;
    throw new MasterError("invalid_argument", text, { template: best.name });
  }
  const names: readonly string[] = Array.isArray(composedOf) ? composedOf : [];
  const components = names.flatMap((name) => {
    const component = state.templates.get(templateKey("component", name));
    return component === undefined ? [] : [bodyOf(component)["template"] ?? {}];
  });
  return [...components, template ?? {}];
}

/**
 * Merges the parts, of which later ones override earlier ones.
 *
 * @throws MasterError for an invalid part.
 */
export function resolved(parts: readonly TemplatePart[]): ResolvedTemplate {
  return parts.map(parsedPart).reduce(withPart, emptyTemplate);
}

export interface ParsedPart extends Omit<ResolvedTemplate, "settings"> {
  /** Null removes the value of an earlier part. */
  readonly settings: ReadonlyMap<string, string | null>;
}

/** @throws MasterError for an invalid part. */
export function parsedPart(part: TemplatePart): ParsedPart {
  return {
    settings: indexSettingsOf(part.settings ?? {}, "settings"),
    mapping: mappingOfTemplate(part.mappings ?? {}),
    aliases: isJsonObject(part.aliases) ? part.aliases : {},
  };
}

/** @throws MasterError if the mappings cannot be merged. */
export function withPart(below: ResolvedTemplate, part: ParsedPart): ResolvedTemplate {
  const settings = new Map(below.settings);
  for (const [key, value] of part.settings) {
    if (value === null) settings.delete(key);
    else settings.set(key, value);
  }
  return {
    settings,
    mapping: isEmpty(below.mapping) ? part.mapping : overlaid(below.mapping, part.mapping),
    aliases: { ...below.aliases, ...part.aliases },
  };
}

export function bestTemplate(name: string, { templates }: ClusterState): Template | undefined {
  let best: Template | undefined;
  for (const template of templates.values()) {
    if (template.kind !== "index" || !matchesName(template, name)) continue;
    if (best === undefined || isBetter(template, best)) best = template;
  }
  return best;
}

export function legacyTemplates(name: string, { templates }: ClusterState): readonly Template[] {
  const all = [...templates.values()].filter(
    (one) => one.kind === "legacy" && matchesName(one, name),
  );
  return sortedBy(all, (one) => one.name).sort((a, b) => orderOf(a) - orderOf(b));
}

const orders = new WeakMap<Template, number>();

function orderOf(template: Template): number {
  const order = orders.get(template) ?? Number(bodyOf(template)["order"] ?? 0);
  orders.set(template, order);
  return order;
}

export function bodyOf({ body }: Template): JsonObject {
  return parseJson(body) as JsonObject;
}

function matchesName(template: Template, name: string): boolean {
  return outlineOf(template).indexPatterns.some((pattern) => globOf(pattern)(name));
}

/**
 * The API rejects two matching templates with the same priority. If two exist anyway, the one whose
 * name sorts first wins.
 */
function isBetter(one: Template, other: Template): boolean {
  const [a, b] = [outlineOf(one).priority, outlineOf(other).priority];
  return a === b ? one.name < other.name : a > b;
}

/** Replaces `{index}` in the names of aliases with the name of the index. */
export function withIndexName(template: ResolvedTemplate, name: string): ResolvedTemplate {
  const aliases = Object.entries(template.aliases).map(
    ([alias, definition]) => [alias.replaceAll("{index}", name), definition] as const,
  );
  return { ...template, aliases: Object.fromEntries(aliases) };
}

function mappingOver(
  below: MappingTree,
  requested: IndexCreate["mappings"],
): IndexCreate["mappings"] {
  const own = typeof requested !== "string" && isEmpty(requested) ? "" : requested;
  const text = lastMerged([below, own], () =>
    mappingText(overlaid(below, toMappingTree(requested))),
  );
  if (text !== undefined) return text;
  throw new MasterError("invalid_argument", "the merged template mappings nest too deep");
}

/** For each typed field of a request, the names of the index settings that it sets. */
const namesOfFields: Readonly<Record<keyof RequestedSettings["fields"], readonly string[]>> = {
  numberOfShards: [indexFields.numberOfShards.key],
  numberOfReplicas: [indexFields.numberOfReplicas.key],
  refreshInterval: [indexFields.refreshInterval.key],
  compression: [indexFields.compressionCodec.key, indexFields.compressionLevel.key],
  tiering: [indexFields.defaultTier.key],
  delayedTimeoutMs: [indexSettings.delayedTimeout.key],
};

/**
 * Adds the template settings (`below`) that the request sets neither as a typed field (`fields`)
 * nor by name (`named`).
 */
function withSettings(
  { fields, named }: RequestedSettings,
  below: ReadonlyMap<string, string>,
): RequestedSettings {
  const own = new Set([
    ...Object.keys(named).map((name) => fullName("index", name)),
    ...Object.keys(fields).flatMap((field) => namesOfFields[field as keyof typeof fields]),
  ]);
  const others = [...below].filter(([name]) => !own.has(name));
  const hasRange = ([key, value]: readonly [string, string]): boolean =>
    isOfFamily("index", key) && rangeProblem(key, value) !== undefined;
  const tolerated = others.filter(hasRange);
  return {
    fields,
    named: { ...Object.fromEntries(others.filter((one) => !hasRange(one))), ...named },
    ...(tolerated.length > 0 && { tolerated: Object.fromEntries(tolerated) }),
  };
}

/** An alias in the request replaces the whole alias of the template. */
function withoutOverridden(aliases: JsonObject, own: object): JsonObject {
  return Object.fromEntries(Object.entries(aliases).filter(([name]) => !Object.hasOwn(own, name)));
}

function isEmpty(value: object): boolean {
  return Object.keys(value).length === 0;
}

/**
 * Applies index templates to a new index, before the command that creates it is proposed. Only the
 * matching index template with the highest priority applies, and it overrides its component
 * templates. If no index template matches, all matching legacy templates apply, sorted by their
 * field `order`. The request overrides all templates. Later changes of a template do not affect the
 * index.
 */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { MasterError, throwIfRejected } from "../../../common/base/errors.js";
import { parseJsonSteps } from "../../../common/base/exact-number.js";
import { globOf } from "../../../common/base/glob.js";
import { sortedBy } from "../../../common/base/sorted.js";
import { filterSteps, lastSteps, type Steps } from "../../../common/base/steps.js";
import { fullName, type RequestedSettings } from "../settings/requested-settings.js";
import { isOfFamily, addressProblem } from "../settings/setting-names.js";
import { indexSettingsOf } from "../../../common/model/setting-values.js";
import { parseAliases } from "./requested-aliases.js";
import { mappingOfTemplate, overlaid } from "../mappings/requested-mapping.js";
import { mappingTextSteps, type MappingTree, mappingTreeSteps } from "../mappings/mapping.js";
import type { ClusterState } from "../../../common/model/model.js";
import { indexFields, indexSettings } from "../../../common/model/settings-table.js";
import { outlineOf, type Template, templateKey } from "../../../common/model/template.js";
import type { IndexCreate } from "../commands/indices.js";
import type { StreamMark } from "../../../common/model/stream.js";
import { streamNameProblem, streamsGate } from "../streams/stream-checks.js";
import { findStream, nextGeneration } from "../streams/streams.js";
import { withTimestamp } from "../streams/timestamp-mapping.js";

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

export const emptyTemplate: ResolvedTemplate = { settings: new Map(), mapping: {}, aliases: {} };

/** Indices are often created in series from the same templates, which are then merged once. */
const lastResolved = lastSteps<ResolvedTemplate>();
const lastMerged = lastSteps<string | undefined>();

/**
 * Adds the settings, mappings and aliases of the templates that match the index name to a request.
 *
 * @throws MasterError for an invalid template.
 */
export function* withTemplates(
  name: string,
  requested: RequestedIndex,
  state: ClusterState,
  stream?: StreamMark,
): Steps<RequestedIndex> {
  if (state.templates.size === 0) return requested;
  const { settings, mapping, aliases } = yield* templateFor(name, state, stream);
  yield;
  const fromTemplates = parseAliases(withoutOverridden(aliases, requested.aliases));
  yield;
  const aliasOptions = { ...fromTemplates.aliasOptions, ...requested.aliasOptions };
  return {
    settings: withSettings(requested.settings, settings),
    mappings: isEmpty(mapping)
      ? requested.mappings
      : yield* mappingOver(mapping, requested.mappings),
    aliases: { ...fromTemplates.aliases, ...requested.aliases },
    ...(isEmpty(aliasOptions) ? {} : { aliasOptions }),
  };
}

/**
 * Combines the templates that apply to an index with this name. A backing index gets the template
 * of its stream.
 *
 * @throws MasterError for an invalid template.
 */
export function* templateFor(
  name: string,
  state: ClusterState,
  stream?: StreamMark,
): Steps<ResolvedTemplate> {
  const best = yield* bestTemplate(stream?.name ?? name, state);
  if (best !== undefined && stream === undefined) requireForIndices(best, name);
  const applying = best === undefined ? yield* legacyTemplates(name, state) : [best];
  const template = yield* lastResolved([state.templates, ...applying], function* () {
    let merged = emptyTemplate;
    for (const one of best === undefined ? applying : yield* sourcesOf(best, state)) {
      merged = yield* withPart(merged, yield* parsedTemplate(one));
    }
    return merged;
  });
  const named = withIndexName(template, name);
  if (stream === undefined) return named;
  return { ...named, mapping: yield* withTimestamp(named.mapping, stream.timestampField) };
}

/**
 * Returns the mark of the first or next index of a stream. A stream keeps its timestamp field.
 *
 * @throws MasterError before `upgrade finish`, for an invalid name, or if no template matches.
 */
export function* nextStreamMark(name: string, state: ClusterState): Steps<StreamMark> {
  throwIfRejected(streamsGate(state) ?? streamNameProblem(name));
  const best = yield* bestTemplate(name, state);
  const field = best && outlineOf(best).timestampField;
  if (best === undefined || field === undefined) {
    const text = best
      ? `matching index template [${best.name}] for data stream [${name}] has no data stream template; ` +
        "add [data_stream] to it"
      : `no matching index template found for data stream [${name}]; store one with [data_stream]`;
    throw new MasterError("invalid_argument", text, { stream: name });
  }
  const timestampField = findStream(state, name)?.timestampField ?? field;
  return { name, generation: nextGeneration(state, name), timestampField, template: best.name };
}

function requireForIndices(best: Template, indexName: string): void {
  if (outlineOf(best).timestampField === undefined) return;
  const text =
    `cannot create index with name [${indexName}], because it matches with template ` +
    `[${best.name}] that creates data streams only`;
  throw new MasterError("invalid_argument", text, { template: best.name });
}

/** Returns the component templates of an index template, followed by the template itself. */
function* sourcesOf(best: Template, state: ClusterState): Steps<readonly Template[]> {
  const { composed_of: composedOf } = yield* bodyOf(best);
  const names: readonly string[] = Array.isArray(composedOf) ? composedOf : [];
  const components = names.flatMap(
    (name) => state.templates.get(templateKey("component", name)) ?? [],
  );
  return [...components, best];
}

export interface ParsedPart extends Omit<ResolvedTemplate, "settings"> {
  /** Null removes the value of an earlier part. */
  readonly settings: ReadonlyMap<string, string | null>;
}

/** Returns the settings, mappings and aliases of one template, without those of its components. */
export function* partOf(template: Template): Steps<JsonObject> {
  const body = yield* bodyOf(template);
  return template.kind === "legacy" ? body : ((body["template"] ?? {}) as JsonObject);
}

/** The checks of a request read the same template several times. */
const lastParsed = lastSteps<ParsedPart>();
const lastBody = lastSteps<JsonObject>();

/** @throws MasterError for an invalid template. */
export function parsedTemplate(template: Template): Steps<ParsedPart> {
  return lastParsed([template.kind, template.body], function* () {
    const { settings, mappings, aliases } = yield* partOf(template);
    yield;
    return {
      settings: indexSettingsOf(settings ?? {}, "settings"),
      mapping: yield* mappingOfTemplate(mappings ?? {}),
      aliases: isJsonObject(aliases) ? aliases : {},
    };
  });
}

/** @throws MasterError if the mappings cannot be merged. */
export function* withPart(below: ResolvedTemplate, part: ParsedPart): Steps<ResolvedTemplate> {
  yield;
  const settings = new Map(below.settings);
  for (const [key, value] of part.settings) {
    if (value === null) settings.delete(key);
    else settings.set(key, value);
  }
  return {
    settings,
    mapping: isEmpty(below.mapping) ? part.mapping : yield* overlaid(below.mapping, part.mapping),
    aliases: { ...below.aliases, ...part.aliases },
  };
}

/** The state machine uses this function, so a changed rule needs a feature version. */
export function* bestTemplate(name: string, state: ClusterState): Steps<Template | undefined> {
  let best: Template | undefined;
  for (const template of yield* matchingTemplates("index", name, state)) {
    if (best === undefined || isBetter(template, best)) best = template;
  }
  return best;
}

export function* legacyTemplates(name: string, state: ClusterState): Steps<readonly Template[]> {
  const all = yield* matchingTemplates("legacy", name, state);
  return sortedBy(all, (one) => one.name).sort(
    (a, b) => outlineOf(a).priority - outlineOf(b).priority,
  );
}

function* matchingTemplates(
  kind: Template["kind"],
  name: string,
  { templates }: ClusterState,
): Steps<readonly Template[]> {
  const matching: Template[] = [];
  for (const template of templates.values()) {
    if (template.kind !== kind) continue;
    const matches = yield* filterSteps(outlineOf(template).indexPatterns, (one) =>
      globOf(one)(name),
    );
    if (matches.length > 0) matching.push(template);
    yield;
  }
  return matching;
}

export function bodyOf({ body }: Template): Steps<JsonObject> {
  return lastBody([body], () => parseJsonSteps(body) as Steps<JsonObject>);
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

function* mappingOver(
  below: MappingTree,
  requested: IndexCreate["mappings"],
): Steps<IndexCreate["mappings"]> {
  const own = typeof requested !== "string" && isEmpty(requested) ? "" : requested;
  const text = yield* lastMerged([below, own], function* () {
    return yield* mappingTextSteps(yield* overlaid(below, yield* mappingTreeSteps(requested)));
  });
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
  const matchesNoNode = ([key, value]: readonly [string, string]): boolean =>
    isOfFamily("index", key) && addressProblem(key, value) !== undefined;
  const tolerated = others.filter(matchesNoNode);
  return {
    fields,
    named: { ...Object.fromEntries(others.filter((one) => !matchesNoNode(one))), ...named },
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

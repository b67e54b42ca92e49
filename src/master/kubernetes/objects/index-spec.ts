/**
 * Evaluates the `spec` of a QuidditchIndex: converts it to a command, or decides that nothing must
 * change. The spec is validated like requests over REST and gRPC.
 */
import {
  changedIndexSettings,
  isAcceptedSetting,
  newIndexSettings,
  type RequestedFields,
  requireShardCount,
} from "../../state/settings/requested-settings.js";
import {
  type IndexCreate,
  type IndexSettingsPatch,
  type IndexSettingsUpdate,
} from "../../state/commands/indices.js";
import {
  mappingText,
  mergeMappings,
  toFieldMappings,
  toMappingTree,
} from "../../state/mappings/mapping.js";
import { parseMapping } from "../../state/mappings/requested-mapping.js";
import { withTemplates } from "../../state/indices/apply-templates.js";
import { requireValid } from "../../state/commands.js";
import { isJsonObject } from "../../../common/base/canonical-json.js";
import { MasterError, invalidField } from "../../../common/base/errors.js";
import { runToEnd } from "../../../common/base/steps.js";
import { requireNodeWithoutOldFiles } from "../../state/indices/allocation-forecast.js";
import type {
  ClusterState,
  FieldMapping,
  IndexRecord,
  IndexSettings,
  Mappings,
} from "../../../common/model/model.js";
import { indexNameOf, type IndexObject, type IndexSpec } from "./index-object.js";
import { limits } from "../../../common/model/limits.js";
import type { Condition, Fields } from "./kube-object.js";
import type { SpecResult } from "./index-status.js";

export interface IndexChange {
  readonly command: IndexSettingsUpdate;
  /** One warning for each setting that has no effect. */
  readonly warnings: readonly string[];
  /** The differences as text, for example `replicas 1 -> 2`. */
  readonly text: string;
}

export interface IndexCreation {
  readonly command: IndexCreate;
  readonly warnings: readonly string[];
}

/** @throws MasterError if the index cannot be created. */
export function creationOf(object: IndexObject, state: ClusterState): IndexCreation {
  const { spec } = object;
  const name = indexNameOf(object);
  const settings = { fields: fieldsOf(spec, 0), named: namedSettingsOf(spec, {}) };
  const mappings = newMappingsOf(spec.mappings);
  const requested = { settings, mappings, aliases: {} };
  const merged = runToEnd(withTemplates(name, requested, state));
  const validated = newIndexSettings(merged.settings, state);
  const command: IndexCreate = {
    kind: "index.create",
    name,
    ...merged,
    settings: validated.settings,
  };
  requireValid(command);
  requireNodeWithoutOldFiles(state, command);
  return { command, warnings: validated.warnings };
}

/**
 * Returns the command for a changed spec, or undefined if the index already matches.
 *
 * @throws MasterError if the change is not possible.
 */
function changeOf(
  { spec, status }: IndexObject,
  index: IndexRecord,
  state: ClusterState,
): IndexChange | undefined {
  const { custom: stored } = index.settings;
  const given = spec.settings ?? {};
  // Settings that the last applied spec had and this spec lacks are reset with an empty value.
  const removed = (status?.givenSettings ?? []).filter((name) => !Object.hasOwn(given, name));
  const named = {
    ...Object.fromEntries(removed.map((name) => [settingKey(name, stored), ""])),
    ...namedSettingsOf(spec, stored),
  };
  const requested = { fields: fieldsOf(spec, index.settings.compression.level), named };
  const { patch, shardCounts, warnings } = changedIndexSettings(requested, index.settings, state);
  for (const count of shardCounts) requireShardCount(index, count);
  if (spec.mappings !== undefined) requireSameMappings(index, spec.mappings);
  const text = differencesOf(index.settings, patch).join(", ");
  if (text === "") return undefined;
  const { name, uuid: expectedUuid } = index;
  const command = { kind: "index.settings", name, patch, expectedUuid } as const;
  requireValid(command);
  return { command, warnings, text };
}

function fieldsOf(spec: IndexSpec, compressionLevel: number): RequestedFields {
  const { shards, replicas, refreshInterval, codec } = spec;
  return {
    numberOfShards: shards,
    ...(replicas === undefined ? {} : { numberOfReplicas: replicas }),
    ...(refreshInterval === undefined ? {} : { refreshInterval }),
    ...(codec === undefined ? {} : { compression: { codec, level: compressionLevel } }),
  };
}

/**
 * Returns `spec.settings` with full names as keys, which normally start with `index.`.
 *
 * @throws MasterError if OpenSearch has no such setting.
 */
function namedSettingsOf(
  { settings = {} }: IndexSpec,
  stored: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  const named = new Map<string, string>();
  for (const [name, value] of Object.entries(settings)) {
    const key = settingKey(name, stored);
    if (named.has(key)) throw wrongSetting(key, `setting [${key}] is given twice`);
    if (!Object.hasOwn(stored, key) && !isAcceptedSetting("index", key, value)) {
      throw wrongSetting(key, `unknown setting [${key}]: correct its name in spec.settings`);
    }
    named.set(key, value);
  }
  return Object.fromEntries(named);
}

/**
 * Adds the prefix `index.`, which is optional in a spec. A name that the index already stores stays
 * unchanged, because older releases stored some names without the prefix.
 */
function settingKey(name: string, stored: Readonly<Record<string, string>>): string {
  return name.startsWith("index.") || Object.hasOwn(stored, name) ? name : `index.${name}`;
}

function wrongSetting(setting: string, text: string): MasterError {
  return new MasterError("invalid_argument", text, { setting });
}

function newMappingsOf(given: unknown): Mappings {
  const fields = toMappings(given);
  if (!isJsonObject(given)) return fields;
  return toFieldMappings(runToEnd(parseMapping(given)));
}

/**
 * Throws unless the index has all fields in `spec.mappings`. The index may have more fields, which
 * came from a template or were added later.
 */
function requireSameMappings(index: IndexRecord, given: unknown): void {
  const known = toMappingTree(toFieldMappings(index.mappings));
  const isSubset = (mappings: Mappings): boolean => {
    const both = mergeMappings(known, toMappingTree(mappings));
    return "merged" in both && mappingText(both.merged) === mappingText(known);
  };
  // The spec may match as written or in normalized form, because older releases stored field names
  // with dots and unknown field types without normalizing them.
  if (isSubset(toMappings(given)) || isSubset(newMappingsOf(given))) return;
  const text =
    `spec.mappings cannot be changed after creation, and those of [${index.name}] differ; ` +
    "remove them from the spec, or create another index";
  throw new MasterError("invalid_argument", text, { index: index.name });
}

function differencesOf(settings: IndexSettings, patch: IndexSettingsPatch): string[] {
  const { custom = {}, ...direct } = patch;
  const rows: (readonly [string, unknown, unknown])[] = [
    ["replicas", settings.numberOfReplicas, direct.numberOfReplicas],
    ["refreshInterval", settings.refreshInterval, direct.refreshInterval],
    ["codec", settings.compression.codec, direct.compression?.codec],
    ["compression level", settings.compression.level, direct.compression?.level],
    ["tier", settings.tiering.defaultTier, direct.tiering?.defaultTier],
    ["delayed timeout in ms", settings.delayedTimeoutMs, direct.delayedTimeoutMs],
    ...Object.entries(custom).map(
      ([name, value]) => [name, settings.custom[name] ?? "", value ?? ""] as const,
    ),
  ];
  return rows
    .filter(([, before, after]) => after !== undefined && before !== after)
    .map(([name, before, after]) => `${name} ${displayValue(before)} -> ${displayValue(after)}`);
}

function displayValue(value: unknown): string {
  return value === "" ? "(default)" : String(value);
}

const fieldTypes: Readonly<Record<string, string>> = {
  type: "string",
  index: "boolean",
  store: "boolean",
  analyzer: "string",
  properties: "object",
};

/**
 * Converts `spec.mappings` from the format of OpenSearch.
 *
 * @throws MasterError `invalid_argument` for properties that the cluster state cannot store.
 */
function toMappings(mappings: unknown): FieldMapping["properties"] {
  return toProperties(mappings ?? {}, { where: "spec.mappings", depth: 0 }, ["properties"]);
}

interface MappingPath {
  readonly where: string;
  readonly depth: number;
}

function toProperties(
  holder: unknown,
  path: MappingPath,
  known: readonly string[],
): FieldMapping["properties"] {
  const { where, depth } = path;
  if (depth > limits.mappingDepthMax) {
    throw invalidMappings(
      `spec.mappings has too many levels; use at most ${limits.mappingDepthMax}`,
    );
  }
  const fields = requireObject(holder, where);
  const unknownName = Object.keys(fields).find((name) => !known.includes(name));
  if (unknownName !== undefined) {
    throw invalidMappings(
      `${where} has the unsupported property [${unknownName}]; use ${known.join(", ")}`,
    );
  }
  const properties = requireObject(fields["properties"] ?? {}, `${where}.properties`);
  const entries = Object.entries(properties).map(([name, field]) => {
    const at = { where: `${where}.properties.${name}`, depth: depth + 1 };
    return [name, toField(field, at)] as const;
  });
  return Object.fromEntries(entries);
}

function toField(given: unknown, path: MappingPath): FieldMapping {
  const { where } = path;
  const properties = toProperties(given, path, Object.keys(fieldTypes));
  const field = requireObject(given, where);
  for (const [name, type] of Object.entries(fieldTypes)) {
    if (field[name] === undefined || typeof field[name] === type) continue;
    throw invalidMappings(`${where}.${name} must be a ${type}`);
  }
  const isGroup = Object.keys(properties).length > 0;
  const { type = isGroup ? "object" : "", index, store, analyzer } = field as Partial<FieldMapping>;
  if (type === "") throw invalidMappings(`${where}.type is required`);
  return {
    type,
    index: index ?? true,
    store: store ?? false,
    analyzer: analyzer ?? "",
    properties,
  };
}

function requireObject(value: unknown, where: string): Fields {
  if (isJsonObject(value)) return value;
  throw invalidMappings(`${where} must be an object`);
}

function invalidMappings(text: string): MasterError {
  return invalidField("spec.mappings", text);
}

type SpecDecision =
  | { readonly kind: "settled"; readonly outcome: SpecResult }
  | { readonly kind: "create"; readonly creation: IndexCreation }
  | { readonly kind: "change"; readonly change: IndexChange };

/** Recorded result for the current generation of the spec, or undefined if there is none yet. */
export function lastResultOf({ metadata, status }: IndexObject): SpecResult | undefined {
  const synced = syncedOf(status?.conditions);
  if (synced === undefined || synced.observedGeneration !== metadata.generation) return undefined;
  const { reason, message } = synced;
  return { reason: reason as SpecResult["reason"], message };
}

export function isBeingCreated({ status }: IndexObject): boolean {
  return status?.uuid === undefined && syncedOf(status?.conditions)?.reason === "Pending";
}

/** `index` is the index that the object names, or undefined if no such index exists now. */
export function evaluateSpec(
  object: IndexObject,
  index: IndexRecord | undefined,
  state: ClusterState,
): SpecDecision {
  const last = lastResultOf(object)?.reason;
  // Each generation of the spec is applied only once, so after that a difference is only reported.
  const wasAccepted = ![undefined, "Pending", "Refused"].includes(last);
  try {
    if (wasAccepted && index?.uuid !== object.status?.uuid) return deletedElsewhere(index);
    if (index === undefined) return { kind: "create", creation: creationOf(object, state) };
    const change = changeOf(object, index, state);
    // A policy can change a new index before the status records its creation. That change stays,
    // and the next evaluation reports it.
    const isCreated = last === "Pending" && index.lifecycle !== undefined;
    if (change === undefined || isCreated) return settled("InForce", "the index matches spec");
    return wasAccepted ? changedElsewhere(index, change) : { kind: "change", change };
  } catch (thrown) {
    if (!(thrown instanceof MasterError)) throw thrown;
    return settled("Refused", thrown.message);
  }
}

function changedElsewhere({ lifecycle }: IndexRecord, change: IndexChange): SpecDecision {
  const where = lifecycle ? `by its policy [${lifecycle.policy}] or elsewhere` : "elsewhere";
  const text = `the index was changed ${where}; applying spec would change ${change.text}`;
  return settled("ChangedElsewhere", `${text}; the next edit of spec applies all of spec`);
}

function deletedElsewhere(successor: IndexRecord | undefined): SpecDecision {
  const what = successor === undefined ? "deleted" : "deleted and created again";
  const text = `the index was ${what} elsewhere, with all its documents`;
  const remedy = successor === undefined ? "create an empty one" : "take over the new one";
  return settled("DeletedElsewhere", `${text}; change spec to ${remedy}, or delete this object`);
}

function settled(reason: SpecResult["reason"], message: string): SpecDecision {
  return { kind: "settled", outcome: { reason, message } };
}

function syncedOf(conditions: readonly Condition[] | undefined): Condition | undefined {
  return conditions?.find(({ type }) => type === "Synced");
}

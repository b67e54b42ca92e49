/** Warns of the parts of a mapping that quidditch-node ignores (node-support.ts), or lacks. */
import { isJsonObject, type JsonObject } from "../../../../common/base/canonical-json.js";
import { keysOf } from "../../../../common/base/large-json.js";
import type { Steps } from "../../../../common/base/steps.js";
import { allFields } from "../../../state/mappings/mapping-references.js";
import type { MappingTree } from "../../../state/mappings/mapping.js";
import { isEmptyCollection, mappingOfTemplate } from "../../../state/mappings/requested-mapping.js";
import type { ClusterState, IndexRecord } from "../../../../common/model/model.js";
import { isFormat2Allowed } from "../../../state/nodes/disk-formats.js";
import { isBoundToKind, sqliteKind } from "../../../state/nodes/engine-kind.js";
import { supportOf, ignoredSettingWarning } from "../../../state/opensearch/node-support.js";
import { outlineOf, type Template } from "../../../../common/model/template.js";
import {
  featuresOfParts,
  featureText,
  missingFeaturesOf,
  partsOf,
} from "../../missing-features.js";

/** The finding covers all templates. */
const checkedUsersCountMax = 10;
const supportedSimilarities: readonly unknown[] = ["BM25", "boolean", "default"];

/** Returns at most one warning for each parameter. Omit `index` for a new index or a template. */
export function* mappingWarnings(
  mapping: MappingTree,
  state: ClusterState,
  index?: IndexRecord,
): Steps<readonly string[]> {
  const createdFormat = keysOf(mapping).length === 0 ? undefined : createdFormatOf(state, index);
  if (createdFormat === undefined) return [];
  const warnings = new Map<string, string>();
  for (const [where, part] of placesIn(mapping)) {
    for (const key of keysOf(part)) {
      const scope = warnings.has(key) ? undefined : ignoringScope(key, part[key], createdFormat);
      if (scope !== undefined)
        warnings.set(
          key,
          `[${key}] of ${where} has no effect ${scope}, so results can differ from those of OpenSearch`,
        );
      yield;
    }
  }
  return [...warnings.values()];
}

/** A write that creates an index shows no warnings, so the template must. */
export function* templateWarnings(body: JsonObject, state: ClusterState): Steps<readonly string[]> {
  if (createdFormatOf(state) === undefined) return [];
  const { mappings = {}, settings } = isJsonObject(body["template"]) ? body["template"] : body;
  const ignored = [...flatKeysOf(settings, "")].filter(
    (key) => supportOf("setting", key) === "ignored",
  );
  return [
    ...ignored.map(ignoredSettingWarning),
    ...(yield* mappingWarnings(yield* mappingOfTemplate(mappings), state)),
  ];
}

/** Omit `index` for a new one. */
export function* featureWarnings(
  {
    name,
    mapping,
    settings,
  }: { name: string; mapping: MappingTree; settings: Readonly<Record<string, string>> },
  state: ClusterState,
  index?: IndexRecord,
): Steps<readonly string[]> {
  const features = yield* missingFeaturesOf(mapping, settings);
  if (features.length === 0 || createdFormatOf(state, index) === undefined) return [];
  return features.map((one) => featureText(`index [${name}]`, one));
}

/** For a component, it also checks the templates that use it. */
export function* templateFeatureWarnings(
  template: Template,
  state: ClusterState,
): Steps<readonly string[]> {
  if (createdFormatOf(state) === undefined) return [];
  const { kind, name } = template;
  const users = [...state.templates.values()].filter(
    (one) => kind === "component" && outlineOf(one).composedOf.includes(name),
  );
  const warnings: string[] = [];
  for (const one of [template, ...users.slice(0, checkedUsersCountMax)]) {
    const parts = partsOf(one, state.templates).map((part) =>
      part.kind === kind && part.name === name ? template : part,
    );
    for (const feature of yield* featuresOfParts(parts))
      warnings.push(featureText(`template [${one.name}]`, feature));
  }
  return warnings;
}

function* flatKeysOf(value: unknown, path: string): Generator<string> {
  if (!isJsonObject(value)) yield path.slice(1);
  else for (const key of keysOf(value)) yield* flatKeysOf(value[key], `${path}.${key}`);
}

/** Returns undefined if the index will not be on quidditch-node. */
function createdFormatOf(state: ClusterState, index?: IndexRecord): number | undefined {
  if (index !== undefined && isBoundToKind(index)) {
    return index.engineKind === sqliteKind ? (index.formats?.created ?? 1) : undefined;
  }
  const dataNodes = [...state.nodes.values()].filter(({ nodeType }) => nodeType === "data");
  if (dataNodes.length === 0 || isFormat2Allowed(state, sqliteKind)) return 2;
  return dataNodes.some(({ engineKind }) => engineKind === sqliteKind) ? 1 : undefined;
}

function ignoringScope(key: string, value: unknown, createdFormat: number): string | undefined {
  const support = supportOf("parameter", key);
  const isCustom = key === "similarity" && !supportedSimilarities.includes(value);
  if (isCustom || (support === "ignored" && !isEmptyCollection(value))) return "on quidditch-node";
  if (support !== "obeyedIfNew" || createdFormat > 1) return undefined;
  return "in an index that was created in disk format 1";
}

function* placesIn(mapping: MappingTree): Generator<readonly [where: string, part: JsonObject]> {
  yield ["the mapping", mapping];
  for (const { name, field } of allFields(mapping)) yield [`field [${name}]`, field];
  const templates = [mapping["dynamic_templates"]].flat().filter(isJsonObject);
  for (const [name, template] of templates.flatMap((named) => Object.entries(named))) {
    const field = isJsonObject(template) ? template["mapping"] : undefined;
    if (!isJsonObject(field)) continue;
    // The mapping in a dynamic template is not validated.
    const multiFields = isJsonObject(field["fields"]) ? Object.values(field["fields"]) : [];
    for (const part of [field, ...multiFields.filter(isJsonObject)])
      yield [`dynamic template [${name}]`, part];
  }
}

/** The finding for indices and templates that need a feature that quidditch-node lacks. */
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { sortedBy } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import type {
  ClusterState,
  IndexRecord,
  IndexSettings,
  Mappings,
} from "../../../common/model/model.js";
import type { Template } from "../../../common/model/template.js";
import { mappingTreeSteps } from "../../state/mappings/mapping.js";
import { sqliteKind } from "../../state/nodes/engine-kind.js";
import {
  featuresOfParts,
  featureText,
  type MissingFeature,
  missingFeaturesOf,
  partsOf,
} from "../missing-features.js";
import { counted } from "../words.js";

export interface FeatureNeed extends MissingFeature {
  readonly kind: "index" | "template";
  readonly name: string;
}

type Features = readonly MissingFeature[];

const namedIndicesMax = 20;
const shownNeedsCountMax = 10;
/** The key is the settings of an index, because each change of a shard replaces its record. */
const ofIndices = new WeakMap<IndexSettings, { mappings: Mappings; features: Features }>();
const ofTemplates = new WeakMap<Template, { parts: readonly Template[]; features: Features }>();

export function* findFeatureNeeds({
  indices,
  templates,
  nodes,
}: ClusterState): Steps<FeatureNeed[]> {
  const needs: FeatureNeed[] = [];
  for (const index of indices.values()) {
    if (index.engineKind !== sqliteKind) continue;
    for (const one of yield* featuresOfIndex(index))
      needs.push({ ...one, kind: "index", name: index.name });
    yield;
  }
  if (![...nodes.values()].some(({ engineKind }) => engineKind === sqliteKind)) return needs;
  for (const template of templates.values()) {
    if (template.kind === "component") continue;
    for (const one of yield* featuresOfTemplate(template, partsOf(template, templates)))
      needs.push({ ...one, kind: "template", name: template.name });
    yield;
  }
  return needs;
}

function* featuresOfIndex({ settings, mappings }: IndexRecord): Steps<Features> {
  const known = ofIndices.get(settings);
  if (known?.mappings === mappings) return known.features;
  const features = yield* missingFeaturesOf(yield* mappingTreeSteps(mappings), settings.custom);
  ofIndices.set(settings, { mappings, features });
  return features;
}

function* featuresOfTemplate(template: Template, parts: readonly Template[]): Steps<Features> {
  const known = ofTemplates.get(template);
  const isSame =
    known?.parts.length === parts.length && known.parts.every((one, at) => one === parts[at]);
  if (isSame) return known.features;
  const features = yield* featuresOfParts(parts);
  ofTemplates.set(template, { parts, features });
  return features;
}

/** Templates such as those of Beats have fields for places, which must not page anyone. */
export function featureFindings(needs: readonly FeatureNeed[] = []): Finding[] {
  const [blocking, others] = [true, false].map((is) =>
    needs.filter((one) => one.isBlocking === is),
  );
  return [...findingOf(blocking ?? [], "warning"), ...findingOf(others ?? [], "info")];
}

function findingOf(all: readonly FeatureNeed[], severity: "warning" | "info"): Finding[] {
  const needs = sortedBy(all, ({ kind, name }) => `${kind} ${name}`);
  // Daily indices need the same features, and must not hide those of other indices.
  const groups = [...Map.groupBy(needs, ({ kind, feature }) => `${kind} ${feature}`).values()];
  const [text, ...consequences] = groups.slice(0, shownNeedsCountMax).flatMap(textOf);
  if (text === undefined) return [];
  const hiddenCount = groups.length - shownNeedsCountMax;
  if (hiddenCount > 0)
    consequences.push(
      `${counted(hiddenCount, "further feature is", "further features are")} missing`,
    );
  const names = needs.filter(({ kind }) => kind === "index").map(({ name }) => name);
  return [
    newFinding("missing_features", {
      severity,
      subjects: [...new Set(names)].slice(0, namedIndicesMax),
      text,
      consequences,
      advice:
        "If you need these requests, change the template or the program, and create the index again",
    }),
  ];
}

function textOf([first, ...others]: readonly FeatureNeed[]): string[] {
  if (first === undefined) return [];
  const owner = `${first.kind === "index" ? "Index" : "Template"} ${first.name}`;
  return [featureText(others.length === 0 ? owner : `${owner} (and ${others.length} more)`, first)];
}

/** Finds the parts of a mapping and of index settings that a node accepts, but cannot serve. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import type { Steps } from "../../../common/base/steps.js";
import { Analyzers } from "../words/analyzers.js";
import { membersOf, type RuleContext, ruleOf, textOf } from "./rule.js";

export interface MissingFeature {
  /** A noun phrase, such as "the type [nested]". */
  readonly feature: string;
  /** The requests that fail, such as "writes". */
  readonly failing: string;
  /** False if only special queries fail, such as those for places. */
  readonly isBlocking: boolean;
}

type Settings = Readonly<Record<string, string>>;

/** OpenSearch cannot search these fields either, and an alias has the features of its target. */
const unsearchedTypes = ["binary", "alias"];
const placeholder = /\{(name|dynamic_type)\}/;
const pipelines = {
  "index.default_pipeline": "writes",
  "index.final_pipeline": "writes",
  "index.search.default_pipeline": "searches",
};

/** Names the part of a mapping that no write could obey. */
export function writeProblemOf({
  _routing: routing,
  _source: source,
}: JsonObject): string | undefined {
  if (isJsonObject(routing) && routing["required"] === true) return "[_routing.required]";
  return isJsonObject(source) && source["enabled"] === false
    ? "[_source.enabled: false]"
    : undefined;
}

/** Returns each feature once, with the first field that needs it. Blocking ones come first. */
export function* missingFeaturesOf(
  mapping: JsonObject,
  settings: Settings,
): Steps<MissingFeature[]> {
  const found = new Map<string, MissingFeature>();
  const add = (one: MissingFeature | undefined): void => {
    if (one !== undefined && !found.has(one.feature)) found.set(one.feature, one);
  };
  const problem = writeProblemOf(mapping);
  if (problem !== undefined) add({ feature: problem, failing: "writes", isBlocking: true });
  for (const [key, failing] of Object.entries(pipelines)) {
    const isUsed = !["", "_none"].includes(settings[key] ?? "");
    if (isUsed) add({ feature: `the pipeline in [${key}]`, failing, isBlocking: true });
  }
  const analyzers = new Analyzers(settings);
  const context = { analyzers, settings, isConverted: false, detectedFormats: [] };
  for (const [where, json] of fieldsIn(mapping)) {
    add(featureOf(where, json, context));
    yield;
  }
  return [...found.values()].sort(
    (one, other) => Number(other.isBlocking) - Number(one.isBlocking),
  );
}

function* fieldsIn(mapping: JsonObject): Generator<readonly [where: string, json: JsonObject]> {
  yield* fieldsBelow(mapping, (name) => `field [${name}]`);
  const templates = [mapping["dynamic_templates"]].flat().flatMap(membersOf);
  for (const [name, { mapping: json }] of templates) {
    if (!isJsonObject(json)) continue;
    const where = `fields of the dynamic template [${name}]`;
    // The name or the type of a future field can complete a parameter.
    const known = Object.entries(json).filter(
      ([, value]) => !placeholder.test(textOf(value) ?? ""),
    );
    const isText = known.some(([key]) => key.endsWith("analyzer"));
    const field = { ...(isText && { type: "text" }), ...Object.fromEntries(known) };
    yield* fieldsBelow({ properties: { field } }, () => where);
  }
  const isDynamic = ([, json]: readonly [string, JsonObject]): boolean =>
    textOf(json["dynamic"]) === "true";
  const isClosed = /^(false|strict)$/.test(textOf(mapping["dynamic"]) ?? "");
  if (!isClosed || [...fieldsBelow(mapping, String)].some(isDynamic))
    yield ["new text fields", { type: "text" }];
}

function* fieldsBelow(
  parent: JsonObject,
  whereOf: (name: string) => string,
  prefix = "",
): Generator<readonly [where: string, json: JsonObject]> {
  for (const [key, json] of [...membersOf(parent["properties"]), ...membersOf(parent["fields"])]) {
    if (textOf(json["enabled"]) === "false") continue;
    yield [whereOf(prefix + key), json];
    if (json["type"] !== "nested") yield* fieldsBelow(json, whereOf, `${prefix}${key}.`);
  }
}

function featureOf(
  where: string,
  json: JsonObject,
  context: RuleContext,
): MissingFeature | undefined {
  const type = textOf(json["type"]) ?? "object";
  if (type === "object" || unsearchedTypes.includes(type)) return undefined;
  if (textOf(json["index"]) === "false" && type.includes("text")) return undefined;
  const { problem } = ruleOf("field", { ...json, fields: {} }, false, context);
  if (problem !== undefined && placeholder.test(problem)) return undefined;
  if (type === "join")
    return { feature: "the type [join]", failing: "writes of children", isBlocking: true };
  if (problem === undefined) return partialFeatureOf(where, json);
  const isType = problem === `the type [${type}]`;
  return { feature: problem, failing: `searches in ${where}`, isBlocking: !isType };
}

function partialFeatureOf(where: string, json: JsonObject): MissingFeature | undefined {
  if (json["type"] === "search_as_you_type") {
    const feature = "the inner fields of the type [search_as_you_type]";
    return { feature, failing: `searches in these parts of ${where}`, isBlocking: false };
  }
  if (json["fielddata_frequency_filter"] === undefined) return undefined;
  const failing = `sorts and aggregations by ${where}`;
  return { feature: "[fielddata_frequency_filter]", failing, isBlocking: false };
}

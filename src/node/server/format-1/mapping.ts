/** Reads a mapping in OpenSearch's format, which the masters have validated. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { objectOf } from "../../../common/base/large-json.js";
import type { IndexRules } from "../../search/fields/index-rules.js";
import { guessMarkOf, membersOf } from "../../search/fields/rule.js";
import { isSupportedDateFormat } from "./dates.js";
import { kindOfType, type FieldRule } from "./values.js";

export type MappedField =
  | { readonly is: "indexed"; readonly rule: FieldRule }
  /** `dynamic` applies to the unmapped fields in the object. */
  | { readonly is: "object"; readonly dynamic: string }
  /** Only kept in the source. A query on it is rejected if it has a `problem`, or finds nothing. */
  | { readonly is: "stored"; readonly problem?: string };

export type Field =
  | MappedField
  | { readonly is: "unmapped" }
  /** A document must not have this field, because `parent` is strict or is not an object. */
  | { readonly is: "forbidden"; readonly parent: string; readonly isStrict: boolean };

const ruleParameters = ["format", "coerce", "ignore_above", "ignore_malformed", "null_value"];
const analysisParameters = ["analyzer", "search_analyzer", "search_quote_analyzer", "normalizer"];

export class Mapping {
  /** By full name. The root has an empty name. */
  readonly #fields = new Map<string, MappedField>();
  readonly #multiFields = new Map<string, MappedField>();
  readonly #copyTargets = new Set<unknown>();
  readonly #nameLengthMax: number;
  readonly #hasDynamicTemplates: boolean;
  readonly #hasDefaultAnalyzer: boolean;

  /** Guessed fields count as unmapped. */
  constructor({ mapping: json, settings }: IndexRules) {
    const { dynamic_templates: templates } = json;
    this.#hasDynamicTemplates = Array.isArray(templates) && templates.length > 0;
    this.#hasDefaultAnalyzer = hasDefaultAnalyzer(settings);
    this.#add("", json, "true");
    this.#nameLengthMax = [...this.#fields.keys()].reduce(
      (max, { length }) => Math.max(max, length),
      0,
    );
  }

  sourceField(name: string): Field {
    const mapped = this.#fields.get(name);
    if (mapped !== undefined) return mapped;
    // Each step copies the name, so a long name with many dots would take very long.
    let parent = name.slice(0, this.#nameLengthMax + 1);
    let around: MappedField | undefined;
    while (around === undefined) {
      parent = parent.slice(0, Math.max(0, parent.lastIndexOf(".")));
      around = this.#fields.get(parent);
    }
    if (around.is === "stored") return around;
    if (around.is === "indexed") return { is: "forbidden", parent, isStrict: false };
    if (around.dynamic.startsWith("strict")) return { is: "forbidden", parent, isStrict: true };
    return { is: around.dynamic.startsWith("false") ? "stored" : "unmapped" };
  }

  /** Returns the treatment of a field in a query, which can also be a multi-field. */
  queryField(name: string): Field {
    if (this.#copyTargets.has(name)) return { is: "stored", problem: "[copy_to]" };
    const field = this.#multiFields.get(name) ?? this.sourceField(name);
    if (field.is === "unmapped" && this.#hasDynamicTemplates) {
      return { is: "stored", problem: "[dynamic_templates]; add the field to the mapping" };
    }
    const isText =
      field.is === "indexed"
        ? field.rule.type === "text"
        : field.is === "unmapped" && !name.endsWith(".keyword");
    return isText && this.#hasDefaultAnalyzer
      ? { is: "stored", problem: "the default analyzer in [index.analysis]" }
      : field;
  }

  #add(name: string, json: JsonObject, inheritedDynamic: string): void {
    if (json["enabled"] === false) {
      this.#fields.set(name, { is: "stored" });
    } else if ((json["type"] ?? "object") === "object") {
      const dynamic = String((json["dynamic"] as string | boolean | undefined) ?? inheritedDynamic);
      this.#fields.set(name, { is: "object", dynamic });
      for (const [key, child] of membersOf(json["properties"])) {
        if (guessMarkOf(child) !== undefined && child["properties"] === undefined) continue;
        this.#add(name === "" ? key : `${name}.${key}`, child, dynamic);
      }
    } else {
      for (const target of [json["copy_to"] ?? []].flat()) this.#copyTargets.add(target);
      this.#fields.set(name, this.#leafOf(name, json));
    }
  }

  #leafOf(name: string, json: JsonObject): MappedField {
    const problem = problemOf(json);
    const fields: [string, FieldRule][] = [];
    for (const [key, child] of membersOf(json["fields"])) {
      const field = this.#leafOf(`${name}.${key}`, child);
      if (problem === undefined) this.#multiFields.set(`${name}.${key}`, field);
      if (field.is === "indexed") fields.push([key, field.rule]);
    }
    if (problem !== undefined) return { is: "stored", problem };
    const parameters = ruleParameters.filter((key) => (json[key] ?? null) !== null);
    const rule = {
      type: json["type"],
      ...objectOf(parameters.map((key) => [key, json[key]])),
      ...(fields.length > 0 && { fields: objectOf(fields) }),
    };
    return { is: "indexed", rule: rule as FieldRule };
  }
}

/** Names the part of a field's mapping that prevents searches on it. */
function problemOf(json: JsonObject): string | undefined {
  const { type, format, index } = json;
  if (!Object.hasOwn(kindOfType, String(type))) return `the type [${String(type)}]`;
  if (type === "text" && index === false) return "[index: false]";
  if (typeof format === "string" && !isSupportedDateFormat(format)) {
    return `the date format [${format}]`;
  }
  const custom = analysisParameters.find(
    (key) => json[key] !== undefined && json[key] !== "standard" && json[key] !== "default",
  );
  return custom === undefined ? undefined : `a custom [${custom}]`;
}

function hasDefaultAnalyzer(settings: Readonly<Record<string, string>>): boolean {
  return Object.entries(settings).some(
    ([key, value]) =>
      /^index\.analysis\.analyzer\.default(_search|_search_quoted)?\./.test(key) &&
      !(key.endsWith(".type") && value === "standard"),
  );
}

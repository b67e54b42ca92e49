/** Finds the fields of a mapping by their full names. */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import { Analyzers, legacyAnalyzerName } from "../words/analyzers.js";
import { type Detected, Guesses } from "./guesses.js";
import { digestOf, type IndexRules } from "./index-rules.js";
import { guessMarkOf, membersOf, type Rule, type RuleContext, ruleOf, textOf } from "./rule.js";

export type Field =
  /** The name of the rule is shorter than the path if the path leads into its value. */
  | { readonly is: "value"; readonly rule: Rule }
  /** `dynamic` applies to the unmapped fields in the object. */
  | {
      readonly is: "object";
      readonly dynamic: string;
      readonly isGuessed: boolean;
      readonly json: JsonObject;
    }
  /** Only kept in the source. A query on it is rejected if it has a `problem`, or finds nothing. */
  | {
      readonly is: "stored";
      readonly problem?: string;
      /** True for an object around a field with `copy_to`. */
      readonly hasCopiedMembers?: boolean;
    }
  /** `parent` is the nearest mapped field around it. */
  | { readonly is: "unmapped"; readonly parent: string };

const nestedField = { is: "stored", problem: "the type [nested]" } as const;

export class Mapping {
  readonly rules: IndexRules;
  readonly digest: string;
  readonly guesses: Guesses;
  /** The fields that have `copy_to`. */
  readonly copied: Rule[] = [];
  /** The fields that exist in documents without a value: aliases and constants. */
  readonly implied: Rule[] = [];
  /** Outside the mapping, only n-grams cause ignored values, and they need a custom analyzer. */
  readonly hasCustomAnalyzers: boolean;
  /** False if no analyzer can create n-grams. */
  readonly mayHaveGrams: boolean;
  /** Includes objects and multi-fields, like the limit of the masters. */
  readonly fieldsCount: number;
  readonly #context: RuleContext;
  /** The root has an empty name. */
  readonly #fields = new Map<string, Field>();
  readonly #multiFields = new Map<string, Rule>();
  readonly #copyTargets = new Map<string, readonly string[]>();
  /** The targets of `copy_to`, and the objects around them. */
  readonly #copiedTo = new Set<string>();

  constructor(rules: IndexRules) {
    const { mapping, settings, createdFormat } = rules;
    this.rules = rules;
    this.digest = digestOf(JSON.stringify([mapping, settings, createdFormat]));
    this.guesses = new Guesses(mapping);
    this.hasCustomAnalyzers = Object.keys(settings).some((key) =>
      key.startsWith("index.analysis."),
    );
    this.mayHaveGrams = Object.values(settings).some((value) =>
      /gram|shingle|hierarchy|keyword_repeat|=>/i.test(value),
    );
    this.#context = {
      settings,
      analyzers: new Analyzers(settings),
      isConverted: createdFormat === 1,
      detectedFormats: this.guesses.dateFormats,
    };
    this.#add("", mapping, "true");
    this.fieldsCount = fieldsCountIn(mapping);
  }

  get analyzers(): Analyzers {
    return this.#context.analyzers;
  }

  get isConverted(): boolean {
    return this.#context.isConverted;
  }

  /** The signature of the words of release 0.6. */
  get legacySignature(): string {
    const analyzer = this.#context.analyzers.analyzer(legacyAnalyzerName);
    return "signature" in analyzer ? analyzer.signature : "";
  }

  /** Returns the treatment of a path in a source. */
  fieldAt(path: string): Field {
    const mapped = this.#fields.get(path);
    if (mapped !== undefined) return mapped;
    let parent = "";
    for (let end = path.indexOf("."); end > 0; end = path.indexOf(".", end + 1)) {
      if (!this.#fields.has(path.slice(0, end))) break;
      parent = path.slice(0, end);
    }
    const around = this.fieldAt(parent);
    if (around.is === "object" && around.dynamic.startsWith("false")) return { is: "stored" };
    if (around.is === "stored" && hasMembers(around)) return nestedField;
    return hasMembers(around) ? { is: "unmapped", parent } : around;
  }

  /**
   * True if the path is searchable, but the mapping does not mention it. Documents can have any
   * number of such paths, so no work may depend on all of them having columns.
   */
  isOutside(path: string): boolean {
    if (this.#multiFields.has(path) || this.#copiedTo.has(path)) return false;
    return this.fieldAt(path).is === "unmapped";
  }

  /** Returns the names of all fields with values, including multi-fields and aliases. */
  valueNames(): string[] {
    const fields = [...this.#fields].filter(([, field]) => field.is === "value");
    return [...fields, ...this.#multiFields].map(([name]) => name);
  }

  /** Returns the targets of `copy_to` that the mapping has no type for. */
  unmappedCopyTargets(): string[] {
    const targets = new Set(this.copied.flatMap(({ copyTargets }) => copyTargets));
    return [...targets].filter((name) => isUnmapped(this.fieldAt(name)));
  }

  copyTargetsOf(path: string): readonly string[] {
    return this.#copyTargets.get(path) ?? [];
  }

  multiField(name: string): Rule | undefined {
    return this.#multiFields.get(name);
  }

  guess(name: string, detected: Detected): Rule {
    return this.guessedRule(name, this.guesses.mappingOf(name, detected));
  }

  guessedRule(name: string, json: JsonObject): Rule {
    return ruleOf(name, json, true, this.#context);
  }

  /** Reads one field without the fields in it. */
  fieldOf(name: string, json: JsonObject, isGuessed: boolean, inheritedDynamic = "true"): Field {
    const { type = "object", enabled, dynamic } = json;
    if (textOf(enabled) === "false") return { is: "stored" };
    if (type === "nested") return nestedField;
    if (type !== "object")
      return { is: "value", rule: ruleOf(name, json, isGuessed, this.#context) };
    return { is: "object", dynamic: textOf(dynamic) ?? inheritedDynamic, isGuessed, json };
  }

  #add(name: string, json: JsonObject, inheritedDynamic: string): void {
    const field = this.fieldOf(name, json, guessMarkOf(json) !== undefined, inheritedDynamic);
    this.#fields.set(name, field);
    if (field.is === "value") this.#addRule(field.rule);
    if (field === nestedField) this.#addNested(name, name, json);
    if (field.is !== "object") return;
    const prefix = name === "" ? "" : `${name}.`;
    for (const [key, child] of membersOf(json["properties"])) {
      // A mapping from gRPC can have dots in its names.
      for (const parent of parentsOf(key)) {
        if (!this.#fields.has(prefix + parent)) {
          this.#fields.set(prefix + parent, { ...field, isGuessed: !isStrict(field), json: {} });
        }
      }
      this.#add(prefix + key, child, field.dynamic);
    }
  }

  /** A field in the nested object `root` has no column, but can copy its values to other fields. */
  #addNested(root: string, name: string, json: JsonObject): void {
    const field = this.fieldOf(name, json, false);
    if (field.is === "object" || field === nestedField) {
      for (const [key, child] of membersOf(json["properties"])) {
        this.#addNested(root, `${name}.${key}`, child);
      }
    } else if (field.is === "value" && field.rule.copyTargets.length > 0) {
      this.#addCopied(field.rule);
      for (const parent of parentsOf(name).filter((one) => isWithin(one, root))) {
        this.#fields.set(parent, { ...nestedField, hasCopiedMembers: true });
      }
    }
  }

  #addCopied(rule: Rule): void {
    this.copied.push(rule);
    this.#copyTargets.set(rule.name, rule.copyTargets);
    for (const target of rule.copyTargets) {
      for (const name of [...parentsOf(target), target]) this.#copiedTo.add(name);
    }
  }

  #addRule(rule: Rule): void {
    if (rule.copyTargets.length > 0) this.#addCopied(rule);
    if (rule.type === "alias" || rule.type === "constant_keyword") this.implied.push(rule);
    for (const inner of withMultiFields(rule).slice(1)) this.#multiFields.set(inner.name, inner);
  }
}

function fieldsCountIn(json: JsonObject): number {
  const members = [...membersOf(json["properties"]), ...membersOf(json["fields"])];
  return members.reduce((count, [, inner]) => count + 1 + fieldsCountIn(inner), 0);
}

/** True if the members of an object at this field are separate fields. */
export function hasMembers(field: Field): boolean {
  if (field.is !== "value") return field.is !== "stored" || field.hasCopiedMembers === true;
  const { isGuessed, kind } = field.rule;
  return isGuessed && kind !== "flat" && kind !== "other";
}

/** True if the mapping has no type for a value at this field. */
export function isUnmapped(field: Field): boolean {
  return field.is === "unmapped" || (field.is === "object" && field.isGuessed);
}

export function isStrict(field: Field): boolean {
  return field.is === "object" && field.dynamic.startsWith("strict");
}

export function withMultiFields(rule: Rule): Rule[] {
  return [rule, ...rule.multiFields.flatMap(withMultiFields)];
}

/** Returns `a` and `a.b` for `a.b.c`. */
export function parentsOf(name: string): string[] {
  const parents: string[] = [];
  for (let end = name.indexOf("."); end > 0; end = name.indexOf(".", end + 1)) {
    parents.push(name.slice(0, end));
  }
  return parents;
}

/** True if the name is that of `outer`, or of a field in it. */
export function isWithin(name: string, outer: string): boolean {
  return name.startsWith(outer) && (name.length === outer.length || name[outer.length] === ".");
}

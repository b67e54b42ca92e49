/** Finds the values of fields in a source, including multi-fields, aliases and copies. */
import { isJsonObject, type JsonObject } from "../../../common/base/canonical-json.js";
import { defaultText } from "../fields/guesses.js";
import type { Key } from "../fields/keys.js";
import { isUnmapped, type Mapping, withMultiFields } from "../fields/mapping.js";
import { type Rule, textOf } from "../fields/rule.js";
import { isScalar, type Scalar } from "../fields/scalars.js";
import { SourceWalker } from "../fields/source-walker.js";
import { keyOf } from "../fields/values.js";
import { invalidValue } from "../request-error.js";
import type { DetailsBudget } from "./details-budget.js";
import type { FieldPattern } from "./field-patterns.js";
import { fieldValuesMax } from "./limits.js";

export interface FieldValue {
  readonly rule: Rule;
  readonly given: unknown;
  /** For the kind `text`, the text. Empty for the kinds `flat` and `other`. */
  readonly key: Key;
  /** True if the value does not fit its guessed field. `rule` is then that of a text. */
  readonly isMisfit: boolean;
}

/** A walker remembers each path, so it is replaced after this many. */
const walkedPathsCountMax = 10_000;

export class SourceValues {
  readonly #mapping: Mapping;
  readonly #budget: DetailsBudget;
  /** The values by path. They are converted only for the requested fields. */
  readonly #given = new Map<string, unknown[]>();
  readonly #wantedNames: readonly string[] | undefined;
  #walker: SourceWalker | undefined;
  #pathsCount = 0;

  /** @param patterns If given, only these can be selected. */
  constructor(mapping: Mapping, budget: DetailsBudget, patterns?: readonly FieldPattern[]) {
    this.#mapping = mapping;
    this.#budget = budget;
    const names = patterns?.map(({ pattern }) => withoutAlias(pattern, mapping));
    const isPlain =
      mapping.copied.length === 0 && names?.some((one) => one.includes("*")) === false;
    this.#wantedNames = isPlain ? names : undefined;
  }

  /** Replaces the values of the last source. */
  read(source: JsonObject): void {
    this.#given.clear();
    if (this.#pathsCount > walkedPathsCountMax) this.#walker = undefined;
    (this.#walker ??= this.#newWalker()).walk(source);
    for (const { type, name, json } of this.#mapping.implied) {
      if (type === "constant_keyword") this.#given.set(name, [json["value"]]);
    }
  }

  /** Yields the matching fields that have values. The values are in the order of the source. */
  *select({ pattern, matches }: FieldPattern): Generator<[name: string, values: FieldValue[]]> {
    for (const name of pattern.includes("*") ? this.#names() : [pattern]) {
      this.#budget.step();
      const values = matches(name) ? this.#valuesOf(withoutAlias(name, this.#mapping)) : [];
      if (values.length > 0) yield [name, values];
    }
  }

  #newWalker(): SourceWalker {
    this.#pathsCount = 0;
    const includes = (path: string): boolean => {
      this.#pathsCount += 1;
      return (
        this.#wantedNames?.some((name) => name.startsWith(path) || path.startsWith(name)) ?? true
      );
    };
    const receiverOf: ConstructorParameters<typeof SourceWalker>[1] = (path, shape) => {
      const targets = shape === "whole" ? [] : this.#mapping.copyTargetsOf(path);
      const paths = shape === "object" ? [] : [path, ...targets];
      return (value) => {
        this.#budget.step();
        for (const one of paths) this.#listAt(one).push(value);
      };
    };
    return new SourceWalker(this.#mapping, receiverOf, includes);
  }

  #listAt(path: string): unknown[] {
    const list = this.#given.get(path) ?? [];
    this.#given.set(path, list);
    return list;
  }

  #names(): Set<string> {
    const rules = [...this.#given.keys()].flatMap((path) => this.#ruleAt(path) ?? []);
    const all = [...rules.flatMap(withMultiFields), ...this.#mapping.implied];
    return new Set(all.map(({ name }) => name));
  }

  /** A new field gets its mapping only after the write. Until then, its first value decides. */
  #ruleAt(path: string): Rule | undefined {
    const field = this.#mapping.fieldAt(path);
    if (field.is === "value") return field.rule;
    const first = this.#given.get(path)?.find(isScalar);
    if (first === undefined || !isUnmapped(field)) return undefined;
    return this.#mapping.guess(path, this.#mapping.guesses.detect(first));
  }

  #valuesOf(name: string): FieldValue[] {
    const field = this.#mapping.fieldAt(name);
    if (field.is === "value" && field.rule.kind === "flat" && field.rule.name !== name) {
      const scalars = [...this.#given].flatMap(([path, list]) => scalarsAt(name, path, list));
      return this.#converted(this.#mapping.guessedRule(name, { type: "keyword" }), scalars);
    }
    // A multi-field has the values of a field around it.
    for (let end = name.length; end > 0; end = name.lastIndexOf(".", end - 1)) {
      const path = name.slice(0, end);
      const list = this.#given.get(path);
      const outer = list && this.#ruleAt(path);
      const rule = outer && withMultiFields(outer).find((one) => one.name === name);
      if (list !== undefined && rule !== undefined) return this.#converted(rule, list);
    }
    return [];
  }

  #converted(rule: Rule, list: readonly unknown[]): FieldValue[] {
    if (list.length > fieldValuesMax) {
      throw invalidValue(
        `field [${rule.name}] has more than ${fieldValuesMax} values in a hit; use [_source]`,
      );
    }
    const own = rule.type === "constant_keyword" ? { ...rule, type: "keyword" } : rule;
    let text: Rule | undefined;
    return list.flatMap((given): FieldValue[] => {
      this.#budget.step();
      const key = rule.kind === "flat" && isJsonObject(given) ? "" : keyOf(own, given);
      if (typeof key === "string") return [{ rule, given, key, isMisfit: false }];
      if (key === null || !rule.isGuessed || !isScalar(given)) return [];
      text ??= this.#mapping.guessedRule(rule.name, defaultText);
      return [{ rule: text, given, key: String(given), isMisfit: true }];
    });
  }
}

/** Returns the rule of a field or multi-field in the mapping. Follows an alias. */
export function mappedRuleOf(given: string, mapping: Mapping): Rule | undefined {
  const name = withoutAlias(given, mapping);
  const field = mapping.fieldAt(name);
  return field.is === "value" && field.rule.name === name ? field.rule : mapping.multiField(name);
}

function withoutAlias(name: string, { implied }: Mapping): string {
  return textOf(implied.find((rule) => rule.name === name)?.json["path"]) ?? name;
}

/** Returns the values that have the full name `name`, inside the value at `path`. */
function scalarsAt(name: string, path: string, value: unknown): Scalar[] {
  if (!name.startsWith(path)) return [];
  if (Array.isArray(value)) return value.flatMap((one) => scalarsAt(name, path, one));
  if (!isJsonObject(value)) return path === name && isScalar(value) ? [value] : [];
  return Object.entries(value).flatMap(([key, one]) => scalarsAt(name, `${path}.${key}`, one));
}

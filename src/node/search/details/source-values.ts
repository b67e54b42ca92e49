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

export class SourceValues {
  readonly #mapping: Mapping;
  readonly #budget: DetailsBudget;
  /** The values by path. They are converted only for the requested fields. */
  readonly #given = new Map<string, unknown[]>();

  constructor(source: JsonObject, mapping: Mapping, budget: DetailsBudget) {
    this.#mapping = mapping;
    this.#budget = budget;
    const walker = new SourceWalker(mapping, (path, shape) => {
      const targets = shape === "whole" ? [] : mapping.copyTargetsOf(path);
      const lists = shape === "object" ? [] : [path, ...targets].map((one) => this.#listAt(one));
      return (value) => {
        budget.step();
        for (const list of lists) list.push(value);
      };
    });
    walker.walk(source);
    for (const { type, name, json } of mapping.implied) {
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

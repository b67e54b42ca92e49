/**
 * Finds the fields of an index that match a pattern such as `user.*`. Parsers pass fields on by name,
 * so two kinds of fields get a name that begins with a mark, which no path can have: a field whose
 * typed strings must not match as words, and a stand-in for many paths outside the mapping.
 */
import { globOf } from "../../../common/base/glob.js";
import { withMultiFields } from "../fields/mapping.js";
import { kindsOfTypes, type Rule, textOf } from "../fields/rule.js";
import { fieldNameLengthMax } from "../limits.js";
import { Definition } from "../words/definition.js";
import { fieldError } from "./syntax.js";
import { metadataNames, type QueryContext, realNameOf, type Target, targetOf } from "./targets.js";
import { hasTypedStrings, onlyMisfits } from "./typed-strings.js";

export interface NamedTarget extends Target {
  /** True if only a pattern has found the field, and it has typed strings. */
  readonly isFound?: boolean;
  /** Set for a stand-in: selects the paths for which it stands. */
  readonly acceptsPath?: (path: string) => boolean;
}

/** Half of a surrogate pair. */
const mark = "\ud800";
const standInName = new RegExp(`^${mark}${mark}(\\d+):(.*)$`, "s");
const keywordEnd = ".keyword";

/** Removes the mark of a found field. */
export function plainNameOf(name: string): string {
  return name.startsWith(mark) ? name.slice(mark.length) : name;
}

export class FieldNames {
  readonly #context: QueryContext;
  #all: readonly string[] | undefined;
  readonly #searchable = new Map<string, string | undefined>();
  readonly #standIns: NamedTarget[] = [];
  /** By pattern. */
  readonly #standInNames = new Map<string, readonly string[]>();

  constructor(context: QueryContext) {
    this.#context = context;
  }

  defaults(): readonly string[] {
    const key = "index.query.default_field";
    const text = this.#context.mapping.rules.settings[key] ?? "*";
    return new Definition(key, [[key, text]]).list(key) ?? [];
  }

  matching(pattern: string): string[] {
    return [...this.#namesMatching(pattern), ...this.#standInsMatching(pattern)];
  }

  /** Follows aliases, and omits the fields in which OpenSearch would not search a text. */
  searchable(pattern: string): string[] {
    const known = this.#searchable;
    const names = this.#namesMatching(pattern).flatMap((name) => {
      if (!known.has(name)) known.set(name, this.#searchableNameOf(name));
      return known.get(name) ?? [];
    });
    const standIns = this.#standInsMatching(pattern).filter((name) => {
      const rule = this.targetOf(name)?.rule;
      if (rule?.problem === undefined || isOmitted(rule)) return rule?.problem === undefined;
      throw fieldError(`cannot search [${pattern}]: searches do not support ${rule.problem}`);
    });
    return [...new Set(names), ...standIns];
  }

  /** True if a pattern of this query has found the field. */
  isFromPattern(name: string): boolean {
    return name.startsWith(mark) || this.#searchable.has(name);
  }

  /** Accepts the names of a query, and those of this class with any suffix. @throws RequestError */
  targetOf(name: string): NamedTarget | undefined {
    if (!name.startsWith(mark)) return targetOf(name, this.#context);
    const [, position, suffix = ""] = standInName.exec(name) ?? [];
    if (position === undefined) return this.#foundTargetOf(name.slice(mark.length));
    const target = this.#standIns[Number(position)];
    if (target === undefined) return undefined;
    const rule = withMultiFields(target.rule).find((one) => one.name === target.rule.name + suffix);
    return rule && { ...target, rule };
  }

  #namesMatching(pattern: string): string[] {
    if (pattern.length > 2 * fieldNameLengthMax) return [];
    const { mapping, unmapped } = this.#context;
    const pathsOf = (): string[] => [
      ...new Set([...(unmapped?.().names ?? []), ...mapping.unmappedCopyTargets()]),
    ];
    this.#all ??= [
      ...mapping.valueNames(),
      ...pathsOf().flatMap((path) => [path, path + keywordEnd]),
    ];
    return this.#all.filter(globOf(pattern));
  }

  #standInsMatching(pattern: string): readonly string[] {
    const { mapping, unmapped } = this.#context;
    const { standIns = [], hasPath } = unmapped?.() ?? {};
    if (standIns.length === 0 || pattern.length > 2 * fieldNameLengthMax) return [];
    const known = this.#standInNames.get(pattern);
    if (known !== undefined) return known;
    const matches = globOf(pattern);
    const names = ["", keywordEnd].flatMap((end) => {
      const acceptsPath = (path: string): boolean => matches(path + end) && mapping.isOutside(path);
      const rules = standIns.flatMap((outer) =>
        withMultiFields(outer).filter(({ name }) => name === outer.name + end),
      );
      return (hasPath?.(acceptsPath) === true ? rules : []).map(
        (rule) => `${mark}${mark}${this.#standIns.push({ rule, fallbacks: [], acceptsPath }) - 1}:`,
      );
    });
    this.#standInNames.set(pattern, names);
    return names;
  }

  /** Returns undefined unless the field has typed strings. */
  #foundTargetOf(name: string): NamedTarget | undefined {
    const { mapping } = this.#context;
    const target = targetOf(name, this.#context);
    if (target === undefined) return undefined;
    if (hasTypedStrings(target, mapping)) return { ...target, isFound: true };
    if (!target.rule.isGuessed || target.rule.kind !== "keyword" || !name.endsWith(keywordEnd))
      return undefined;
    const outer = targetOf(name.slice(0, -keywordEnd.length), this.#context);
    if (outer === undefined || !hasTypedStrings(outer, mapping)) return undefined;
    return { ...target, rule: onlyMisfits(target.rule, outer.rule), isFound: true };
  }

  /** @throws RequestError for an unsupported analyzer, because omitting its field loses hits */
  #searchableNameOf(given: string): string | undefined {
    const { mapping } = this.#context;
    const name = metadataNames.includes(given) ? undefined : realNameOf(given, mapping);
    if (name === undefined) return undefined;
    const field = mapping.fieldAt(name);
    const rule = mapping.multiField(name) ?? (field.is === "value" ? field.rule : undefined);
    if (field.is === "stored" || (rule !== undefined && isOmitted(rule))) return undefined;
    if (this.#foundTargetOf(name) !== undefined) return mark + name;
    return targetOf(name, this.#context) === undefined ? undefined : name;
  }
}

function isOmitted({ kind, type, json }: Rule): boolean {
  return kind === "other" && (!kindsOfTypes.has(type) || textOf(json["index"]) === "false");
}

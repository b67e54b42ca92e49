/** Finds the fields of an index that match a pattern such as `user.*`. */
import { globOf } from "../../../common/base/glob.js";
import { kindsOfTypes, textOf } from "../fields/rule.js";
import { fieldNameLengthMax } from "../limits.js";
import { Definition } from "../words/definition.js";
import { metadataNames, type QueryContext, realNameOf, targetOf } from "./targets.js";

export class FieldNames {
  readonly #context: QueryContext;
  #all: readonly string[] | undefined;
  readonly #searchable = new Map<string, string | undefined>();

  constructor(context: QueryContext) {
    this.#context = context;
  }

  defaults(): readonly string[] {
    const key = "index.query.default_field";
    const text = this.#context.mapping.rules.settings[key] ?? "*";
    return new Definition(key, [[key, text]]).list(key) ?? [];
  }

  matching(pattern: string): string[] {
    if (pattern.length > 2 * fieldNameLengthMax) return [];
    const { mapping, unmappedPaths } = this.#context;
    this.#all ??= [
      ...mapping.valueNames(),
      ...(unmappedPaths?.() ?? []).flatMap((path) => [path, `${path}.keyword`]),
    ];
    return this.#all.filter(globOf(pattern));
  }

  /** Follows aliases, and omits the fields in which OpenSearch would not search a text. */
  searchable(pattern: string): string[] {
    const known = this.#searchable;
    const names = this.matching(pattern).flatMap((name) => {
      if (!known.has(name)) known.set(name, this.#searchableNameOf(name));
      return known.get(name) ?? [];
    });
    return [...new Set(names)];
  }

  /** @throws RequestError for an unsupported analyzer, because omitting its field loses hits */
  #searchableNameOf(given: string): string | undefined {
    const { mapping } = this.#context;
    const name = metadataNames.includes(given) ? undefined : realNameOf(given, mapping);
    if (name === undefined) return undefined;
    const field = mapping.fieldAt(name);
    const rule = mapping.multiField(name) ?? (field.is === "value" ? field.rule : undefined);
    const isOmitted =
      field.is === "stored" ||
      (rule?.kind === "other" &&
        (!kindsOfTypes.has(rule.type) || textOf(rule.json["index"]) === "false"));
    return isOmitted || targetOf(name, this.#context) === undefined ? undefined : name;
  }
}

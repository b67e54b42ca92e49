/** Numbers of field types and analysis components in the indices, for `/_cluster/stats`. */
import { isJsonObject, type JsonObject } from "../../../../common/base/canonical-json.js";
import { sortedBy } from "../../../../common/base/sorted.js";
import { propertiesOf, toMappingTree, typeOf } from "../../../state/mappings/mapping.js";
import type { IndexRecord } from "../../../../common/model/model.js";

type Counts = Map<string, number>;

const analysisLists = [
  ...(["char_filter_types", "tokenizer_types", "filter_types", "analyzer_types"] as const),
  ...(["built_in_char_filters", "built_in_tokenizers", "built_in_filters"] as const),
  "built_in_analyzers" as const,
];
type ListName = "field_types" | (typeof analysisLists)[number];
type CountsByList = ReadonlyMap<ListName, Counts>;

/** Index records are immutable, so each is counted only once. */
const countsCache = new WeakMap<IndexRecord, CountsByList>();

export class MappingStats {
  readonly #totals = new Map<ListName, Map<string, { count: number; indices: number }>>();

  add(index: IndexRecord): void {
    const lists = countsCache.get(index) ?? countsOf(index);
    countsCache.set(index, lists);
    for (const [list, counts] of lists) {
      const totals =
        this.#totals.get(list) ?? new Map<string, { count: number; indices: number }>();
      this.#totals.set(list, totals);
      for (const [name, count] of counts) {
        const total = totals.get(name) ?? { count: 0, indices: 0 };
        totals.set(name, { count: total.count + count, indices: total.indices + 1 });
      }
    }
  }

  mappings(): object {
    return { field_types: this.#listOf("field_types") };
  }

  analysis(): object {
    return Object.fromEntries(analysisLists.map((list) => [list, this.#listOf(list)]));
  }

  #listOf(list: ListName): object[] {
    const totals = sortedBy([...(this.#totals.get(list) ?? [])], ([name]) => name);
    return totals.map(([name, { count, indices }]) => ({ name, count, index_count: indices }));
  }
}

/**
 * Counts the field types of one index, the types of the analysis components that it defines, and
 * its uses of built-in components.
 */
function countsOf(index: IndexRecord): CountsByList {
  const lists = new Map<ListName, Counts>();
  const add = (list: ListName, name: string): void => {
    const counts: Counts = lists.get(list) ?? new Map<string, number>();
    lists.set(list, counts);
    counts.set(name, (counts.get(name) ?? 0) + 1);
  };
  const components = componentsOf(index.settings.custom);
  const addIfBuiltIn = (group: string, list: ListName, names: string): void => {
    for (const name of names.split(",")) {
      if (name !== "" && !components.has(`${group}.${name}`)) add(list, name);
    }
  };
  for (const field of fieldsOf(toMappingTree(index.mappings))) {
    add("field_types", typeOf(field));
    const names = ["analyzer", "search_analyzer", "search_quote_analyzer"];
    const analyzers = new Set(names.map((name) => field[name]));
    for (const name of analyzers) {
      if (typeof name === "string") addIfBuiltIn("analyzer", "built_in_analyzers", name);
    }
  }
  for (const [key, settings] of components) {
    const [group = ""] = key.split(".", 1);
    const list = analysisLists.find((name) => name === `${group}_types`);
    if (list !== undefined) add(list, settings.get("type") ?? "custom");
    if (group !== "analyzer") continue;
    addIfBuiltIn("char_filter", "built_in_char_filters", settings.get("char_filter") ?? "");
    addIfBuiltIn("tokenizer", "built_in_tokenizers", settings.get("tokenizer") ?? "");
    addIfBuiltIn("filter", "built_in_filters", settings.get("filter") ?? "");
  }
  return lists;
}

/**
 * Returns the settings of each component that the index defines below `index.analysis`, by a key
 * such as `analyzer.mine`. All other components count as built in.
 */
function componentsOf(
  settings: Readonly<Record<string, string>>,
): ReadonlyMap<string, ReadonlyMap<string, string>> {
  const components = new Map<string, Map<string, string>>();
  for (const [key, value] of Object.entries(settings)) {
    const [, component, name] = /^index\.analysis\.(\w+\.[^.]+)\.([^.]+)/.exec(key) ?? [];
    if (component === undefined || name === undefined) continue;
    const own = components.get(component) ?? new Map<string, string>();
    components.set(component, own.set(name, [own.get(name) ?? [], value].flat().join(",")));
  }
  return components;
}

function* fieldsOf(parent: JsonObject): Generator<JsonObject, undefined> {
  const { fields } = parent as { readonly fields?: unknown };
  const multiFields = isJsonObject(fields) ? Object.values(fields).filter(isJsonObject) : [];
  for (const field of [...Object.values(propertiesOf(parent)), ...multiFields]) {
    yield field;
    yield* fieldsOf(field);
  }
}

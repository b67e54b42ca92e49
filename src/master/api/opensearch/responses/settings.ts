/**
 * Formats the settings of indices and of the cluster for responses: flat, nested or with defaults.
 * Also has helpers for updates of settings.
 */
import { objectOf } from "../../../../common/base/large-json.js";
import { sortedBy } from "../../../../common/base/sorted.js";
import type { IndexRecord } from "../../../../common/model/model.js";
import { knownSettingsOf } from "../../../state/opensearch/known-settings.js";
import { settingRows } from "../../../state/settings/requested-settings.js";
import type { SettingScope } from "../../../state/settings/setting-names.js";
import { listOrText } from "../../../../common/model/setting-values.js";
import { indexFields } from "../../../../common/model/settings-table.js";
import { providedNameKey } from "../../operations/indices.js";
import { flagOf, type Query } from "../../../../common/rest/parameters.js";
import { flatSettingsOf } from "../../operations/flat-settings.js";

type Texts = Readonly<Record<string, string>>;

/** Like `flatSettingsOf`, plus settings that the state does not store but OpenSearch shows. */
export function openSearchSettingsOf(index: IndexRecord): Texts {
  return {
    "index.replication.type": "DOCUMENT",
    ...flatSettingsOf(index),
    ...(index.state === "closed" ? { "index.verified_before_close": "true" } : {}),
  };
}

export function shownSettings(flat: Texts, query: Query): object {
  if (!flagOf(query, "flat_settings")) return nestedSettings(flat);
  const entries = sortedBy(Object.entries(flat), ([name]) => name);
  return objectOf(entries.map(([name, text]) => [name, listOrText(name, text)]));
}

const defaultsOfScope = new Map<SettingScope, Texts>();

export function unsetDefaults(explicit: Texts, scope: SettingScope): Texts {
  const defaults = defaultsOfScope.get(scope) ?? allDefaults(scope);
  defaultsOfScope.set(scope, defaults);
  const all = scope === "index" ? { ...defaults, ...dependentDefaults(explicit) } : defaults;
  return objectOf(Object.entries(all).filter(([key]) => !Object.hasOwn(explicit, key)));
}

function dependentDefaults({
  [indexFields.numberOfShards.key]: shards = "1",
  "index.merge.scheduler.max_thread_count": mergeThreads = "1",
}: Texts): Texts {
  return {
    "index.number_of_routing_shards": shards,
    "index.merge.scheduler.max_merge_count": String(Number(mergeThreads) + 5),
  };
}

function allDefaults(scope: SettingScope): Texts {
  const known = [...knownSettingsOf(scope).byKey.values()];
  const plain = known.filter(({ key }) => !key.includes("*"));
  return objectOf(plain.map(({ key, fallback }) => [key, fallback]));
}

type Nested = Map<string, unknown>;

/**
 * Nests names at their dots. If both `a` and `a.b` have a value, the result has the keys `a` and
 * `a.b`, as in OpenSearch.
 */
export function nestedSettings(
  flat: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> {
  const root: Nested = new Map();
  for (const name of Object.keys(flat).sort()) {
    const value = flat[name];
    insertNested(root, name, typeof value === "string" ? listOrText(name, value) : value);
  }
  return toObject(root);
}

function insertNested(root: Nested, name: string, value: unknown): void {
  let at = root;
  let keyPrefix = "";
  let rest = name;
  for (let dot = rest.indexOf("."); dot >= 0; dot = rest.indexOf(".")) {
    const key = keyPrefix + rest.slice(0, dot);
    rest = rest.slice(dot + 1);
    const below = at.get(key) ?? new Map();
    if (below instanceof Map) {
      at.set(key, below);
      at = below as Nested;
      keyPrefix = "";
    } else {
      // `key` already has a value, so the next part of the name is joined to it instead of nested.
      keyPrefix = `${key}.`;
    }
  }
  at.set(keyPrefix + rest, value);
}

function toObject(nested: Nested): Readonly<Record<string, unknown>> {
  return objectOf(
    [...nested].map(([name, value]) => [
      name,
      value instanceof Map ? toObject(value as Nested) : value,
    ]),
  );
}

/**
 * Returns the names of the index settings that a request can reset: the changeable settings that
 * masters use, and the keys of `custom`, in which an index stores settings without a dedicated
 * field.
 */
export function settableNames(custom: Readonly<Record<string, string>>): readonly string[] {
  const fields = settingRows("index").flatMap(({ key, isFixed }) => (isFixed ? [] : [key]));
  const names = new Set([...Object.keys(custom), ...fields]);
  names.delete(providedNameKey);
  return [...names];
}

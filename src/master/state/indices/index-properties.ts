/**
 * Compares an index with a newer record that a data node has stored. After a restore of the
 * masters, the differences are the changes since the backup.
 */
import { ownValue } from "../../../common/base/own-value.js";
import { shortened } from "../../../common/base/text.js";
import type { StoredIndex } from "../encoding/stored-index.js";
import { limits } from "../../../common/model/limits.js";
import type { IndexProperty } from "../../../common/model/loss-record.js";
import type { IndexMetadata } from "../../../common/model/model.js";
import { delayedTimeoutKey } from "../settings/allocation-settings.js";
import { floodBlockSetting } from "../../../common/model/settings-table.js";

export const aliasPrefix = "alias ";
export const settingPrefix = "setting ";
export const policyProperty = "lifecycle policy";

/**
 * Returns the values of `name`, `state`, the policy, each alias and each setting. Omits the
 * mapping, and the settings that the leader changes automatically.
 */
export function propertiesOf({ index, deletedAtMs }: StoredIndex): ReadonlyMap<string, string> {
  const state = deletedAtMs === undefined ? index.state : "deleted";
  const entries: (readonly [string, string])[] = [
    ["name", index.name],
    ["state", state],
    ...(index.lifecycle ? [[policyProperty, index.lifecycle.policy] as const] : []),
    ...Object.keys(index.aliases).map(
      (name) => [aliasPrefix + name, aliasText(index, name)] as const,
    ),
    ...Object.entries(settingsOf(index)).map(
      ([key, value]) => [settingPrefix + key, value] as const,
    ),
  ];
  const short = (text: string): string => shortened(text, limits.lostPropertyLengthMax);
  return new Map(entries.map(([key, value]) => [short(key), short(value)]));
}

/** Returns the properties of `stored` that differ. A deletion makes the others irrelevant. */
export function lostChanges(index: IndexMetadata, stored: StoredIndex): IndexProperty[] {
  if (stored.deletedAtMs !== undefined) return [{ key: "state", value: "deleted" }];
  const [current, newer] = [propertiesOf({ index }), propertiesOf(stored)];
  return [...new Set([...newer.keys(), ...current.keys()])]
    .map((key) => ({ key, value: newer.get(key) ?? "" }))
    .filter(({ key, value }) => value !== (current.get(key) ?? ""))
    .slice(0, limits.lossesCountMax);
}

function aliasText({ aliases, aliasOptions = {} }: IndexMetadata, name: string): string {
  const { isWriteIndex, isHidden, indexRouting, searchRouting } =
    ownValue(aliasOptions, name) ?? {};
  const parts = Object.entries({
    is_write_index: isWriteIndex,
    is_hidden: isHidden,
    index_routing: indexRouting,
    search_routing: searchRouting,
    filter: ownValue(aliases, name) || undefined,
  }).flatMap(([key, value]) => (value === undefined ? [] : [`${key}=${String(value)}`]));
  return parts.length === 0 ? plainAlias : parts.join(", ");
}

/** The value of an alias without a filter or an option. */
export const plainAlias = "no options";

function settingsOf({
  settings,
  expandsReplicas,
}: IndexMetadata): Readonly<Record<string, string>> {
  const { numberOfReplicas, refreshInterval, delayedTimeoutMs, compression, tiering } = settings;
  return {
    ...settings.custom,
    [floodBlockSetting]: "",
    "index.number_of_replicas": expandsReplicas ? "" : String(numberOfReplicas),
    "index.refresh_interval": refreshInterval,
    [delayedTimeoutKey]: `${String(delayedTimeoutMs)}ms`,
    "compression.codec": compression.codec,
    "tiering.default_tier": tiering.defaultTier,
  };
}

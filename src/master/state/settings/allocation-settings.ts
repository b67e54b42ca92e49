/**
 * Parses the settings that control allocation, and provides the checks that the state machine
 * (`apply` in commands.ts) runs on them. The state stores these settings as text among all other
 * settings. Each version of the settings is parsed once. requested-settings.ts checks requests more
 * strictly.
 */
import type { IndexSettings } from "../../../common/model/model.js";
import {
  listForm,
  listOf,
  type SettingForm,
  type Watermark,
} from "../../../common/model/setting-values.js";
import {
  filterActions,
  filterPrefixes,
  forcePrefix,
  type FilterAction,
} from "../../../common/model/setting-families.js";
import {
  clusterSettings as cluster,
  indexSettings as ofIndex,
  settingValue,
  validatedSettings,
  valueIfSet,
  type AllocationEnable,
  type OwnedSetting,
  type RebalanceEnable,
  type ValidatedSettings,
} from "../../../common/model/settings-table.js";
import { featureVersionMax, isEnabled } from "../versions.js";

type Settings = Readonly<Record<string, string>>;

/** Matches nodes by one attribute: `_name`, `_id`, `_ip`, `_host`, `_tier` or a label. */
export interface NodeFilter {
  readonly attribute: string;
  /** At least one pattern, in which `*` matches any characters. */
  readonly values: readonly string[];
  readonly key: string;
}

/**
 * A node must match one of `include`, if there are any, all of `require`, and none of `exclude`.
 */
export interface NodeFilters {
  readonly include: readonly NodeFilter[];
  readonly require: readonly NodeFilter[];
  readonly exclude: readonly NodeFilter[];
}

export interface AllocationSettings extends ValidatedSettings {
  /**
   * Forced awareness: for each label, the values (such as zones) over which copies are spread even
   * if no node has such a value.
   */
  readonly awarenessForced: ReadonlyMap<string, readonly string[]>;
  readonly filters: NodeFilters;
}

export interface IndexAllocationSettings {
  /** Undefined = the cluster setting applies. */
  readonly allocationEnable: AllocationEnable | undefined;
  /** Undefined = the cluster setting applies. */
  readonly rebalanceEnable: RebalanceEnable | undefined;
  readonly totalShardsPerNode: number;
  readonly maxRetries: number;
  readonly filters: NodeFilters;
  /** Allowed tiers, the preferred one first, or empty if all tiers are allowed. */
  readonly tiers: readonly string[];
  readonly tiersSetting: string;
  /** True while a full disk blocks writes. */
  readonly readOnlyAllowDelete: boolean;
}

export const delayedTimeoutKey: string = ofIndex.delayedTimeout.key;
export const delayedTimeoutDefaultMs: number = ofIndex.delayedTimeout.fallback;
export const delayedTimeoutForm: SettingForm<number> = ofIndex.delayedTimeout.form;

const specialAttributes: readonly string[] = ["_name", "_id", "_ip", "_host", "_tier"];
/**
 * Filters may use these attributes once the cluster has enabled the feature `addressFilters`
 * (versions.ts), which all masters must know.
 */
const addressAttributes: readonly string[] = ["_host_ip", "_publish_ip"];

const clusterForms = formsByKey(Object.values(validatedSettings));
/**
 * Parsers (forms) of the index settings whose values the state machine checks. Other index settings
 * may have any value.
 */
const indexForms = formsByKey([
  ofIndex.allocationEnable,
  ofIndex.rebalanceEnable,
  ofIndex.totalShardsPerNode,
  ofIndex.maxRetries,
  ofIndex.readOnlyAllowDelete,
  ofIndex.tierPreference,
  ofIndex.delayedTimeout,
]);

const clusterCache = new WeakMap<Settings, AllocationSettings>();
const indexCache = new WeakMap<IndexSettings, IndexAllocationSettings>();

export function allocationSettings(settings: Settings): AllocationSettings {
  const known = clusterCache.get(settings);
  if (known !== undefined) return known;
  const values = Object.entries<OwnedSetting>(validatedSettings).map(([name, setting]) => [
    name,
    settingValue(settings, setting),
  ]);
  const found = Object.fromEntries(values) as ValidatedSettings;
  const { nodeIncomingRecoveries: incoming, nodeOutgoingRecoveries: outgoing } = cluster;
  const all: AllocationSettings = {
    ...found,
    nodeIncomingRecoveries: valueIfSet(settings, incoming) ?? found.nodeRecoveries,
    nodeOutgoingRecoveries: valueIfSet(settings, outgoing) ?? found.nodeRecoveries,
    awarenessForced: forcedValues(settings),
    filters: filtersOf(settings, filterPrefixes.cluster),
  };
  clusterCache.set(settings, all);
  return all;
}

/** Most indices have no custom settings and the same tier, so they share one cache entry. */
let lastPlainSettings: IndexSettings | undefined;

function cacheKeyOf(settings: IndexSettings): IndexSettings {
  if (Object.keys(settings.custom).length > 0) return settings;
  if (lastPlainSettings?.tiering.defaultTier !== settings.tiering.defaultTier) {
    lastPlainSettings = settings;
  }
  return lastPlainSettings;
}

export function indexAllocationSettings(given: IndexSettings): IndexAllocationSettings {
  const own = indexCache.get(given);
  if (own !== undefined) return own;
  const settings = cacheKeyOf(given);
  const known = indexCache.get(settings);
  if (known !== undefined) return known;
  const { custom } = settings;
  const preferred = settingValue(custom, ofIndex.tierPreference);
  const isPreferred = preferred.length > 0;
  const found: IndexAllocationSettings = {
    allocationEnable: valueIfSet(custom, ofIndex.allocationEnable),
    rebalanceEnable: valueIfSet(custom, ofIndex.rebalanceEnable),
    totalShardsPerNode: settingValue(custom, ofIndex.totalShardsPerNode),
    maxRetries: settingValue(custom, ofIndex.maxRetries),
    filters: filtersOf(custom, filterPrefixes.index),
    tiers: isPreferred ? preferred : listOf(settings.tiering.defaultTier),
    tiersSetting: isPreferred ? ofIndex.tierPreference.key : "tiering.default_tier",
    readOnlyAllowDelete: settingValue(custom, ofIndex.readOnlyAllowDelete),
  };
  indexCache.set(settings, found);
  return found;
}

export interface SettingDefault {
  readonly key: string;
  readonly value: string;
}

/** Returns the time without contact after which a lost master is replaced, or 0 for never. */
export function replaceLostMastersAfterMs(settings: Settings): number {
  return settingValue(settings, cluster.replaceLostMasters);
}

/**
 * Returns the time for which a deleted index can be restored, or 0 if its files are deleted at
 * once. The state machine uses the result, so any change to this calculation needs a new feature
 * version (versions.ts).
 */
export function keepDeletedMs(settings: Settings): number {
  return settingValue(settings, cluster.keepDeleted);
}

export function clusterDefaults(settings: Settings): SettingDefault[] {
  const { nodeIncomingRecoveries: incoming, nodeOutgoingRecoveries: outgoing } = cluster;
  const nodeRecoveries = String(settingValue(settings, cluster.nodeRecoveries));
  return Object.values(validatedSettings).map((setting) => {
    const { key, fallback } = setting;
    const inheritsDefault = setting === incoming || setting === outgoing;
    return { key, value: inheritsDefault ? nodeRecoveries : settingText(fallback) };
  });
}

/** True if `key` is a cluster setting that the masters interpret, and do not merely store. */
export function isClusterSetting(key: string): boolean {
  return (
    Object.values(cluster).some((setting) => setting.key === key) ||
    forcedAttribute(key) !== undefined ||
    filterKey(filterPrefixes.cluster, key) !== undefined
  );
}

function settingText(value: string | number | boolean | readonly string[] | Watermark): string {
  if (typeof value !== "object") return String(value);
  return "text" in value ? value.text : value.join(",");
}

/**
 * Returns a message if a cluster setting is invalid under the given feature version, which selects
 * the rules that all members know (versions.ts). Settings that the masters do not use can have any
 * value.
 */
export function clusterSettingProblem(
  key: string,
  value: string,
  featureVersion: number = featureVersionMax,
): string | undefined {
  if (key.startsWith(forcePrefix)) return forceProblem(key, value);
  return (
    formProblem(clusterForms, key, value) ??
    filterProblem(filterPrefixes.cluster, key, featureVersion)
  );
}

export function indexSettingProblem(
  key: string,
  value: string,
  featureVersion: number = featureVersionMax,
): string | undefined {
  return indexForms.has(key)
    ? formProblem(indexForms, key, value)
    : filterProblem(filterPrefixes.index, key, featureVersion);
}

export function isAddressFilter(key: string): boolean {
  const filters = Object.values(filterPrefixes).map((prefix) => filterKey(prefix, key));
  return filters.some((filter) => addressAttributes.includes(filter?.attribute ?? ""));
}

/** Returns a message if the three disk watermarks mix used and free space, or are out of order. */
export function clusterSettingsConflict(settings: Settings): string | undefined {
  const marks = [cluster.diskLow, cluster.diskHigh, cluster.diskFlood] as const;
  const named = marks.map((mark) => ({ key: mark.key, value: settingValue(settings, mark) }));
  const all = named.map(({ key, value }) => `[${key}=${value.text}]`).join(", ");
  const isMixed = named.some(({ value }) => value.kind !== named[0]?.value.kind);
  if (isMixed) return `${all} mix used and free space; use the same kind for all three`;
  const isOrdered = named.every(({ value }, at) => {
    const below = named[at - 1]?.value;
    return below === undefined || fullness(below) <= fullness(value);
  });
  return isOrdered ? undefined : `${all} are out of order; use low <= high <= flood stage`;
}

/** Returns a number that increases with the used space. Compare only watermarks of one kind. */
function fullness(mark: Watermark): number {
  return mark.kind === "used_ratio" ? mark.ratio : -mark.freeBytes;
}

function forcedValues(settings: Settings): ReadonlyMap<string, readonly string[]> {
  const forced = new Map<string, readonly string[]>();
  for (const [key, text] of Object.entries(settings)) {
    const attribute = forcedAttribute(key);
    const values = attribute === undefined ? [] : listOf(text);
    if (attribute !== undefined && values.length > 0) forced.set(attribute, values);
  }
  return forced;
}

function forcedAttribute(key: string): string | undefined {
  if (!key.startsWith(forcePrefix) || !key.endsWith(".values")) return undefined;
  const attribute = key.slice(forcePrefix.length, -".values".length);
  return attribute === "" ? undefined : attribute;
}

/** A filter with an empty list has no effect, so that clients can disable a filter. */
function filtersOf(settings: Settings, prefix: string): NodeFilters {
  const filters: Record<FilterAction, NodeFilter[]> = { include: [], require: [], exclude: [] };
  for (const [key, text] of Object.entries(settings)) {
    const filter = filterKey(prefix, key);
    const values = filter === undefined ? [] : listOf(text);
    const isTier = key === ofIndex.tierPreference.key;
    if (filter === undefined || isTier || values.length === 0) continue;
    filters[filter.action].push({ attribute: filter.attribute, values, key });
  }
  return filters;
}

function filterKey(
  prefix: string,
  key: string,
): { readonly action: FilterAction; readonly attribute: string } | undefined {
  for (const action of filterActions) {
    const start = `${prefix}.${action}.`;
    if (key.startsWith(start)) return { action, attribute: key.slice(start.length) };
  }
  return undefined;
}

function formsByKey(settings: readonly OwnedSetting[]): ReadonlyMap<string, SettingForm<unknown>> {
  return new Map(settings.map(({ key, form }) => [key, form]));
}

function formProblem(
  forms: ReadonlyMap<string, SettingForm<unknown>>,
  key: string,
  value: string,
): string | undefined {
  const form = forms.get(key);
  if (form === undefined || form.parse(value) !== undefined) return undefined;
  return `setting [${key}] does not take [${value}]; use ${form.allowed}`;
}

function forceProblem(key: string, value: string): string | undefined {
  if (forcedAttribute(key) === undefined) {
    return `setting [${key}] does not exist; use [${forcePrefix}<attribute>.values]`;
  }
  if (listOf(value).length > 0) return undefined;
  return `setting [${key}] does not take [${value}]; use ${listForm.allowed}, at least one`;
}

function filterProblem(prefix: string, key: string, featureVersion: number): string | undefined {
  const filter = filterKey(prefix, key);
  if (filter === undefined) return undefined;
  const { attribute } = filter;
  const isSpecial = attribute.startsWith("_");
  const known = isEnabled({ featureVersion }, "addressFilters")
    ? [...specialAttributes, ...addressAttributes]
    : specialAttributes;
  if (attribute !== "" && (!isSpecial || known.includes(attribute))) return undefined;
  const names = known.join(", ");
  return `setting [${key}] names an unknown node attribute; use one of [${names}] or a label`;
}

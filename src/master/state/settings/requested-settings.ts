/**
 * Checks settings in requests before they are proposed, whichever API they come from. A setting
 * that the masters do not use is accepted with a warning, unless its name can be mistaken for one
 * that they use. The state machine accepts more settings than these checks, because it must accept
 * what older releases stored. Clients can always remove a stored setting, even an invalid one.
 *
 * A row is the definition of a setting in settings-table.ts, and a family is a set of names that
 * contain a node attribute. Some index settings are stored in fields of `IndexSettings`, and all
 * others by name in its map `custom`.
 */
import { counted } from "../../../common/base/counted.js";
import { MasterError, throwIfRejected } from "../../../common/base/errors.js";
import { sortedBy } from "../../../common/base/sorted.js";
import {
  clusterSettingProblem,
  delayedTimeoutDefaultMs,
  indexSettingProblem,
  isAddressFilter,
} from "./allocation-settings.js";
import type { IndexSettingsPatch } from "../commands/indices.js";
import { patchRecord } from "../draft.js";
import {
  copyTakersCount,
  defaultReplicas,
  type ReplicasBasis,
} from "../indices/allocation-forecast.js";
import { limits } from "../../../common/model/limits.js";
import type { ClusterState, IndexRecord, IndexSettings } from "../../../common/model/model.js";
import { words } from "../mappings/field-types.js";
import { knownSetting } from "../opensearch/known-settings.js";
import { isProtectiveKey } from "./protections.js";
import { replicaRangeOf, replicasFor, startsExpanding } from "../indices/replica-expansion.js";
import { plainAmount, settingError } from "../../../common/model/setting-values.js";
import {
  familyProblem,
  isInOwnedNamespace,
  isOfFamily,
  nameProblem,
  rows,
  type SettingScope,
  addressProblem,
} from "./setting-names.js";
import {
  indexFields,
  indexSettings,
  type OwnedSetting,
  clusterSettings,
} from "../../../common/model/settings-table.js";
import { isTransientMark } from "./transient-settings.js";
import { isEnabled, upgradeNeeded, type Feature } from "../versions.js";
import { supportOf, ignoredSettingWarning } from "../opensearch/node-support.js";
import { ambiguousUnitProblem, isNewlyAmbiguous } from "./ambiguous-times.js";

type Changes = Readonly<Record<string, string | null>>;
type Stored = Readonly<Record<string, string>>;

interface CheckedSetting {
  readonly key: string;
  /** Null resets the setting to its default. */
  readonly value: string | null;
  /** Undefined if the name contains a node attribute, or is not in settings-table.ts. */
  readonly row: OwnedSetting | undefined;
  readonly hasEffect: boolean;
}

/** The feature that must be enabled before a setting has an effect, by name of the setting. */
const featuresOfSettings: ReadonlyMap<string, Feature> = new Map([
  [indexSettings.deleteBlock.key, "undelete"],
]);

const indexSettingsAppliedWithoutRow: ReadonlySet<string> = new Set(
  words(`index.hidden index.mapping.depth.limit index.mapping.field_name_length.limit
    index.mapping.nested_fields.limit index.mapping.total_fields.limit`),
);

export function settingRows(scope: SettingScope): readonly OwnedSetting[] {
  return sortedBy(rows[scope].values(), ({ key }) => key);
}

/** Returns the normalized setting, or a message if its name or value is invalid. */
export function checkSetting(
  scope: SettingScope,
  name: string,
  value: string | null,
): CheckedSetting | string {
  const key = fullName(scope, name);
  const row = rows[scope].get(key);
  if (row !== undefined) return checkValue(row, value);
  if (isOfFamily(scope, key)) {
    const problemOf = scope === "cluster" ? clusterSettingProblem : indexSettingProblem;
    const problem =
      familyProblem(scope, key, value) ?? (value === null ? undefined : problemOf(key, value));
    return problem ?? { key, value, row: undefined, hasEffect: true };
  }
  const hasEffect = scope === "index" && indexSettingsAppliedWithoutRow.has(name);
  return nameProblem(scope, key) ?? { key: name, value, row: undefined, hasEffect };
}

/**
 * Returns false if neither the masters nor OpenSearch have a setting with this name. Returns true
 * for an invalid value or a likely misspelling, because {@link checkSetting} explains those.
 */
export function isAcceptedSetting(
  scope: SettingScope,
  name: string,
  value: string | null,
): boolean {
  const checked = checkSetting(scope, name, value);
  if (typeof checked === "string" || checked.row !== undefined || checked.hasEffect) return true;
  return scope === "cluster" ? isClusterName(name) : isIndexName(name);
}

export function fullName(scope: SettingScope, name: string): string {
  if (scope === "cluster" || name.startsWith("index.")) return name;
  const key = `index.${name}`;
  return rows.index.has(key) || isInOwnedNamespace(key) ? key : name;
}

function checkValue(row: OwnedSetting, given: string | null): CheckedSetting | string {
  const { key, form } = row;
  const text = form.isCaseless === true ? (given?.toLowerCase() ?? null) : given;
  const value = text === null || form.parse(text) !== undefined ? text : plainAmount(text);
  if (value !== null && form.parse(value) === undefined) {
    return `setting [${key}] does not take [${value}]; use ${form.allowed}`;
  }
  return { key, value, row, hasEffect: row.isStoredOnly !== true };
}

interface NamedSetting extends CheckedSetting {
  /** Name as in the request, whereas `key` is the normalized name. */
  readonly name: string;
}

interface Target {
  readonly scope: SettingScope;
  readonly stored: Stored;
  readonly featureVersion: number;
}

/**
 * Rejects too many or too long names. Call it before the other checks, which are much slower.
 *
 * @throws MasterError `invalid_argument`
 */
export function requireSettingsSize(names: readonly string[]): void {
  const { settingsCountMax: countMax, settingKeyLengthMax: lengthMax } = limits;
  if (names.length > countMax) {
    const text = `the request has ${counted(names.length, "setting")}; use at most ${String(countMax)}`;
    throw new MasterError("invalid_argument", text, { limit: countMax });
  }
  const long = names.find((name) => name.length > lengthMax);
  if (long === undefined) return;
  const text =
    `the name of setting [${long.slice(0, 100)}...] has ${String(long.length)} characters; ` +
    `use at most ${String(lengthMax)}`;
  throw new MasterError("invalid_argument", text, { limit: lengthMax });
}

function checkAll(changes: Changes, target: Target): readonly NamedSetting[] {
  const checked = new Map<string, NamedSetting>();
  requireSettingsSize(Object.keys(changes));
  for (const [name, value] of Object.entries(changes)) {
    const one = checkChange(name, value, target);
    if (checked.has(one.key)) throw settingError(`setting [${one.key}] is named twice`, name);
    checked.set(one.key, one);
  }
  return [...checked.values()];
}

function checkChange(name: string, value: string | null, target: Target): NamedSetting {
  const { scope, stored, featureVersion } = target;
  const checked = checkSetting(scope, name, value);
  const removesStored = value === null && Object.hasOwn(stored, name);
  const removal = { name, key: name, value, row: undefined, hasEffect: true };
  if (typeof checked === "string") {
    if (removesStored) return removal;
    throw settingError(checked, name);
  }
  const { key, row } = checked;
  // This setting now has a field in `IndexSettings`, but an older release stored it in the map
  // `custom`, where it has no effect. The request removes only the entry in `custom`, and must not
  // reset the field.
  if (removesStored && isField(row)) return removal;
  if (row?.isFixed === true && value === null) {
    throw settingError(`[${key}] is fixed when an index is created`, name);
  }
  const feature = isAddressFilter(key) ? "addressFilters" : featuresOfSettings.get(key);
  if (value !== null && feature !== undefined) {
    throwIfRejected(upgradeNeeded({ featureVersion }, feature, `setting [${key}]`));
  }
  return { name, ...checked, ...withoutEffectYet(row, target) };
}

function withoutEffectYet(
  row: OwnedSetting | undefined,
  target: Target,
): Pick<CheckedSetting, "hasEffect" | "row"> | undefined {
  if (row === undefined || isEnabled(target, "protections")) return undefined;
  if (!isProtectiveKey(row.key) && row !== indexSettings.autoExpandReplicas) return undefined;
  const warning = "has no effect until you set it again after `quidditch-admin upgrade finish`";
  return { hasEffect: false, row: { ...row, warning } };
}

const onlyNode = "applies only to requests on the HTTP port of quidditch-node";
const noPipelines =
  "must be [_none] or unset for quidditch-node, which has no pipelines and rejects";

/** The masters only store these settings, and quidditch-node reads them. */
const warningsOfNodeSettings: ReadonlyMap<string, string> = new Map([
  ["action.auto_create_index", onlyNode],
  ["index.max_result_window", onlyNode],
  ["index.default_pipeline", `${noPipelines} writes`],
  ["index.final_pipeline", `${noPipelines} writes`],
  ["index.search.default_pipeline", `${noPipelines} searches`],
]);

function warningsOf({ key, value, hasEffect, row }: NamedSetting): string[] {
  if (hasEffect || value === null || isTransientMark(key)) return [];
  const warning = row?.warning ?? warningsOfNodeSettings.get(key);
  if (warning !== undefined) return [`[${key}] ${warning}`];
  const support = key.startsWith("index.") ? supportOf("setting", key) : undefined;
  if (support === "obeyed") return [`[${key}] applies only to quidditch-node, in disk format 2`];
  if (support === "ignored") return [ignoredSettingWarning(key)];
  return [`[${key}] has no effect here: the masters only store it for programs that read it`];
}

/** @throws MasterError for the first invalid setting. */
export function checkClusterSettings(
  changes: Changes,
  state: ClusterState,
): { readonly changes: Changes; readonly warnings: readonly string[] } {
  const { featureVersion, settings: stored } = state;
  const checked = checkAll(changes, { scope: "cluster", stored, featureVersion });
  const { key: keepKey } = clusterSettings.keepDeleted;
  if (isNewlyAmbiguous(changes[keepKey], stored[keepKey]))
    throw settingError(`setting [${keepKey}] ${ambiguousUnitProblem}`, keepKey);
  return {
    changes: Object.fromEntries(checked.map(({ key, value }) => [key, value])),
    warnings: checked.flatMap(warningsOf),
  };
}

type IndexBasis = Pick<ClusterState, "featureVersion"> & ReplicasBasis;

export type RequestedFields = Omit<IndexSettingsPatch, "custom"> & {
  readonly numberOfShards?: number;
};

/** Index settings in a request. All APIs convert them to this form. */
export interface RequestedSettings {
  readonly fields: RequestedFields;
  /** By flat name. An empty text resets a setting to its default. */
  readonly named: Stored;
  /** Filters with a range or a port, from a template that an earlier release has accepted. */
  readonly tolerated?: Stored;
}

const defaultSettings: IndexSettings = {
  numberOfShards: 1,
  numberOfReplicas: 0,
  refreshInterval: "",
  compression: { codec: "", level: 0 },
  tiering: { defaultTier: "", tierRules: {} },
  delayedTimeoutMs: delayedTimeoutDefaultMs,
  custom: {},
};

/**
 * Checks index settings by flat name, and converts them to a patch for a command. `current`
 * contains the settings of the index, or the defaults of a new one.
 *
 * @throws MasterError for the first invalid setting.
 */
export function checkIndexSettings(
  given: Stored,
  current: IndexSettings,
  state: IndexBasis,
): {
  readonly patch: IndexSettingsPatch;
  readonly numberOfShards: number | undefined;
  readonly warnings: readonly string[];
} {
  const { featureVersion } = state;
  const changes = Object.entries(given).map(([name, text]) => [name, text === "" ? null : text]);
  const target = { scope: "index", stored: current.custom, featureVersion } as const;
  const checked = checkAll(Object.fromEntries(changes) as Changes, target);
  const custom: Record<string, string | null> = {};
  let fields: RequestedFields = {};
  for (const one of checked) {
    for (const name of olderNames(one.key, current.custom)) custom[name] = null;
    if (isField(one.row)) fields = withField(fields, one, current);
    else custom[one.key] = one.value;
  }
  const { numberOfShards, ...direct } = fields;
  const usesDefaultReplicas = checked.some(
    ({ row, value }) => row === indexFields.numberOfReplicas && value === null,
  );
  const replicas = usesDefaultReplicas
    ? defaultReplicas(state, withCustom({ ...current, ...direct }, custom))
    : undefined;
  const patch = {
    ...direct,
    ...(replicas === undefined ? {} : { numberOfReplicas: replicas.count }),
    ...(Object.keys(custom).length === 0 ? {} : { custom }),
  };
  const warnings = [...checked.flatMap(warningsOf), ...(replicas?.warnings ?? [])];
  return { patch, numberOfShards, warnings };
}

export function withCustom(settings: IndexSettings, changes: Changes): IndexSettings {
  return { ...settings, custom: patchRecord(settings.custom, changes) ?? settings.custom };
}

/** True if the request sets the number of replicas, even to 0. */
export function hasReplicas({ fields, named }: RequestedSettings): boolean {
  const names = Object.keys(named).map((name) => fullName("index", name));
  return fields.numberOfReplicas !== undefined || names.includes(indexFields.numberOfReplicas.key);
}

/** @throws MasterError for the first invalid setting. */
export function newIndexSettings(
  requested: RequestedSettings,
  state: ClusterState,
): { readonly settings: IndexSettings; readonly warnings: readonly string[] } {
  const { fields, tolerated } = requested;
  if (tolerated !== undefined) {
    const { settings, warnings } = newIndexSettings({ fields, named: requested.named }, state);
    const problems = Object.entries(tolerated).flatMap(
      ([key, text]) => addressProblem(key, text) ?? [],
    );
    return {
      settings: { ...settings, custom: { ...settings.custom, ...tolerated } },
      warnings: [...problems, ...warnings],
    };
  }
  // If the request does not set the number of replicas, an empty value selects the default.
  const replicas = hasReplicas(requested) ? {} : { [indexFields.numberOfReplicas.key]: "" };
  const named = { ...requested.named, ...replicas };
  const settings = { ...defaultSettings, ...fields };
  if (Object.keys(named).length === 0) return { settings, warnings: [] };
  const { patch, numberOfShards, warnings } = checkIndexSettings(named, settings, state);
  const flat = { ...patch, ...(numberOfShards === undefined ? {} : { numberOfShards }) };
  requireAgreement(fields, flat);
  const custom = Object.entries(patch.custom ?? {}).flatMap(([key, value]) =>
    value === null ? [] : [[key, value] as const],
  );
  const merged = { ...settings, ...flat, custom: Object.fromEntries(custom) };
  return { settings: withExpandedReplicas(merged, state), warnings };
}

export function withExpandedReplicas(settings: IndexSettings, state: ClusterState): IndexSettings {
  const range = replicaRangeOf(settings);
  if (range === undefined || !startsExpanding(state, settings)) return settings;
  const running = [...state.nodes.values()].filter(({ status }) => status !== "offline");
  const nodesCount = copyTakersCount(running, state, { settings });
  return { ...settings, numberOfReplicas: replicasFor(range, nodesCount) };
}

/**
 * `stored` contains the current settings of the index, or is undefined if this master does not know
 * the index.
 *
 * @throws MasterError for the first invalid setting.
 */
export function changedIndexSettings(
  { fields, named }: RequestedSettings,
  stored: IndexSettings | undefined,
  state: ClusterState,
): {
  readonly patch: IndexSettingsPatch;
  /**
   * The request can give the number of shards as a field and by flat name. The caller must check
   * that each of these values matches the index.
   */
  readonly shardCounts: readonly number[];
  readonly warnings: readonly string[];
} {
  const { numberOfShards: count, ...direct } = fields;
  const before = stored ?? defaultSettings;
  const current = { ...before, ...direct };
  const { patch: flat, numberOfShards, warnings } = checkIndexSettings(named, current, state);
  requireAgreement(direct, flat);
  const custom = { ...olderNameRemovals(direct, before.custom), ...flat.custom };
  const patch = {
    ...direct,
    ...flat,
    ...(Object.keys(custom).length === 0 ? {} : { custom }),
  };
  const shardCounts = [count, numberOfShards].filter((one) => one !== undefined);
  return { patch, shardCounts: [...new Set(shardCounts)], warnings };
}

/**
 * Checks changes of index settings for a what-if plan, which shows how shards would be allocated
 * without applying the changes.
 *
 * @throws MasterError for the first setting that is invalid or that a plan cannot contain.
 */
export function checkWhatIfSettings(
  changes: Changes,
  current: IndexSettings,
  state: IndexBasis,
): Changes {
  const { featureVersion } = state;
  const checked = checkAll(changes, { scope: "index", stored: current.custom, featureVersion });
  const byFullName = checked.map(({ name, key, value, row }): [string, string | null] => {
    if (row === indexFields.numberOfReplicas) {
      const custom = Object.fromEntries(checked.map((one) => [one.key, one.value]));
      const { count } = defaultReplicas(state, withCustom(current, custom));
      return [key, value ?? String(count)];
    }
    if (row === indexFields.defaultTier) {
      const { key: preference } = indexSettings.tierPreference;
      throw settingError(`a plan cannot contain [${key}]: override it with [${preference}]`, name);
    }
    const isIndexField = Object.values(indexFields).some((field) => field === row);
    if (!isIndexField) return [key, value];
    throw settingError(
      `[${key}] does not affect the allocation, so a plan cannot contain it: set it with \`quidditch-admin index settings\``,
      name,
    );
  });
  return Object.fromEntries(byFullName);
}

export function requireShardCount({ name, settings }: IndexRecord, requested: number): void {
  const { numberOfShards } = settings;
  if (numberOfShards === requested) return;
  const text =
    `[index.number_of_shards] is fixed when an index is created: [${name}] has ` +
    `${String(numberOfShards)}; create another index instead`;
  throw new MasterError("invalid_argument", text, { index: name });
}

function requireAgreement(fields: RequestedFields, named: RequestedFields): void {
  for (const key of ["numberOfShards", "numberOfReplicas", "delayedTimeoutMs"] as const) {
    const [field, other] = [fields[key], named[key]];
    if (field === undefined || other === undefined || field === other) continue;
    const text = `${key} is given twice, as ${String(field)} and as ${String(other)}`;
    throw new MasterError("invalid_argument", text, { field: key });
  }
}

/**
 * Returns the names under which `stored` has the setting, with or without the prefix `index.`,
 * because older releases stored both forms.
 */
function olderNames(key: string, stored: Stored): string[] {
  const names = [key, key.replace(/^index\./, "")];
  return names.filter((name) => Object.hasOwn(stored, name));
}

function olderNameRemovals(patch: IndexSettingsPatch, stored: Stored): Record<string, null> {
  const { numberOfReplicas, refreshInterval, delayedTimeoutMs } = patch;
  const given = [
    ...(numberOfReplicas === undefined ? [] : [fieldRows.numberOfReplicas]),
    ...(refreshInterval === undefined ? [] : [fieldRows.refreshInterval]),
    ...(delayedTimeoutMs === undefined ? [] : [fieldRows.delayedTimeout]),
  ];
  return Object.fromEntries(
    given.flatMap(({ key }) => olderNames(key, stored)).map((name) => [name, null]),
  );
}

const fieldRows = { ...indexFields, delayedTimeout: indexSettings.delayedTimeout } as const;

function isField(row: OwnedSetting | undefined): boolean {
  return Object.values(fieldRows).some((field) => field === row);
}

function withField(
  before: RequestedFields,
  { row, value }: CheckedSetting,
  current: IndexSettings,
): RequestedFields {
  const { compression = current.compression, tiering = current.tiering } = before;
  const of = <T>(known: OwnedSetting<T>): T =>
    (value === null ? undefined : known.form.parse(value)) ?? known.fallback;
  switch (row) {
    case fieldRows.numberOfShards:
      return { ...before, numberOfShards: of(fieldRows.numberOfShards) };
    case fieldRows.numberOfReplicas:
      return { ...before, numberOfReplicas: of(fieldRows.numberOfReplicas) };
    case fieldRows.refreshInterval:
      return { ...before, refreshInterval: of(fieldRows.refreshInterval) };
    case fieldRows.delayedTimeout:
      return { ...before, delayedTimeoutMs: of(fieldRows.delayedTimeout) };
    case fieldRows.defaultTier:
      return { ...before, tiering: { ...tiering, defaultTier: of(fieldRows.defaultTier) } };
    case fieldRows.compressionCodec:
      return { ...before, compression: { ...compression, codec: of(fieldRows.compressionCodec) } };
    case fieldRows.compressionLevel:
      return { ...before, compression: { ...compression, level: of(fieldRows.compressionLevel) } };
    default:
      return before;
  }
}

/** First parts of the names of cluster settings of OpenSearch's plugins and modules. */
const pluginGroups: ReadonlySet<string> = new Set(
  words(`archived ingest knn opendistro opendistro_security plugins reindex repositories security`),
);

/**
 * Index settings of plugins and of other releases of OpenSearch, without `index.`. A dot at the end
 * stands for all names that begin with it.
 */
const pluginSettings: readonly string[] = words(`auto_expand_search_replicas context_aware.
  derived_source. knn knn. number_of_search_only_replicas number_of_search_replicas opendistro.
  percolator. plugins. search.star_tree_index. store.data_locality tiering.`);

function isClusterName(name: string): boolean {
  const [group = "", ...rest] = name.split(".");
  return (
    knownSetting("cluster", name) !== undefined || (rest.length > 0 && pluginGroups.has(group))
  );
}

function isIndexName(name: string): boolean {
  const short = name.replace(/^index\./, "");
  return (
    knownSetting("index", `index.${short}`) !== undefined ||
    pluginSettings.some((one) => (one.endsWith(".") ? short.startsWith(one) : short === one))
  );
}

/**
 * Commands that create an index, change its settings, and open or close it. A function named
 * `...Problem` or `...Conflict` returns the reason to reject a command, or undefined.
 */
import { counted } from "../../../common/base/counted.js";
import {
  delayedTimeoutDefaultMs,
  delayedTimeoutForm,
  delayedTimeoutKey,
  indexSettingProblem,
} from "../settings/allocation-settings.js";
import {
  list,
  natural,
  object,
  optional,
  record,
  string,
  stringOrNull,
  type Fields,
} from "../../../common/model/codec.js";
import {
  findIndex,
  findLiveDataNode,
  patchRecord,
  preconditionFields,
  staleEpoch,
  type Draft,
  type IndexTarget,
} from "../draft.js";
import { engineKindField } from "../nodes/engine-kind.js";
import { clusterHealth, indexNamesOfAlias } from "../health.js";
import { limits } from "../../../common/model/limits.js";
import {
  aliasOptionsCodec,
  compressionCodec,
  copiesCountOf,
  indexSettingsCodec,
  indexStateCodec,
  mappingsCodec,
  primaryOf,
  tieringCodec,
  type AliasOptions,
  type IndexRecord,
  type IndexSettings,
  type IndexState,
  type Mappings,
  type ShardRecord,
} from "../../../common/model/model.js";
import {
  done,
  isRejection,
  rejected,
  rejection,
  type CommandResult,
  type Rejection,
} from "../outcome.js";
import { changeBlock, creationBlock, shardLimitProblem } from "../settings/protections.js";
import {
  changedExpansion,
  mayLoseReplicas,
  startsExpanding,
} from "../indices/replica-expansion.js";
import { floodBlockSetting } from "../../../common/model/settings-table.js";
import {
  newShard,
  numbersBelow,
  removalSteps,
  withCopy,
  type Cause,
  type History,
} from "../indices/shard-copies.js";
import {
  indexNameProblem,
  indexTargetProblem,
  integerProblem,
  recordProblem,
  settingsLengthProblem,
  settingsProblem,
  textProblem,
} from "../validation.js";
import { valueLimits } from "../value-limits.js";
import { exactNumberProblem, isEnabled, type Versioned, upgradeNeeded } from "../versions.js";
import {
  newAliasesConflict,
  newAliasesProblem,
  recordedOptions,
  type NamedAliases,
} from "./aliases.js";
import type { CommandTable } from "./definition.js";
import { mappingsProblem } from "./mappings.js";
import {
  rolledOver,
  rolloverCodec,
  rolloverProblem,
  type Rollover,
  recordRollover,
} from "./rollover.js";
import { placeNewCopies, type NewCopyPlace } from "./shard-assign.js";
import { firstFormats } from "../nodes/disk-formats.js";
import { type StreamMark, streamMarkCodec } from "../../../common/model/stream.js";
import { withPolicy } from "../policies/attaching.js";
import { asMember, backingEngine, joinStream } from "../streams/membership.js";
import {
  marksGate,
  marksProblem,
  streamConflict,
  streamWriterProblem,
} from "../streams/stream-checks.js";
import { withReplicas } from "../indices/replica-count.js";
import { sortedRecord } from "../../../common/base/sorted.js";

export interface NewIndex {
  readonly name: string;
  readonly settings: IndexSettings;
  readonly mappings: Mappings;
  /** Maps each alias to its filter query, or to an empty text if it has no filter. */
  readonly aliases: Readonly<Record<string, string>>;
  readonly aliasOptions?: Readonly<Record<string, AliasOptions>>;
  /** The command adds the alias of the stream, and hides the index. */
  readonly stream?: StreamMark | undefined;
}

export interface IndexCreate extends NewIndex {
  readonly kind: "index.create";
  /**
   * Nodes for the first shard copies, which the leader adds to the command. Other copies are
   * assigned later.
   */
  readonly places?: readonly NewCopyPlace[];
  readonly rollover?: Rollover;
  /** An index whose mapping the new index gets instead of `mappings`, to keep the log small. */
  readonly mappingsOf?: Required<IndexTarget>;
}

export interface IndexSettingsPatch {
  readonly numberOfReplicas?: number;
  readonly refreshInterval?: string;
  readonly compression?: IndexSettings["compression"];
  readonly tiering?: IndexSettings["tiering"];
  readonly delayedTimeoutMs?: number;
  /** Other settings by flat name, such as `index.blocks.write`. Null removes a setting. */
  readonly custom?: Readonly<Record<string, string | null>>;
}

export interface IndexSettingsUpdate extends IndexTarget {
  readonly kind: "index.settings";
  readonly patch: IndexSettingsPatch;
  /** Set if the leader of this epoch adapts the replicas for `index.auto_expand_replicas`. */
  readonly epoch?: number;
}

/** Opens or closes an index, whose copies stay on their nodes. */
export interface IndexStateSet extends IndexTarget {
  readonly kind: "index.state";
  readonly state: IndexState;
}

export const newIndexFields: Fields<NewIndex> = {
  name: string,
  settings: indexSettingsCodec,
  mappings: mappingsCodec,
  aliases: record(string),
  aliasOptions: optional(record(aliasOptionsCodec)),
  stream: optional(streamMarkCodec),
};
const newCopyPlaceCodec = object<NewCopyPlace>({
  shard: natural,
  slot: natural,
  nodeId: string,
  allocationId: string,
});
const patchCodec = object<IndexSettingsPatch>({
  numberOfReplicas: optional(natural),
  refreshInterval: optional(string),
  compression: optional(compressionCodec),
  tiering: optional(tieringCodec),
  delayedTimeoutMs: optional(natural),
  custom: optional(record(stringOrNull)),
});

export const indexCommands: CommandTable<IndexCreate | IndexSettingsUpdate | IndexStateSet> = {
  "index.create": {
    block: creationBlock,
    codec: {
      ...newIndexFields,
      places: optional(list(newCopyPlaceCodec)),
      rollover: optional(rolloverCodec),
      mappingsOf: optional(
        object<Required<IndexTarget>>({
          name: string,
          expectedVersion: natural,
          expectedUuid: string,
        }),
      ),
    },
    validate: (command, featureVersion) =>
      newIndexProblem(command, featureVersion) ??
      (command.rollover && rolloverProblem(command.rollover)),
    apply: createWithSource,
    since: (state, { places, aliasOptions, mappings, rollover, mappingsOf, stream }) =>
      marksGate(state, { stream }) ??
      (mappingsOf && upgradeNeeded(state, "mappingReferences", "a reference to a mapping")) ??
      (rollover && upgradeNeeded(state, "rollover", "a rollover")) ??
      (rollover?.metConditions && upgradeNeeded(state, "rolloverRecords", "a rollover record")) ??
      (places &&
        upgradeNeeded(state, "emptyReplicas", "allocating the shards of an index at creation")) ??
      (aliasOptions && upgradeNeeded(state, "aliases", "an alias with more than a filter")) ??
      exactMappingsProblem(state, mappings),
  },
  "index.settings": {
    block: (state, command) => (isOfLeader(command) ? undefined : changeBlock(state)),
    codec: { name: string, patch: patchCodec, ...preconditionFields, epoch: optional(natural) },
    validate: (command, featureVersion) =>
      indexTargetProblem(command) ?? patchProblem(command.patch, featureVersion),
    apply: changeSettings,
    since: (state, { epoch }) =>
      epoch === undefined ? undefined : upgradeNeeded(state, "protections", "expanding replicas"),
  },
  "index.state": {
    block: changeBlock,
    codec: { name: string, state: indexStateCodec, ...preconditionFields },
    validate: indexTargetProblem,
    apply: changeState,
  },
};

export function changeState(draft: Draft, command: Omit<IndexStateSet, "kind">): CommandResult {
  const index = findIndex(draft, command);
  if (isRejection(index)) return rejected(index);
  const { name, uuid, state, settings } = index;
  if (state === command.state) return done(uuid);
  const why =
    command.state === "open"
      ? shardLimitProblem(draft.before, copiesCountOf(settings))
      : streamWriterProblem(index, "closed");
  if (why !== undefined) return rejected(why);
  draft.setMetadata(name, { state: command.state });
  return done(uuid);
}

/** The block for a full disk also counts, although a client may change it, too. */
function isOfLeader({ epoch, patch: { custom = {}, ...fields } }: IndexSettingsUpdate): boolean {
  const keys = [...Object.keys(fields), ...Object.keys(custom)];
  return epoch !== undefined || keys.every((key) => key === floodBlockSetting);
}

/**
 * Rejects a mapping given as JSON text (OpenSearch's format) if masters of an older release cannot
 * read it, or would round a number in it.
 */
export function exactMappingsProblem(state: Versioned, mappings: Mappings): Rejection | undefined {
  if (typeof mappings !== "string") return undefined;
  return (
    upgradeNeeded(state, "mappings", "a mapping in OpenSearch's form") ??
    exactNumberProblem(state, mappings)
  );
}

export function newIndexProblem(index: NewIndex, featureVersion: number): Rejection | undefined {
  const shards = { min: 1, max: limits.shardsPerIndexCountMax };
  return (
    marksProblem(index) ??
    indexNameProblem("index", index.name) ??
    integerProblem("number_of_shards", index.settings.numberOfShards, shards) ??
    patchProblem(index.settings, featureVersion) ??
    newAliasesProblem(index, featureVersion) ??
    mappingsProblem(index.mappings)
  );
}

export function patchProblem(
  patch: IndexSettingsPatch,
  featureVersion: number,
): Rejection | undefined {
  const { numberOfReplicas = 0, refreshInterval = "", delayedTimeoutMs = 0 } = patch;
  const { compression, tiering, custom } = patch;
  const replicas = { min: 0, max: limits.replicasPerShardCountMax };
  const delay = { min: 0, max: limits.delayedTimeoutMsMax };
  return (
    integerProblem("number_of_replicas", numberOfReplicas, replicas) ??
    textProblem("refresh_interval", refreshInterval, limits.wordLengthMax) ??
    (compression && compressionProblem(compression)) ??
    (tiering && tieringProblem(tiering)) ??
    integerProblem(delayedTimeoutKey, delayedTimeoutMs, delay) ??
    (custom && customProblem(custom, featureVersion))
  );
}

function compressionProblem({ codec, level }: IndexSettings["compression"]): Rejection | undefined {
  const int32 = { min: -2_147_483_648, max: 2_147_483_647 };
  return (
    textProblem("compression codec", codec, limits.wordLengthMax) ??
    integerProblem("compression level", level, int32)
  );
}

function tieringProblem(tiering: IndexSettings["tiering"]): Rejection | undefined {
  return (
    textProblem("default tier", tiering.defaultTier, limits.wordLengthMax) ??
    recordProblem("tier rules", tiering.tierRules, {
      count: limits.tierRulesCountMax,
      valueLength: limits.tierRuleLengthMax,
    })
  );
}

function customProblem(
  custom: Readonly<Record<string, string | null>>,
  featureVersion: number,
): Rejection | undefined {
  const problem = recordProblem("index settings", custom, {
    count: limits.settingsCountMax,
    valueLength: valueLimits(featureVersion).settingValueLengthMax,
  });
  if (problem !== undefined) return problem;
  return settingsProblem(custom, (key, value) => indexSettingProblem(key, value, featureVersion));
}

/** The proposer then sends the whole mapping (`mapping-source.ts`). */
export const changedMappingSource: Rejection = rejection(
  "version_conflict",
  "the index whose mapping the new index should get has changed; try again",
);

const creationCause: Cause = { reason: "index created", plan: "", origin: "planner" };

export function createWithSource(draft: Draft, command: IndexCreate): CommandResult {
  if (command.mappingsOf === undefined) return createIndex(draft, command);
  const source = findIndex(draft, command.mappingsOf);
  if (isRejection(source)) return rejected(changedMappingSource);
  return createIndex(draft, { ...command, mappings: source.mappings });
}

function createIndex(draft: Draft, requested: IndexCreate): CommandResult {
  const bound = backingEngine(draft.before, requested);
  if (isRejection(bound)) return rejected(bound);
  const { rollover, places = [], ...given } = asMember(requested);
  const rolled = rollover && rolledOver(draft.before, given, rollover);
  if (rolled !== undefined && isRejection(rolled)) return rejected(rolled);
  // In a rollover, `next` has the aliases of the new index, and `previous` those of the old write
  // index.
  const { next, previous } = rolled ?? {};
  const command = { ...given, ...next };
  const index = withPolicy(draft, { ...newIndexRecord(draft, command), ...bound }, rollover);
  const why =
    newIndexConflict(draft, command, previous) ??
    shardLimitProblem(draft.before, copiesCountOf(command.settings)) ??
    customCountProblem(index.settings);
  if (why !== undefined) return rejected(why);
  addWithPlaces(draft, rollover ? index : joinStream(draft, index), places);
  if (previous !== undefined && rollover !== undefined) recordRollover(draft, previous, rollover);
  return done(draft.context.uuid);
}

/** A copy stays unassigned if `offered` has no node for it, or if that node is now unsuitable. */
function addWithPlaces(draft: Draft, created: IndexRecord, offered: readonly NewCopyPlace[]): void {
  const places = offered.filter(
    ({ nodeId }) => !created.stream || draft.node(nodeId)?.engineKind === created.engineKind,
  );
  const index = { ...created, ...firstEngine(draft, places) };
  const histories = new Map<number, History>();
  const mayHavePlace = !isEnabled(draft.before, "noPlaceAtCreation") || hasHealthyDataNode(draft);
  const shards = index.shards.map((shard) => {
    if (!mayHavePlace) return withNoPlaceMark(shard);
    const ofShard = places.filter((place) => place.shard === shard.number);
    const { shard: placed, steps } = placeNewCopies({ draft, index, shard }, ofShard);
    if (steps.length > 0) histories.set(shard.number, { steps, cause: creationCause });
    return placed;
  });
  draft.createIndex({ ...index, shards }, histories);
}

function firstEngine(
  draft: Draft,
  places: readonly NewCopyPlace[],
): Pick<IndexRecord, "engineKind" | "formats"> {
  for (const { nodeId } of places) {
    const holder = findLiveDataNode(draft, nodeId);
    if (!isRejection(holder))
      return { ...engineKindField(holder), ...firstFormats(draft.before, holder) };
  }
  return {};
}

function hasHealthyDataNode({ before }: Draft): boolean {
  for (const { nodeType, status } of before.nodes.values()) {
    if (nodeType === "data" && status === "healthy") return true;
  }
  return false;
}

/**
 * Marks the primary as having no node that can take it (`noPlace`), which saves the leader a
 * separate `shard.noPlace` command.
 */
function withNoPlaceMark(shard: ShardRecord): ShardRecord {
  const primary = primaryOf(shard);
  return primary?.state === "UNASSIGNED" ? withCopy(shard, { ...primary, noPlace: true }) : shard;
}

/**
 * Checks a new index against the other indices and the limits of the cluster. `changed` is an index
 * whose aliases change in the same command, as in a rollover.
 */
export function newIndexConflict(
  draft: Draft,
  index: NewIndex,
  changed?: NamedAliases,
): Rejection | undefined {
  return (
    streamConflict(draft.before, index) ??
    nameConflict(draft, index) ??
    aliasNameConflict(draft, index) ??
    newAliasesConflict(draft.before, index, changed) ??
    sizeProblem(draft, index.settings)
  );
}

/** Like {@link newIndexConflict}, for an index that replaces the one with its name. */
export function replacementConflict(draft: Draft, index: NewIndex): Rejection | undefined {
  return (
    streamConflict(draft.before, index) ??
    aliasNameConflict(draft, index) ??
    newAliasesConflict(draft.before, index) ??
    copiesProblem(draft, copiesCountOf(index.settings))
  );
}

export function newIndexRecord(draft: Draft, index: NewIndex): IndexRecord {
  const { nowMs, uuid } = draft.context;
  const settings = withDelayedTimeout(index.settings, index.settings.custom);
  const shards = numbersBelow(settings.numberOfShards).map((number) =>
    newShard(number, settings.numberOfReplicas, nowMs),
  );
  return {
    name: index.name,
    uuid,
    version: draft.version,
    settings,
    mappings: index.mappings,
    aliases: sortedRecord(Object.entries(index.aliases)),
    aliasOptions: recordedOptions(Object.entries(index.aliasOptions ?? {})),
    state: "open",
    createdAtMs: nowMs,
    ...(startsExpanding(draft.before, settings) && { expandsReplicas: true }),
    ...(index.stream && { stream: index.stream }),
    shards,
  };
}

function nameConflict(draft: Draft, { name }: NewIndex): Rejection | undefined {
  const existing = draft.index(name);
  if (existing !== undefined) {
    const details = { index: name, indexUuid: existing.uuid };
    const text = `index [${name}/${existing.uuid}] already exists`;
    return rejection("index_already_exists", text, details);
  }
  const [owner] = indexNamesOfAlias(draft.before, name);
  if (owner !== undefined) {
    const text = `index name [${name}] is an alias of index [${owner}]; choose another name`;
    return rejection("invalid_argument", text, { index: name });
  }
  return undefined;
}

function aliasNameConflict(draft: Draft, { name, aliases }: NewIndex): Rejection | undefined {
  const taken = Object.keys(aliases).find((alias) => draft.index(alias) !== undefined);
  if (taken === undefined) return undefined;
  const text = `alias [${taken}] of index [${name}] is the name of an index; choose another alias`;
  return rejection("invalid_argument", text, { index: name, alias: taken });
}

function sizeProblem(draft: Draft, settings: IndexSettings): Rejection | undefined {
  const { size } = draft.before.indices;
  if (size >= limits.indicesCountMax) {
    const text = `the cluster has ${counted(size, "index", "indices")}, the maximum; delete one first`;
    return rejection("limit_exceeded", text, { limit: limits.indicesCountMax });
  }
  return copiesProblem(draft, copiesCountOf(settings));
}

function copiesProblem(draft: Draft, addedCount: number): Rejection | undefined {
  if (addedCount <= 0) return undefined;
  const count = clusterHealth(draft.before).totalShards + addedCount;
  const limit = limits.shardCopiesCountMax;
  if (count <= limit) return undefined;
  const text =
    `the cluster would have ${counted(count, "shard copy", "shard copies")}, more than ` +
    `${String(limit)}; use fewer shards or replicas, or delete an index`;
  return rejection("limit_exceeded", text, { count, limit });
}

/** `origin` is the author in the history of removed replicas. */
export function changeSettings(
  draft: Draft,
  command: Omit<IndexSettingsUpdate, "kind">,
  origin: string = command.epoch === undefined ? "operator" : "planner",
): CommandResult {
  const index = findIndex(draft, command);
  if (isRejection(index)) return rejected(index);
  const { name, uuid, settings: before, shards } = index;
  const settings = patchSettings(before, command.patch);
  const expansion = changedExpansion(draft.before, index, command.patch.custom ?? {});
  const isSame = indexSettingsCodec.text(settings) === indexSettingsCodec.text(before);
  if (isSame && expansion === undefined) return done(uuid);
  const { numberOfReplicas } = settings;
  const addedCount = (numberOfReplicas - before.numberOfReplicas) * shards.length;
  const why =
    customCountProblem(settings) ??
    settingsLengthProblem(settings.custom) ??
    copiesProblem(draft, addedCount) ??
    replicasProblem(draft, index, { addedCount, epoch: command.epoch });
  if (why !== undefined) return rejected(why);
  draft.setMetadata(name, { settings, ...expansion });
  if (numberOfReplicas === before.numberOfReplicas) return done(uuid);
  const change = `from ${String(before.numberOfReplicas)} to ${String(numberOfReplicas)}`;
  const reason = `the number of replicas was changed ${change}`;
  const cause: Cause = { reason, plan: "", origin };
  for (const shard of shards) {
    const next = withReplicas(shard, numberOfReplicas, draft.context.nowMs);
    if (next !== shard) draft.setShard(name, next, { steps: removalSteps(shard, next), cause });
  }
  return done(uuid);
}

function replicasProblem(
  draft: Draft,
  index: IndexRecord,
  { addedCount, epoch }: { readonly addedCount: number; readonly epoch: number | undefined },
): Rejection | undefined {
  if (epoch === undefined)
    return shardLimitProblem(draft.before, index.state === "open" ? addedCount : 0);
  if (addedCount >= 0 || mayLoseReplicas(index)) return staleEpoch(draft, epoch);
  return rejection("wrong_state", `index [${index.name}] may still need its replicas`);
}

function customCountProblem({ custom }: IndexSettings): Rejection | undefined {
  const count = Object.keys(custom).length;
  const limit = limits.settingsCountMax;
  if (count <= limit) return undefined;
  const settings = counted(count, "setting");
  const text = `the index would have ${settings}, more than ${String(limit)}; remove some with null`;
  return rejection("limit_exceeded", text, { count, limit });
}

function patchSettings(settings: IndexSettings, patch: IndexSettingsPatch): IndexSettings {
  const { custom, ...direct } = patch;
  const patched = custom === undefined ? undefined : patchRecord(settings.custom, custom);
  const next = { ...settings, ...direct, custom: patched ?? settings.custom };
  return custom === undefined ? next : withDelayedTimeout(next, custom);
}

/**
 * If `given` has `delayed_timeout`, moves it from the custom settings to the field
 * `delayedTimeoutMs`. The value null restores the default.
 */
function withDelayedTimeout(
  settings: IndexSettings,
  given: Readonly<Record<string, string | null>>,
): IndexSettings {
  if (!Object.hasOwn(given, delayedTimeoutKey)) return settings;
  const delayedTimeoutMs = delayedTimeoutForm.parse(given[delayedTimeoutKey] ?? "");
  const custom = patchRecord(settings.custom, { [delayedTimeoutKey]: null });
  return {
    ...settings,
    delayedTimeoutMs: delayedTimeoutMs ?? delayedTimeoutDefaultMs,
    custom: custom ?? settings.custom,
  };
}

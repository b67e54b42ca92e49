/**
 * Splits the state into independent items for the state store, snapshots and the hash. An item has
 * a key and a value in canonical JSON. Each shard is a separate item, so a change of one shard does
 * not rewrite its index.
 */
import { counted } from "../../../common/base/counted.js";
import { PersistentMap } from "../../../common/base/persistent-map.js";
import { type AccessToken, tokenCodec } from "../../../common/model/access-token.js";
import { backupsCodec } from "../../../common/model/backup-record.js";
import type { Change, PastDelta, StateHead } from "../changes.js";
import type { Codec } from "../../../common/model/codec.js";
import { type ClusterMeta, clusterMetaCodec } from "../../../common/model/cluster-meta.js";
import { limits } from "../../../common/model/limits.js";
import { tombstoneText, type ValueText } from "./long-texts.js";
import {
  clusterSettingsCodec,
  type ClusterState,
  type IndexMetadata,
  indexMetadataCodec,
  type IndexRecord,
  intentCodec,
  intentKey,
  moveCodec,
  moveKey,
  type MoveRecord,
  nodeCodec,
  type NodeIntent,
  type NodeRecord,
  shardCodec,
  type ShardRecord,
  type StartedCopy,
  type Tombstone,
  tombstoneCodec,
} from "../../../common/model/model.js";
import { type Absence, absenceCodec } from "../../../common/model/node-facts.js";
import { lossesCodec } from "../../../common/model/loss-record.js";
import { purgesCodec } from "../../../common/model/purge-record.js";
import { noSettingsHistory, settingsHistoryCodec } from "../../../common/model/settings-history.js";
import { MappingPool } from "../mappings/shared-mappings.js";
import { type Template, templateCodec, templateKey } from "../../../common/model/template.js";
import { type Repository, repositoryCodec } from "../../../common/model/repository.js";
import { type SnapshotJob, snapshotJobCodec } from "../../../common/model/snapshot-job.js";
import { type SnapshotPolicy, snapshotPolicyCodec } from "../../../common/model/snapshot-policy.js";
import { featureVersionProblem } from "../versions.js";
import {
  type LifecyclePolicy,
  lifecyclePolicyCodec,
} from "../../../common/model/lifecycle-policy.js";

/** The key is `meta` or `node/n1`, for example. Node IDs and index names contain no slash. */
export type Item = readonly [key: string, value: string];

export type LazyItem = readonly [key: string, text: ValueText];

export interface ItemDelta {
  readonly puts: readonly Item[];
  readonly deletes: readonly string[];
  /** Old values of all changed and deleted items. */
  readonly previous: readonly Item[];
}

export type DecodedState =
  | { readonly ok: true; readonly state: ClusterState }
  | { readonly ok: false; readonly problem: string };

const metaKey = "meta";
const settingsKey = "settings";
const historyKey = "settings-history";
const backupsKey = "backups";
const purgesKey = "purges";
const lossesKey = "losses";

/** Records that have one item each, with the key `kind/name`. */
interface Records {
  readonly absence: Absence;
  readonly node: NodeRecord;
  readonly index: IndexMetadata;
  readonly tombstone: Tombstone;
  readonly intent: NodeIntent;
  readonly token: AccessToken;
  readonly template: Template;
  readonly repository: Repository;
  readonly snapshotJob: SnapshotJob;
  readonly snapshotPolicy: SnapshotPolicy;
  readonly lifecyclePolicy: LifecyclePolicy;
  readonly move: MoveRecord;
}

type Format<T> = readonly [codec: Codec<T>, nameOf: (record: T) => string];

const formats: { readonly [Kind in keyof Records]: Format<Records[Kind]> } = {
  absence: [absenceCodec, ({ nodeId }) => nodeId],
  node: [nodeCodec, ({ nodeId }) => nodeId],
  index: [indexMetadataCodec, ({ name }) => name],
  tombstone: [tombstoneCodec, ({ indexUuid }) => indexUuid],
  intent: [intentCodec, ({ kind, nodeId }) => intentKey(kind, nodeId)],
  token: [tokenCodec, ({ name }) => name],
  template: [templateCodec, ({ kind, name }) => templateKey(kind, name)],
  repository: [repositoryCodec, ({ name }) => name],
  snapshotJob: [snapshotJobCodec, ({ id }) => id],
  snapshotPolicy: [snapshotPolicyCodec, ({ name }) => name],
  lifecyclePolicy: [lifecyclePolicyCodec, ({ name }) => name],
  move: [moveCodec, ({ seq }) => moveKey(seq)],
};

export function* itemsOf(state: ClusterState): Generator<Item, undefined> {
  for (const [key, text] of lazyItemsOf(state)) yield [key, text()];
}

/** The items of a state without the long texts, which placement does not read. */
export function placementItemsOf(state: ClusterState): Iterable<LazyItem> {
  const withoutTemplates = { ...state, templates: PersistentMap.empty<Template>() };
  const short = (index: IndexRecord): IndexRecord => ({ ...index, mappings: {} });
  return lazyItemsOf(withoutTemplates, short);
}

export function* lazyItemsOf(
  state: ClusterState,
  shown: (index: IndexRecord) => IndexRecord = (index) => index,
): Generator<LazyItem, undefined> {
  yield metaItem(state);
  yield* settingsItems(state);
  yield* backupsItems(state);
  yield* purgesItems(state);
  yield* lossesItems(state);
  for (const absence of state.absences.values()) yield recordItem("absence", absence);
  for (const node of state.nodes.values()) yield recordItem("node", node);
  for (const index of state.indices.values()) {
    yield recordItem("index", shown(index));
    for (const shard of index.shards) yield shardItem(index.name, shard);
  }
  for (const tombstone of state.tombstones.values()) {
    const { kept } = tombstone;
    yield tombstoneItem(kept === undefined ? tombstone : { ...tombstone, kept: shown(kept) });
  }
  for (const intent of state.intents.values()) yield recordItem("intent", intent);
  for (const token of state.tokens.values()) yield recordItem("token", token);
  for (const template of state.templates.values()) yield recordItem("template", template);
  yield* snapshotAndPolicyItems(state);
  for (const move of state.moves.values()) yield recordItem("move", move);
}

function* snapshotAndPolicyItems(state: ClusterState): Generator<LazyItem, undefined> {
  for (const record of state.repositories.values()) yield recordItem("repository", record);
  for (const record of state.snapshotJobs.values()) yield recordItem("snapshotJob", record);
  for (const record of state.snapshotPolicies.values()) yield recordItem("snapshotPolicy", record);
  for (const record of state.lifecyclePolicies.values())
    yield recordItem("lifecyclePolicy", record);
}

/** Undefined on the side on which the item does not exist. */
interface ChangedItem {
  readonly before: ValueText | undefined;
  after: ValueText | undefined;
}

/**
 * Combines the changes of consecutive state versions. For an item that changed several times, it
 * keeps only the value before the first change and the value after the last.
 */
export class ChangedItems {
  readonly #items = new Map<string, ChangedItem>();

  get items(): ReadonlyMap<string, Readonly<ChangedItem>> {
    return this.#items;
  }

  add({ before, after, changes }: PastDelta): void {
    if (before !== after) this.#note([metaItem(before)], [metaItem(after)]);
    for (const change of changes) {
      this.#note(itemsOfSide(change, before, "before"), itemsOfSide(change, after, "after"));
    }
  }

  #note(before: readonly LazyItem[], after: readonly LazyItem[]): void {
    for (const [key, text] of before) {
      const known = this.#items.get(key);
      if (known === undefined) this.#items.set(key, { before: text, after: undefined });
      else known.after = undefined;
    }
    for (const [key, text] of after) {
      const known = this.#items.get(key);
      if (known === undefined) this.#items.set(key, { before: undefined, after: text });
      else known.after = text;
    }
  }
}

/** The items to write and to delete after consecutive state versions. */
export function itemDelta(...deltas: readonly PastDelta[]): ItemDelta {
  const changed = new ChangedItems();
  for (const delta of deltas) changed.add(delta);
  const delta = { puts: [] as Item[], deletes: [] as string[], previous: [] as Item[] };
  for (const [key, { before, after }] of changed.items) {
    if (before !== undefined) delta.previous.push([key, before()]);
    if (after !== undefined) delta.puts.push([key, after()]);
    else if (before !== undefined) delta.deletes.push(key);
  }
  return delta;
}

export function stateFromItems(items: Iterable<Item>): DecodedState {
  const parts = new StateParts();
  for (const [key, value] of items) {
    const problem = parts.add(key, value);
    if (problem !== undefined) return { ok: false, problem };
  }
  return parts.state();
}

function itemsOfSide(
  change: Change,
  state: StateHead,
  side: "before" | "after",
): readonly LazyItem[] {
  switch (change.kind) {
    case "cluster":
      return [];
    case "settings":
      return settingsItems(state);
    case "backups":
      return backupsItems(state);
    case "purges":
      return purgesItems(state);
    case "losses":
      return lossesItems(state);
    case "index":
      return indexItems(change, change[side]);
    case "shard":
      return itemIf(change[side], (shard) => shardItem(change.indexName, shard));
    case "tombstone":
      return itemIf(change[side], tombstoneItem);
    default:
      return itemIf(change[side], (record) => recordItem(change.kind, record));
  }
}

function itemIf<T>(record: T | undefined, itemOf: (record: T) => LazyItem): readonly LazyItem[] {
  return record === undefined ? [] : [itemOf(record)];
}

function indexItems(
  change: Extract<Change, { kind: "index" }>,
  index: IndexRecord | undefined,
): readonly LazyItem[] {
  if (index === undefined) return [];
  const isMetadataOnly = change.before !== undefined && change.after !== undefined;
  if (isMetadataOnly) return [recordItem("index", index)];
  return [recordItem("index", index), ...index.shards.map((shard) => shardItem(index.name, shard))];
}

/**
 * Caches the encoded `meta` item, because each text is needed twice: as the new value of one
 * change, and as the old value of the next.
 */
const metaTexts = new WeakMap<ClusterMeta, string>();

function metaText(state: ClusterMeta): string {
  const known = metaTexts.get(state);
  if (known !== undefined) return known;
  const text = clusterMetaCodec.text(state);
  metaTexts.set(state, text);
  return text;
}

function metaItem(state: ClusterMeta): LazyItem {
  return [metaKey, () => metaText(state)];
}

/** An empty history of settings has no item, so that the state hash matches older releases. */
function settingsItems({ settings, settingsHistory }: StateHead): readonly LazyItem[] {
  const values: LazyItem = [settingsKey, () => clusterSettingsCodec.text(settings)];
  if (settingsHistory.records.length === 0) return [values];
  return [values, [historyKey, () => settingsHistoryCodec.text(settingsHistory)]];
}

/** Without backups there is no item, so that the state hash matches older releases. */
function backupsItems({ backups }: StateHead): readonly LazyItem[] {
  return backups.length === 0 ? [] : [[backupsKey, () => backupsCodec.text(backups)]];
}

function purgesItems({ purges }: StateHead): readonly LazyItem[] {
  return purges.length === 0 ? [] : [[purgesKey, () => purgesCodec.text(purges)]];
}

function lossesItems({ losses }: StateHead): readonly LazyItem[] {
  return losses.length === 0 ? [] : [[lossesKey, () => lossesCodec.text(losses)]];
}

function recordItem<Kind extends keyof Records>(kind: Kind, record: Records[Kind]): LazyItem {
  const [codec, nameOf] = formats[kind];
  return [`${kind}/${nameOf(record)}`, () => codec.text(record)];
}

function shardItem(indexName: string, shard: ShardRecord): LazyItem {
  return [`shard/${indexName}/${String(shard.number)}`, () => shardCodec.text(shard)];
}

function tombstoneItem(tombstone: Tombstone): LazyItem {
  return [`tombstone/${tombstone.indexUuid}`, tombstoneText(tombstone)];
}

/** Rebuilds a state from its items, which can arrive in any order. */
export class StateParts {
  #meta: ClusterMeta | undefined;
  #settings: ClusterState["settings"] | undefined;
  #settingsHistory: ClusterState["settingsHistory"] | undefined;
  #backups: ClusterState["backups"] | undefined;
  #purges: ClusterState["purges"] | undefined;
  #losses: ClusterState["losses"] | undefined;
  #mappings = MappingPool.empty;
  readonly #records: { readonly [Kind in keyof Records]: Map<string, Records[Kind]> } = {
    absence: new Map(),
    node: new Map(),
    index: new Map(),
    tombstone: new Map(),
    intent: new Map(),
    token: new Map(),
    template: new Map(),
    repository: new Map(),
    snapshotJob: new Map(),
    snapshotPolicy: new Map(),
    lifecyclePolicy: new Map(),
    move: new Map(),
  };
  readonly #shards = new Map<string, ShardRecord[]>();
  /**
   * The index that the last added shard belongs to, with its list of shards. Keys are usually
   * sorted, so the next shard often belongs to the same index.
   */
  #lastShards: { readonly indexName: string; readonly shards: ShardRecord[] } | undefined;

  /** Returns the reason if the item is invalid. */
  add(key: string, value: string): string | undefined {
    if (!this.#accept(key, value)) return `item "${key}" is invalid, or does not match its key`;
    return undefined;
  }

  state(): DecodedState {
    const meta = this.#meta;
    if (meta === undefined) return { ok: false, problem: 'item "meta" is missing' };
    if (this.#settings === undefined) return { ok: false, problem: 'item "settings" is missing' };
    const unsupported = featureVersionProblem(meta.featureVersion);
    if (unsupported !== undefined) return { ok: false, problem: unsupported };
    const indices: (readonly [string, IndexRecord])[] = [];
    for (const [name, metadata] of this.#records.index) {
      const shards = this.#shards.get(name) ?? [];
      this.#shards.delete(name);
      const count = metadata.settings.numberOfShards;
      if (shards.length !== count || hasGap(shards)) {
        return {
          ok: false,
          problem: `index "${name}" does not have its ${counted(count, "shard")}`,
        };
      }
      indices.push([name, { ...metadata, shards }]);
    }
    const [orphan] = this.#shards.keys();
    if (orphan !== undefined) {
      return { ok: false, problem: `index "${orphan}" is missing, but has shards` };
    }
    const expectedMoves = Math.min(meta.lastMoveSeq, limits.moveRecordsCountMax);
    if (this.#records.move.size !== expectedMoves) {
      const text = `the state has ${counted(this.#records.move.size, "move record")}`;
      return { ok: false, problem: `${text} instead of ${String(expectedMoves)}` };
    }
    const state: ClusterState = {
      ...meta,
      settings: this.#settings,
      settingsHistory: this.#settingsHistory ?? noSettingsHistory,
      backups: this.#backups ?? [],
      purges: this.#purges ?? [],
      losses: this.#losses ?? [],
      absences: PersistentMap.from(this.#records.absence),
      nodes: PersistentMap.from(this.#records.node),
      indices: PersistentMap.from(indices),
      tombstones: PersistentMap.from(this.#records.tombstone),
      intents: PersistentMap.from(this.#records.intent),
      tokens: PersistentMap.from(this.#records.token),
      templates: PersistentMap.from(this.#records.template),
      repositories: PersistentMap.from(this.#records.repository),
      snapshotJobs: PersistentMap.from(this.#records.snapshotJob),
      snapshotPolicies: PersistentMap.from(this.#records.snapshotPolicy),
      lifecyclePolicies: PersistentMap.from(this.#records.lifecyclePolicy),
      moves: PersistentMap.from(this.#records.move),
    };
    return { ok: true, state };
  }

  #accept(key: string, value: string): boolean {
    const slash = key.indexOf("/");
    if (slash < 0) return this.#acceptSingleton(key, value);
    const name = key.slice(slash + 1);
    const kind = key.slice(0, slash);
    switch (kind) {
      case "shard":
        return this.#addShard(name, parseSettledShard(value) ?? shardCodec.parse(value));
      case "index":
        return this.#addRecord(kind, name, value, (index) => this.#shared(index));
      case "tombstone":
        return this.#addRecord(kind, name, value, (read) =>
          read.kept ? { ...read, kept: this.#shared(read.kept) } : read,
        );
      default:
        return Object.hasOwn(formats, kind) && this.#addRecord(kind as keyof Records, name, value);
    }
  }

  #addRecord<Kind extends keyof Records>(
    kind: Kind,
    name: string,
    value: string,
    stored: (record: Records[Kind]) => Records[Kind] = (record) => record,
  ): boolean {
    const [codec, nameOf] = formats[kind];
    const record = codec.parse(value);
    const records = this.#records[kind];
    if (record === undefined || nameOf(record) !== name || records.has(name)) return false;
    records.set(name, stored(record));
    return true;
  }

  #shared<Index extends IndexMetadata>(index: Index): Index {
    const known = this.#mappings.find(index.mappings);
    if (known !== undefined) return { ...index, mappings: known.mappings };
    this.#mappings = this.#mappings.with(index.mappings, index.name);
    return index;
  }

  #acceptSingleton(key: string, value: string): boolean {
    switch (key) {
      case metaKey:
        this.#meta = clusterMetaCodec.parse(value);
        return this.#meta !== undefined;
      case settingsKey:
        this.#settings = clusterSettingsCodec.parse(value);
        return this.#settings !== undefined;
      case historyKey:
        this.#settingsHistory = settingsHistoryCodec.parse(value);
        return this.#settingsHistory !== undefined;
      case backupsKey:
        this.#backups = backupsCodec.parse(value);
        return this.#backups !== undefined;
      case purgesKey:
        this.#purges = purgesCodec.parse(value);
        return this.#purges !== undefined;
      case lossesKey:
        this.#losses = lossesCodec.parse(value);
        return this.#losses !== undefined;
      default:
        return false;
    }
  }

  #addShard(name: string, shard: ShardRecord | undefined): boolean {
    if (shard === undefined) return false;
    const suffix = `/${String(shard.number)}`;
    if (!name.endsWith(suffix)) return false;
    const shards = this.#shardsOf(name, name.length - suffix.length);
    if (shards[shard.number] !== undefined) return false;
    shards[shard.number] = shard;
    return true;
  }

  /** Returns the shards of the index whose name is the first `length` characters of `name`. */
  #shardsOf(name: string, length: number): ShardRecord[] {
    const last = this.#lastShards;
    if (last?.indexName.length === length && name.startsWith(last.indexName)) return last.shards;
    const indexName = name.slice(0, length);
    const shards = this.#shards.get(indexName) ?? [];
    this.#shards.set(indexName, shards);
    this.#lastShards = { indexName, shards };
    return shards;
  }
}

function hasGap(shards: readonly (ShardRecord | undefined)[]): boolean {
  return shards.includes(undefined);
}

/**
 * The rest of this file is a faster parser for settled shards, whose copies are all started and
 * in-sync. Nearly all shards of a large cluster are settled, and a master reads all of them when it
 * starts. For any other shard, the parser returns undefined, and the caller uses `shardCodec`.
 */

/** Matches only safe integers. A revived cluster has versions of 16 digits. */
const natural = "(0|[1-9]\\d{0,14}|[1-8]\\d{15})";
const name = '"([^"\\\\\\x00-\\x1f]*)"';
const copy =
  `\\{"slot":${natural},"role":"(primary|replica)","state":"STARTED",` +
  `"nodeId":${name},"allocationId":${name}\\}`;
const shardPattern = new RegExp(
  `^\\{"number":${natural},"version":${natural},"primaryTerm":${natural},"inSync":\\[([^\\]]*)\\],` +
    `"everStarted":true,"copies":\\[${copy}([^\\]]*)\\],` +
    `"superseded":\\[\\],"lastMoveSeq":${natural}\\}$`,
);
const nextCopyPattern = new RegExp(`,${copy}`, "y");
/** Node IDs that were read, so that all copies on a node share one string. */
const nodeIds = new Map<string, string>();
const nodeIdsCountMax = 10_000;
const emptyList: readonly never[] = [];

export function parseSettledShard(text: string): ShardRecord | undefined {
  const found = shardPattern.exec(text) as readonly string[] | null;
  if (found === null) return undefined;
  const [, number, version, term, ids = "", slot, role, nodeId, id, others = "", move] = found;
  const inSync = parseStrings(ids);
  const first = startedCopy([slot, role, nodeId, id], inSync);
  if (first === undefined) return undefined;
  const copies = [first];
  nextCopyPattern.lastIndex = 0;
  while (nextCopyPattern.lastIndex < others.length) {
    const next = nextCopyPattern.exec(others);
    const copy = next === null ? undefined : startedCopy(next.slice(1), inSync);
    if (copy === undefined) return undefined;
    copies.push(copy);
  }
  const isSettled = copies.length === inSync.length;
  if (!isSettled || inSync.some((each) => typeof each !== "string")) return undefined;
  return {
    number: Number(number),
    version: Number(version),
    primaryTerm: Number(term),
    inSync,
    everStarted: true,
    // `slice` returns an array without spare capacity. After `push`, V8 reserves 16 more elements.
    copies: copies.slice(),
    superseded: emptyList,
    lastMoveSeq: Number(move),
  };
}

/** Takes the allocation ID from the in-sync set, so that the copy and the set share one string. */
function startedCopy(
  [slot, role, nodeId = "", id = ""]: readonly (string | undefined)[],
  inSync: readonly string[],
): StartedCopy | undefined {
  const allocationId = inSync.find((each) => each === id);
  if (allocationId === undefined) return undefined;
  return {
    slot: Number(slot),
    // A shared literal saves memory, because each regex match creates a new string.
    role: role === "primary" ? "primary" : "replica",
    state: "STARTED",
    nodeId: nodeIds.get(nodeId) ?? internNodeId(nodeId),
    allocationId,
  };
}

function internNodeId(nodeId: string): string {
  const [own = ""] = parseStrings(`"${nodeId}"`);
  if (nodeIds.size >= nodeIdsCountMax) nodeIds.clear();
  nodeIds.set(own, own);
  return own;
}

/**
 * Parses comma-separated JSON strings into new strings, because in V8 a long substring keeps the
 * whole source text in memory.
 */
function parseStrings(list: string): readonly string[] {
  try {
    return JSON.parse(`[${list}]`) as readonly string[];
  } catch {
    return emptyList;
  }
}

/**
 * A command changes the state through a draft. The draft collects the new records, and `finish`
 * turns them into the next state and a list of changes. A command, or each item of a batch, checks
 * everything before it changes the draft. This file also has the lookups and checks that commands
 * share.
 */
import { assert, assertDefined } from "../../common/base/assert.js";
import { counted } from "../../common/base/counted.js";
import type { PersistentMap } from "../../common/base/persistent-map.js";
import { sortedNumbers, sortedRecord } from "../../common/base/sorted.js";
import { shellWord } from "../../common/base/text.js";
import { isRemoved } from "./nodes/absence.js";
import type { AccessToken } from "../../common/model/access-token.js";
import { keepDeletedMs } from "./settings/allocation-settings.js";
import type { Change } from "./changes.js";
import type { ClusterMeta } from "../../common/model/cluster-meta.js";
import type { HeldBy } from "./nodes/shards-by-node.js";
import { limits } from "../../common/model/limits.js";
import {
  formerPrimaries,
  hasCapability,
  moveKey,
  type Capability,
  type ClusterState,
  type WithBackend,
  type IndexRecord,
  type MoveRecord,
  type NodeIntent,
  type NodeRecord,
  type ShardRecord,
  type ShardRef,
  type Tombstone,
  isActive,
} from "../../common/model/model.js";
import type { Absence } from "../../common/model/node-facts.js";
import {
  epochMismatch,
  indexNotFound,
  indexUuidNotFound,
  nodeNotFound,
  rejected,
  rejection,
  shardNotFound,
  type CommandResult,
  type Rejection,
} from "./outcome.js";
import type { SettingsHistory } from "../../common/model/settings-history.js";
import { indexSettings } from "../../common/model/settings-table.js";
import type { History } from "./indices/shard-copies.js";
import { sharedMappings } from "./encoding/state-size.js";
import type { Template } from "../../common/model/template.js";
import type { Repository } from "../../common/model/repository.js";
import type { SnapshotJob } from "../../common/model/snapshot-job.js";
import type { SnapshotPolicy } from "../../common/model/snapshot-policy.js";
import { isEnabled } from "./versions.js";
import { natural, optional, string, type Fields } from "../../common/model/codec.js";
import type { LifecyclePolicy } from "../../common/model/lifecycle-policy.js";
import { withOutdated } from "./indices/lost-replicas.js";

/**
 * Metadata of the log entry that is being applied. The leader writes `nowMs` and `uuid` into the
 * entry. The master that applies the entry supplies `epoch` and `home` (the backend that stores the
 * log: Raft or Kubernetes).
 */
export interface ApplyContext extends WithBackend {
  /** Wall-clock time of the leader. It never decreases from one entry to the next. */
  readonly nowMs: number;
  /** Random UUID for the index that the entry creates: 22 characters of base64url. */
  readonly uuid: string;
  /**
   * Epoch of the most recent leader from which a log entry has been applied. An epoch is a number
   * that increases with each new leader.
   */
  readonly epoch: number;
}

export interface Applied {
  readonly state: ClusterState;
  /** Empty only if nothing changed. Has at most one change for each record, in a fixed order. */
  readonly changes: readonly Change[];
  readonly result: CommandResult;
}

interface EditedIndex {
  record: IndexRecord;
  /** The array of `record.shards`, which the draft changes in place until it is finished. */
  readonly shards: ShardRecord[];
}

type Meta = Omit<ClusterMeta, "version" | "lastMoveSeq">;
type Metadata = Omit<IndexRecord, "name" | "uuid" | "version" | "createdAtMs" | "shards">;

/** Collects the changes of one command, and cannot be reused for another. */
export class Draft {
  readonly before: ClusterState;
  readonly context: ApplyContext;
  /** Returns the shards that a node has in `before`. */
  readonly heldBy: HeldBy;
  /** Version of the next state, if anything changes. */
  readonly version: number;
  readonly #changes = new Map<string, Change>();
  readonly #edited = new Map<string, EditedIndex>();
  /** The next state. It lacks the indices in `#edited` until {@link finish}. */
  readonly #next: { -readonly [Field in keyof ClusterState]: ClusterState[Field] };

  constructor(before: ClusterState, context: ApplyContext, heldBy: HeldBy) {
    this.before = before;
    this.context = context;
    this.heldBy = heldBy;
    this.version = before.version + 1;
    this.#next = { ...before, version: this.version };
  }

  /** Like all getters, returns the record with the changes of this draft. */
  node(nodeId: string): NodeRecord | undefined {
    return this.#next.nodes.get(nodeId);
  }

  index(name: string): IndexRecord | undefined {
    return this.#edited.get(name)?.record ?? this.#next.indices.get(name);
  }

  repository(name: string): Repository | undefined {
    return this.#next.repositories.get(name);
  }

  snapshotPolicy(name: string): SnapshotPolicy | undefined {
    return this.#next.snapshotPolicies.get(name);
  }

  get tombstones(): PersistentMap<Tombstone> {
    return this.#next.tombstones;
  }

  setCluster(change: Partial<Meta>): void {
    Object.assign(this.#next, change);
    this.#changes.set("cluster", { kind: "cluster" });
  }

  /** Only for a command that changes no record, because records keep {@link version}. */
  skipVersions(count: number): void {
    this.#next.version = this.version + count;
  }

  setSettings(settings: Readonly<Record<string, string>>, history: SettingsHistory): void {
    this.#next.settingsHistory = history;
    this.#next.settings = settings;
    this.#changes.set("settings", { kind: "settings" });
  }

  setBackups(backups: ClusterState["backups"]): void {
    this.#next.backups = backups;
    this.#changes.set("backups", { kind: "backups" });
  }

  addPurges(records: ClusterState["purges"]): void {
    this.#next.purges = [...this.#next.purges, ...records].slice(-limits.purgesCountMax);
    this.#changes.set("purges", { kind: "purges" });
  }

  addLosses(records: ClusterState["losses"]): void {
    if (records.length === 0) return;
    this.#next.losses = [...this.#next.losses, ...records].slice(-limits.lossesCountMax);
    this.#changes.set("losses", { kind: "losses" });
  }

  /** At `limits.absencesCountMax`, a record of an unregistered node evicts the oldest such record. */
  setAbsence(nodeId: string, after: Absence | undefined): void {
    if (after !== undefined && after.cause !== "lost") this.#forgetOldestAbsence(nodeId);
    const before = this.before.absences.get(nodeId);
    this.#next.absences = withValue(this.#next.absences, nodeId, after);
    this.#changes.set(`absence/${nodeId}`, { kind: "absence", nodeId, before, after });
  }

  /** Like all setters with the parameter `after`, removes the record if `after` is undefined. */
  setNode(nodeId: string, after: NodeRecord | undefined): void {
    const before = this.before.nodes.get(nodeId);
    this.#next.nodes = withValue(this.#next.nodes, nodeId, after);
    this.#changes.set(`node/${nodeId}`, { kind: "node", nodeId, before, after });
  }

  /**
   * At `limits.tombstonesCountMax`, a new tombstone (record of a deleted index) evicts the oldest.
   */
  setTombstone(indexUuid: string, after: Tombstone | undefined): void {
    if (after !== undefined && !this.#next.tombstones.has(indexUuid)) this.#forgetOldestTombstone();
    const before = this.before.tombstones.get(indexUuid);
    this.#next.tombstones = withValue(this.#next.tombstones, indexUuid, after);
    this.#changes.set(`tombstone/${indexUuid}`, { kind: "tombstone", indexUuid, before, after });
  }

  /** Records that the node has no files of a deleted index. The last node ends the tombstone. */
  dropHolder(indexUuid: string, nodeId: string): void {
    const tombstone = this.#next.tombstones.get(indexUuid);
    if (tombstone === undefined || !Object.hasOwn(tombstone.holders, nodeId)) return;
    const others = Object.entries(tombstone.holders).filter(([holder]) => holder !== nodeId);
    const holders = Object.fromEntries(others);
    this.setTombstone(indexUuid, others.length === 0 ? undefined : { ...tombstone, holders });
  }

  setIntent(key: string, after: NodeIntent | undefined): void {
    const before = this.before.intents.get(key);
    this.#next.intents = withValue(this.#next.intents, key, after);
    this.#changes.set(`intent/${key}`, { kind: "intent", key, before, after });
  }

  setToken(name: string, after: AccessToken | undefined): void {
    const before = this.before.tokens.get(name);
    this.#next.tokens = withValue(this.#next.tokens, name, after);
    this.#changes.set(`token/${name}`, { kind: "token", name, before, after });
  }

  setTemplate(key: string, after: Template | undefined): void {
    const before = this.before.templates.get(key);
    this.#next.templates = withValue(this.#next.templates, key, after);
    this.#changes.set(`template/${key}`, { kind: "template", key, before, after });
  }

  setRepository(name: string, after: Repository | undefined): void {
    const before = this.before.repositories.get(name);
    this.#next.repositories = withValue(this.#next.repositories, name, after);
    this.#changes.set(`repository/${name}`, { kind: "repository", name, before, after });
  }

  setSnapshotJob(id: string, after: SnapshotJob | undefined): void {
    const before = this.before.snapshotJobs.get(id);
    this.#next.snapshotJobs = withValue(this.#next.snapshotJobs, id, after);
    this.#changes.set(`snapshotJob/${id}`, { kind: "snapshotJob", id, before, after });
  }

  setSnapshotPolicy(name: string, after: SnapshotPolicy | undefined): void {
    const before = this.before.snapshotPolicies.get(name);
    this.#next.snapshotPolicies = withValue(this.#next.snapshotPolicies, name, after);
    this.#changes.set(`snapshotPolicy/${name}`, { kind: "snapshotPolicy", name, before, after });
  }

  setLifecyclePolicy(name: string, after: LifecyclePolicy | undefined): void {
    const before = this.before.lifecyclePolicies.get(name);
    this.#next.lifecyclePolicies = withValue(this.#next.lifecyclePolicies, name, after);
    this.#changes.set(`lifecyclePolicy/${name}`, { kind: "lifecyclePolicy", name, before, after });
  }

  /**
   * `histories` maps shard numbers to the first events of their history, such as the assignment of
   * copies by the same command.
   */
  createIndex(record: IndexRecord, histories?: ReadonlyMap<number, History>): void {
    assert(this.index(record.name) === undefined, "an index is created once");
    const shards = record.shards.map((shard) => {
      const history = histories?.get(shard.number);
      const moves = history === undefined ? [] : this.#moveRecords(record, shard, history);
      for (const move of moves) this.#setMove(move);
      const lastMoveSeq = moves.at(-1)?.seq ?? shard.lastMoveSeq;
      return { ...this.#withoutRemovedNodes(shard), version: this.version, lastMoveSeq };
    });
    const mappings = sharedMappings(this.before, record.mappings);
    const after = { ...record, mappings, shards, version: this.version };
    const { name } = record;
    this.#next.indices = this.#next.indices.set(name, after);
    // The deletion of an index that this one replaces stays a separate, earlier change.
    const key = this.before.indices.has(name) ? `replacement/${name}` : `index/${name}`;
    this.#changes.set(key, { kind: "index", name, before: undefined, after });
  }

  /**
   * Leaves a tombstone, which lists each node that may have files of the index until that node
   * confirms their deletion.
   */
  deleteIndex(index: IndexRecord): void {
    const { name, uuid } = index;
    const before = assertDefined(this.before.indices.get(name), "the deleted index exists");
    this.#next.indices = this.#next.indices.delete(name);
    this.#changes.set(`index/${name}`, { kind: "index", name, before, after: undefined });
    const holders = holdersOf(index, this.before);
    if (Object.keys(holders).length === 0) return;
    const { nowMs } = this.context;
    const tombstone = { indexUuid: uuid, indexName: name, deletedAtMs: nowMs, holders };
    const isRestorable =
      isEnabled(this.before, "undelete") && keepDeletedMs(this.before.settings) > 0;
    this.setTombstone(uuid, isRestorable ? { ...tombstone, kept: keptIndexOf(index) } : tombstone);
  }

  /** Removes the proof of the index (index-lifecycle.ts), unless `change` has a new record. */
  setMetadata(name: string, change: Partial<Metadata>, version: number = this.version): void {
    const edited = this.#edit(name);
    const { lifecycle } = edited.record;
    const unproven = lifecycle?.proof && { lifecycle: { ...lifecycle, proof: undefined } };
    edited.record = { ...edited.record, ...unproven, ...change, version };
    const before = this.before.indices.get(name);
    this.#changes.set(`index/${name}`, { kind: "index", name, before, after: edited.record });
  }

  setShard(name: string, shard: ShardRecord, history?: History): void {
    const edited = this.#edit(name);
    const moves = history === undefined ? [] : this.#moveRecords(edited.record, shard, history);
    const lastMoveSeq = moves.at(-1)?.seq ?? shard.lastMoveSeq;
    const after = { ...this.#withoutRemovedNodes(shard), version: this.version, lastMoveSeq };
    edited.shards[shard.number] = after;
    this.#changes.set(`shard/${name}/${String(shard.number)}`, {
      kind: "shard",
      indexName: name,
      indexUuid: edited.record.uuid,
      before: this.before.indices.get(name)?.shards[shard.number],
      after,
      shard: shard.number,
    });
    for (const move of moves) this.#setMove(move);
  }

  finish(result: CommandResult): Applied {
    assert(result.ok || this.#changes.size === 0, "a rejected command changes nothing");
    if (this.#changes.size === 0) return { state: this.before, changes: [], result };
    for (const [name, edited] of this.#edited) {
      this.#next.indices = this.#next.indices.set(name, edited.record);
    }
    return { state: this.#next, changes: [...this.#changes.values()], result };
  }

  #moveRecords(index: IndexRecord, shard: ShardRecord, history: History): readonly MoveRecord[] {
    const lastSeq = this.#next.lastMoveSeq;
    assert(shard.lastMoveSeq <= lastSeq, "a shard's lastMoveSeq never exceeds the cluster's");
    const { reason, plan, origin } = history.cause;
    return history.steps.map((step, number) => ({
      seq: lastSeq + 1 + number,
      version: this.version,
      atMs: this.context.nowMs,
      indexName: index.name,
      indexUuid: index.uuid,
      shard: shard.number,
      slot: step.slot,
      allocationId: step.allocationId,
      event: step.event,
      fromNode: step.fromNode,
      toNode: step.toNode,
      reason: reason.slice(0, limits.moveReasonLengthMax),
      plan,
      origin: origin.slice(0, limits.originLengthMax),
      previous: number === 0 ? shard.lastMoveSeq : lastSeq + number,
    }));
  }

  #setMove(after: MoveRecord): void {
    const slot = moveKey(after.seq);
    const before = this.before.moves.get(slot);
    this.#next.moves = this.#next.moves.set(slot, after);
    this.#changes.set(`move/${slot}`, { kind: "move", slot, before, after });
    this.#next.lastMoveSeq = after.seq;
  }

  #edit(name: string): EditedIndex {
    const known = this.#edited.get(name);
    if (known !== undefined) return known;
    const before = assertDefined(this.#next.indices.get(name), "the edited index exists");
    const shards = [...before.shards];
    const edited = { record: { ...before, shards }, shards };
    this.#edited.set(name, edited);
    return edited;
  }

  /** A removed node never confirms that it has deleted its files. */
  #withoutRemovedNodes(shard: ShardRecord): ShardRecord {
    if (shard.superseded.length === 0) return shard;
    const superseded = shard.superseded.filter(({ nodeId }) => !isRemoved(this.#next, nodeId));
    return superseded.length === shard.superseded.length ? shard : { ...shard, superseded };
  }

  #forgetOldestAbsence(exceptId: string): void {
    if (this.#next.absences.size < limits.absencesCountMax) return;
    const others = this.#next.absences
      .sortedValues()
      .filter(({ nodeId, cause }) => cause !== "lost" && nodeId !== exceptId);
    if (others.length < limits.absencesCountMax) return;
    const oldest = others.reduce((a, b) => (b.sinceMs < a.sinceMs ? b : a));
    this.setAbsence(oldest.nodeId, undefined);
  }

  #forgetOldestTombstone(): void {
    if (this.#next.tombstones.size < limits.tombstonesCountMax) return;
    const oldest = [...this.#next.tombstones.values()].reduce((a, b) => (isOlder(b, a) ? b : a));
    this.setTombstone(oldest.indexUuid, undefined);
  }
}

function withValue<V>(map: PersistentMap<V>, key: string, value: V | undefined): PersistentMap<V> {
  return value === undefined ? map.delete(key) : map.set(key, value);
}

/** Shard numbers by node, for all copies that were assigned and are not confirmed as deleted. */
function holdersOf(index: IndexRecord, state: ClusterState): Tombstone["holders"] {
  const shardsOf = new Map<string, Set<number>>();
  for (const shard of index.shards) {
    for (const { nodeId } of [...shard.copies, ...formerPrimaries(shard), ...shard.superseded]) {
      if (nodeId === "" || isRemoved(state, nodeId)) continue;
      const numbers = shardsOf.get(nodeId) ?? new Set();
      shardsOf.set(nodeId, numbers.add(shard.number));
    }
  }
  return sortedRecord(
    [...shardsOf].map(([nodeId, numbers]) => [nodeId, sortedNumbers(numbers)] as const),
  );
}

/** The primaries of a deleted index get an UpdateShard that blocks writes, and omits lost replicas. */
function keptIndexOf(index: IndexRecord): IndexRecord {
  const shards = index.shards.map((one) => (one.copies.some(isActive) ? withOutdated(one) : one));
  return shards.every((shard, at) => shard === index.shards[at]) ? index : { ...index, shards };
}

function isOlder(a: Tombstone, b: Tombstone): boolean {
  if (a.deletedAtMs !== b.deletedAtMs) return a.deletedAtMs < b.deletedAtMs;
  return a.indexUuid < b.indexUuid;
}

/**
 * Returns a sorted copy of `record` with `changes` applied, where the value null removes a key.
 * Returns undefined if nothing changes.
 */
export function patchRecord(
  record: Readonly<Record<string, string>>,
  changes: Readonly<Record<string, string | null>>,
): Readonly<Record<string, string>> | undefined {
  const next = new Map(Object.entries(record));
  let changed = false;
  for (const [key, value] of Object.entries(changes)) {
    if (value === null) {
      changed = next.delete(key) || changed;
    } else if (next.get(key) !== value) {
      next.set(key, value);
      changed = true;
    }
  }
  return changed ? sortedRecord(next) : undefined;
}

/** Version and UUID of the index that the caller has read (optimistic locking). */
export interface IndexPrecondition {
  readonly expectedVersion?: number;
  readonly expectedUuid?: string;
}
export const preconditionFields: Fields<IndexPrecondition> = {
  expectedVersion: optional(natural),
  expectedUuid: optional(string),
};

export interface IndexTarget extends IndexPrecondition {
  readonly name: string;
}

export function findIndex(
  draft: Draft,
  { name, expectedUuid, expectedVersion }: IndexTarget,
): IndexRecord | Rejection {
  const index = draft.index(name);
  if (index === undefined) return indexNotFound(name);
  const uuidFits = expectedUuid === undefined || expectedUuid === index.uuid;
  const versionFits = expectedVersion === undefined || expectedVersion === index.version;
  if (uuidFits && versionFits) return index;
  const expected = uuidFits ? `version ${String(expectedVersion)}` : `uuid ${expectedUuid}`;
  return rejection(
    "version_conflict",
    `index [${name}] is at version ${String(index.version)} with uuid ${index.uuid}, ` +
      `not at ${expected}; read it again, then retry`,
    { index: name, currentVersion: index.version, currentUuid: index.uuid },
  );
}

export function deleteBlock(state: ClusterState, index: IndexRecord): Rejection | undefined {
  const { key } = indexSettings.deleteBlock;
  if (index.settings.custom[key] !== "true" || !isEnabled(state, "undelete")) return undefined;
  const text =
    `index [${index.name}] is protected from deletion; to remove the block: ` +
    `\`quidditch-admin index settings ${shellWord(index.name)} ${shellWord(key)}=false\``;
  return rejection("wrong_state", text, { index: index.name });
}

export interface FoundShard {
  readonly index: IndexRecord;
  readonly shard: ShardRecord;
}

export function findShard(draft: Draft, ref: ShardRef): FoundShard | Rejection {
  const index = draft.index(ref.indexName);
  if (index === undefined) return indexNotFound(ref.indexName);
  if (index.uuid !== ref.indexUuid) {
    return indexUuidNotFound(ref.indexName, ref.indexUuid);
  }
  const shard = index.shards[ref.shard];
  return shard === undefined ? noShard(index, ref.shard) : { index, shard };
}

export function noShard(index: IndexRecord, shard: number): Rejection {
  const count = counted(index.shards.length, "shard");
  return shardNotFound(index, shard, `the index has ${count}, counted from 0`);
}

export function shardBefore(draft: Draft, ref: ShardRef): ShardRecord | undefined {
  const index = draft.before.indices.get(ref.indexName);
  return index?.uuid === ref.indexUuid ? index.shards[ref.shard] : undefined;
}

export function findLiveDataNode(draft: Draft, nodeId: string): NodeRecord | Rejection {
  const node = draft.node(nodeId);
  if (node === undefined) return nodeNotFound(nodeId);
  if (node.status === "offline") {
    return rejection("wrong_state", `node [${nodeId}] is offline; choose another`, { nodeId });
  }
  if (node.nodeType !== "data") {
    const text = `node [${nodeId}] is a ${node.nodeType} node and holds no shards`;
    return rejection("wrong_state", text, { nodeId });
  }
  return node;
}

export function hasCapabilityNow(draft: Draft, nodeId: string, capability: Capability): boolean {
  const node = draft.node(nodeId);
  return node !== undefined && hasCapability(node, capability);
}

export function versionConflict(
  index: IndexRecord,
  shard: ShardRecord,
  expectedVersion: number,
): Rejection | undefined {
  if (shard.version === expectedVersion) return undefined;
  return rejection(
    "version_conflict",
    `shard [${index.name}][${String(shard.number)}] is at version ${String(shard.version)}, ` +
      `not ${String(expectedVersion)}; decide again on the current state`,
    { index: index.name, shard: shard.number, currentVersion: shard.version },
  );
}

/**
 * Rejects a command that was decided in the epoch of another leader. Epoch 0 is valid under any
 * leader.
 */
export function staleEpoch(draft: Draft, epoch: number): Rejection | undefined {
  const current = draft.context.epoch;
  return epoch === 0 || epoch === current ? undefined : epochMismatch(epoch, current);
}

/** Returns the `apply` of a command that {@link staleEpoch} must accept first. */
export function inEpoch<C extends { readonly epoch: number }>(
  apply: (draft: Draft, command: C) => CommandResult,
): (draft: Draft, command: C) => CommandResult {
  return (draft, command) => {
    const stale = staleEpoch(draft, command.epoch);
    return stale === undefined ? apply(draft, command) : rejected(stale);
  };
}

export function shardRejection({ index, shard }: FoundShard, problem: string): Rejection {
  const text = `shard [${index.name}][${String(shard.number)}]: ${problem}`;
  return rejection("wrong_state", text, { index: index.name, shard: shard.number });
}

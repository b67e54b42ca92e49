/**
 * Commands for shards that already exist on data nodes but not in the state (dangling shards):
 * create an index from them (adopt), or delete them (discard).
 */
import { assertDefined } from "../../../common/base/assert.js";
import { counted } from "../../../common/base/counted.js";
import { ownValue } from "../../../common/base/own-value.js";
import { sortedNumbers, sortedRecord } from "../../../common/base/sorted.js";
import { list, natural, object, optional, record, string } from "../../../common/model/codec.js";
import { findLiveDataNode, noShard, shardRejection, type Draft } from "../draft.js";
import { engineKindField, otherKindText, type WithEngineKind } from "../nodes/engine-kind.js";
import { limits } from "../../../common/model/limits.js";
import {
  formerPrimaries,
  hasCapability,
  indexStateCodec,
  type IndexRecord,
  type IndexState,
  type ShardCopy,
  type ShardRecord,
  type SupersededCopy,
  type Tombstone,
} from "../../../common/model/model.js";
import { type RolloverRecord, rolloverRecordCodec } from "../../../common/model/rollover-record.js";
import {
  done,
  isRejection,
  nodeNotFound,
  rejected,
  rejection,
  type CommandResult,
  type Rejection,
} from "../outcome.js";
import { changeBlock, deletionBlock } from "../settings/protections.js";
import { withSuperseded } from "../indices/shard-copies.js";
import {
  allocationIdProblem,
  firstProblem,
  indexTargetProblem,
  indexUuidProblem,
  invalid,
  naturalProblem,
  nodeIdProblem,
} from "../validation.js";
import { introducedBy, isEnabled, upgradeNeeded } from "../versions.js";
import type { CommandTable } from "./definition.js";
import {
  exactMappingsProblem,
  newIndexConflict,
  newIndexFields,
  newIndexProblem,
  newIndexRecord,
  type NewIndex,
} from "./indices.js";
import { formatsGate, formatsProblem } from "../nodes/disk-formats.js";
import { type IndexFormats, indexFormatsCodec } from "../../../common/model/index-formats.js";
import { type IndexLifecycle, indexLifecycleCodec } from "../../../common/model/index-lifecycle.js";
import { importedLifecycle } from "../policies/attaching.js";
import { asMember, joinStream } from "../streams/membership.js";
import { marksGate } from "../streams/stream-checks.js";

/**
 * An existing copy with all its documents on a data node, which becomes the primary of its shard.
 */
export interface AdoptedShard {
  /** Empty if no node has the shard. It then stays red until an operator forces a primary. */
  readonly nodeId: string;
  /** Allocation ID of the copy, or a new ID if the node has not stored one. */
  readonly allocationId: string;
  /** Last primary term that the node has stored for the shard, or 0 if it has not stored one. */
  readonly primaryTerm: number;
  /** Copies that have no other documents than the primary. The replicas reuse their files. */
  readonly replicas?: readonly SupersededCopy[];
}

/**
 * Creates an index from shards on data nodes. Its primaries start as unassigned, but count as
 * in-sync. When a node reports that it has the files of a primary, the leader starts that primary
 * from the existing files, as after a restart, and never creates it empty.
 */
export interface IndexAdopt extends NewIndex {
  readonly kind: "index.adopt";
  readonly uuid: string;
  readonly state: IndexState;
  readonly createdAtMs: number;
  readonly rollovers?: Readonly<Record<string, RolloverRecord>>;
  readonly formats?: IndexFormats;
  /** The index comes back paused. */
  readonly lifecycle?: IndexLifecycle | undefined;
  /** One for each shard, by shard number. */
  readonly shards: readonly AdoptedShard[];
}

/** A dangling ("stray") copy of a shard. */
export interface StrayShard {
  readonly nodeId: string;
  readonly shard: number;
  readonly allocationId: string;
}

/**
 * Allows the leader to delete dangling shards. If the index exists, the copies are added to
 * `superseded`, the list of copies whose files may be deleted. Otherwise they are recorded in a
 * tombstone, which lists the nodes (`holders`) that still have files of a deleted index. The code
 * that proposes the command checks that the nodes have these copies.
 */
export interface IndexDiscard {
  readonly kind: "index.discard";
  readonly name: string;
  readonly uuid: string;
  readonly shards: readonly StrayShard[];
}

const adoptedShardCodec = object<AdoptedShard>({
  nodeId: string,
  allocationId: string,
  primaryTerm: natural,
  replicas: optional(list(object<SupersededCopy>({ nodeId: string, allocationId: string }))),
});
const strayShardCodec = object<StrayShard>({
  nodeId: string,
  shard: natural,
  allocationId: string,
});
const adoptionSince = introducedBy("adoption", "taking over an index with its documents");

export const adoptionCommands: CommandTable<IndexAdopt | IndexDiscard> = {
  "index.adopt": {
    block: changeBlock,
    codec: {
      ...newIndexFields,
      uuid: string,
      state: indexStateCodec,
      createdAtMs: natural,
      rollovers: optional(record(rolloverRecordCodec)),
      lifecycle: optional(indexLifecycleCodec),
      formats: optional(indexFormatsCodec),
      shards: list(adoptedShardCodec),
    },
    validate: adoptProblem,
    apply: (draft, command) => adopt(draft, asMember(command)),
    since: (state, command) =>
      adoptionSince(state) ??
      formatsGate(state, command) ??
      marksGate(state, command) ??
      exactMappingsProblem(state, command.mappings) ??
      (isWhole(command)
        ? upgradeNeeded(state, "wholeAdoption", "adopting an index with replicas or lost shards")
        : undefined),
  },
  "index.discard": {
    block: deletionBlock,
    codec: { name: string, uuid: string, shards: list(strayShardCodec) },
    validate: discardProblem,
    apply: discard,
    since: introducedBy("discarding", "deleting dangling shards"),
  },
};

function isWhole({ shards, rollovers }: IndexAdopt): boolean {
  return (
    rollovers !== undefined ||
    shards.some(({ nodeId, replicas }) => nodeId === "" || replicas !== undefined)
  );
}

function adoptProblem(command: IndexAdopt, featureVersion: number): Rejection | undefined {
  return (
    newIndexProblem(command, featureVersion) ??
    indexUuidProblem(command.uuid) ??
    formatsProblem(command) ??
    naturalProblem("time of creation", command.createdAtMs) ??
    adoptedShardsProblem(command, featureVersion)
  );
}

function adoptedShardsProblem(
  { shards, settings }: IndexAdopt,
  featureVersion: number,
): Rejection | undefined {
  if (shards.length !== settings.numberOfShards) {
    const needed = counted(settings.numberOfShards, "shard");
    const text = `has ${counted(shards.length, "location")} for ${needed}; name a node for each`;
    return invalid("shards", text);
  }
  const mayBeLost = isEnabled({ featureVersion }, "wholeAdoption") && shards.some(hasCopy);
  return firstProblem(
    shards,
    (shard) =>
      (mayBeLost && !hasCopy(shard) ? undefined : nodeIdProblem(shard.nodeId)) ??
      allocationIdProblem(shard.allocationId) ??
      naturalProblem("primary term", shard.primaryTerm) ??
      replicasProblem(shard),
  );
}

function hasCopy({ nodeId }: AdoptedShard): boolean {
  return nodeId !== "";
}

function replicasProblem({ replicas = [], ...primary }: AdoptedShard): Rejection | undefined {
  const all = [primary, ...replicas];
  const names = all.flatMap((copy) => [`node ${copy.nodeId}`, `ID ${copy.allocationId}`]);
  if (new Set(names).size < names.length) {
    return invalid("replicas", "must have other nodes and allocation IDs than the other copies");
  }
  return firstProblem(
    replicas,
    ({ nodeId, allocationId }) => nodeIdProblem(nodeId) ?? allocationIdProblem(allocationId),
  );
}

function discardProblem({ name, uuid, shards }: IndexDiscard): Rejection | undefined {
  const problem = indexTargetProblem({ name }) ?? indexUuidProblem(uuid);
  if (problem !== undefined) return problem;
  const { batchItemsCountMax: countMax } = limits;
  if (shards.length === 0 || shards.length > countMax) {
    return invalid(
      "shards",
      `must have 1 to ${String(countMax)} items, not ${String(shards.length)}`,
    );
  }
  return firstProblem(
    shards,
    ({ nodeId, shard, allocationId }) =>
      nodeIdProblem(nodeId) ?? naturalProblem("shard", shard) ?? allocationIdProblem(allocationId),
  );
}

function adopt(draft: Draft, command: IndexAdopt): CommandResult {
  const why =
    newIndexConflict(draft, command) ??
    uuidProblem(draft, command) ??
    adoptedNodesProblem(draft, command);
  if (why !== undefined) return rejected(why);
  const { uuid, state, createdAtMs, rollovers, formats } = command;
  const index = {
    ...newIndexRecord(draft, command),
    ...(rollovers && { rollovers }),
    ...(formats && { formats }),
    ...importedLifecycle(command.lifecycle),
  };
  const shards = index.shards.map((shard) =>
    adoptedShard(shard, assertDefined(command.shards[shard.number], "each shard has a node")),
  );
  const kind = adoptedKind(draft, command.shards);
  draft.createIndex(joinStream(draft, { ...index, uuid, state, createdAtMs, shards, ...kind }));
  return done(uuid);
}

function adoptedKind(draft: Draft, shards: readonly AdoptedShard[]): WithEngineKind {
  return engineKindField(draft.node(shards.find(hasCopy)?.nodeId ?? "") ?? {});
}

/** The replicas wait for their nodes, which then recover them. Surplus ones are deleted later. */
function adoptedShard(shard: ShardRecord, existing: AdoptedShard): ShardRecord {
  const { allocationId, primaryTerm, replicas = [] } = existing;
  const places = [existing, ...replicas];
  const copies = shard.copies.map((copy): ShardCopy => {
    const place = places[copy.slot];
    if (place === undefined || copy.state !== "UNASSIGNED") return copy;
    const why = place.nodeId === "" ? lostShard : ({ reason: "index_adopted" } as const);
    return { ...copy, nodeId: place.nodeId, allocationId: place.allocationId, ...why };
  });
  const adopted = { ...shard, copies, primaryTerm, inSync: [allocationId], everStarted: true };
  return places.slice(copies.length).reduce<ShardRecord>(withSuperseded, adopted);
}

const lostShard = {
  reason: "copy_missing",
  detail: "no data node had a usable copy when the index was adopted",
} as const;

/** Says why the remaining copies of an index cannot be adopted yet. It follows the index's name. */
export function deletionText({ kept, holders }: Tombstone): string {
  if (kept !== undefined)
    return "was deleted here, and `quidditch-admin index undelete` restores it";
  const [nodeId = "", ...others] = Object.keys(holders);
  const nodes = others.length === 0 ? "" : ` and ${counted(others.length, "other node")}`;
  return (
    `was deleted here, or partly discarded. Its other copies can be adopted when those on [${nodeId}]${nodes} ` +
    "are deleted. If such a node is down, start it, or remove it from the cluster"
  );
}

function uuidProblem(draft: Draft, { name, uuid }: IndexAdopt): Rejection | undefined {
  const details = { index: name, indexUuid: uuid };
  const tombstone = draft.tombstones.get(uuid);
  if (tombstone !== undefined) {
    const text = `index [${name}/${uuid}] ${deletionText(tombstone)}`;
    return rejection("wrong_state", text, details);
  }
  for (const other of draft.before.indices.values()) {
    if (other.uuid !== uuid) continue;
    const text = `index [${other.name}] has the uuid [${uuid}] already`;
    return rejection("wrong_state", text, details);
  }
  return undefined;
}

function adoptedNodesProblem(draft: Draft, { name, shards }: IndexAdopt): Rejection | undefined {
  const tombstones = [...draft.tombstones.values()].filter(({ indexName }) => indexName === name);
  const index = { name, ...adoptedKind(draft, shards) };
  const places = shards.flatMap((shard, number) =>
    [...(hasCopy(shard) ? [shard] : []), ...(shard.replicas ?? [])].map(({ nodeId }) => ({
      nodeId,
      number,
    })),
  );
  for (const { nodeId, number } of places) {
    const node = draft.node(nodeId);
    if (node === undefined) return nodeNotFound(nodeId);
    const details = { index: name, shard: number, nodeId };
    const where = `shard [${name}][${String(number)}]`;
    if (node.nodeType !== "data") {
      const text = `${where}: node [${nodeId}] is a ${node.nodeType} node and holds no shards`;
      return rejection("wrong_state", text, details);
    }
    if (node.engineKind !== index.engineKind) {
      return rejection("wrong_state", `${where}: ${otherKindText(node, index)}`, details);
    }
    // A node without the capability `peer_recovery` identifies shards only by name, and keeps the
    // files of deleted shards, which must not be adopted.
    const isDeleted =
      !hasCapability(node, "peer_recovery") &&
      isInTombstones(tombstones, { nodeId, shard: number });
    if (!isDeleted) continue;
    const text =
      `${where}: the files of node [${nodeId}] belong to an index of this name that was deleted ` +
      "here; stop the node, move the folder of the index away, and start it again";
    return rejection("wrong_state", text, details);
  }
  return undefined;
}

function isInTombstones(
  tombstones: readonly Tombstone[],
  { nodeId, shard }: Pick<StrayShard, "nodeId" | "shard">,
): boolean {
  return tombstones.some(({ holders }) => ownValue(holders, nodeId)?.includes(shard) === true);
}

function discard(draft: Draft, command: IndexDiscard): CommandResult {
  const { name, uuid, shards } = command;
  const found = draft.index(name);
  const index = found?.uuid === uuid ? found : undefined;
  const why = discardConflict(draft, command, index);
  if (why !== undefined) return rejected(why);
  if (index === undefined) {
    addToTombstone(draft, command);
    return done(uuid);
  }
  for (const { nodeId, shard: number, allocationId } of shards) {
    const shard = assertDefined(draft.index(name)?.shards[number], "the shard was checked");
    const isKnown = shard.superseded.some((old) => old.allocationId === allocationId);
    if (!isKnown) draft.setShard(name, withSuperseded(shard, { nodeId, allocationId }));
  }
  return done(uuid);
}

function discardConflict(
  draft: Draft,
  { name, uuid, shards }: IndexDiscard,
  index: IndexRecord | undefined,
): Rejection | undefined {
  for (const other of draft.before.indices.values()) {
    if (other.uuid !== uuid || other === index) continue;
    const text = `uuid [${uuid}] belongs to index [${other.name}], not to [${name}]`;
    return rejection("wrong_state", text, { index: name, indexUuid: uuid });
  }
  return firstProblem(
    shards,
    (stray) => strayNodeProblem(draft, name, stray) ?? (index && usedCopyProblem(index, stray)),
  );
}

/**
 * Rejects a node without the capability `peer_recovery`. Such a node identifies shards only by
 * name, so a request to delete the dangling shard would stop the shard with that number in any
 * index of this name, and would not delete the files.
 */
function strayNodeProblem(
  draft: Draft,
  name: string,
  { nodeId, shard }: StrayShard,
): Rejection | undefined {
  const holder = findLiveDataNode(draft, nodeId);
  if (isRejection(holder)) return holder;
  if (hasCapability(holder, "peer_recovery")) return undefined;
  const text =
    `shard [${name}][${String(shard)}]: node [${nodeId}] cannot delete the files of shards; ` +
    "stop it, move the folder of the index away, and start it again";
  return rejection("wrong_state", text, { index: name, shard, nodeId });
}

function usedCopyProblem(
  index: IndexRecord,
  { nodeId, shard: number, allocationId }: StrayShard,
): Rejection | undefined {
  const shard = index.shards[number];
  if (shard === undefined) return noShard(index, number);
  const isUsed =
    shard.inSync.includes(allocationId) ||
    [...shard.copies, ...formerPrimaries(shard)].some((copy) => copy.allocationId === allocationId);
  if (!isUsed) return undefined;
  const text = `the copy on node [${nodeId}] belongs to this shard and is not dangling`;
  return shardRejection({ index, shard }, text);
}

function addToTombstone(draft: Draft, { name, uuid, shards }: IndexDiscard): void {
  const known = draft.tombstones.get(uuid);
  if (known !== undefined && shards.every((stray) => isInTombstones([known], stray))) return;
  const holders = new Map(Object.entries(known?.holders ?? {}));
  for (const { nodeId, shard } of shards) {
    holders.set(nodeId, sortedNumbers(new Set([...(holders.get(nodeId) ?? []), shard])));
  }
  draft.setTombstone(uuid, {
    ...known,
    indexUuid: uuid,
    indexName: name,
    deletedAtMs: known?.deletedAtMs ?? draft.context.nowMs,
    holders: sortedRecord([...holders]),
  });
}

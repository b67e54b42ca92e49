/**
 * The routing table of `/_cluster/state`: shard copies by index, and by node. A `LazyJson` is an
 * object or array whose members a generator produces during sending, and the generator yields
 * undefined to let other work run. A `TextRun` is the JSON text of a batch of shards, which is
 * cached until one of them changes.
 */
import type { Steps } from "../../../../common/base/steps.js";
import {
  type IndexRecord,
  isRelocationTarget,
  type RecoverySource,
  type ShardCopy,
  type ShardRecord,
  type UnassignedCopy,
  type UnassignedReason,
} from "../../../../common/model/model.js";
import { indexHealth } from "../../../state/health.js";
import { keptTextCopiesMax } from "../../limits.js";
import {
  compactText,
  TextRun,
  LazyJson,
  lazyObject,
  type Member,
  type Step,
} from "../../../../common/rest/lazy-json.js";
import type { TextCache } from "../../rest/text-cache.js";
import type { ListedNode } from "./node-list.js";
import { firstSourceOf } from "../../../../common/model/restore-origin.js";

/** OpenSearch's name for each reason why a copy is unassigned. Some reasons share a name. */
export const reasonNames: Readonly<Record<UnassignedReason, string>> = {
  index_created: "INDEX_CREATED",
  index_adopted: "DANGLING_INDEX_IMPORTED",
  index_restored: "NEW_INDEX_RESTORED",
  replica_added: "REPLICA_ADDED",
  node_left: "NODE_LEFT",
  copy_missing: "ALLOCATION_FAILED",
  allocation_failed: "ALLOCATION_FAILED",
  primary_failed: "PRIMARY_FAILED",
  relocation_cancelled: "REROUTE_CANCELLED",
  allocation_cancelled: "REROUTE_CANCELLED",
};

export const recoverySources: Readonly<Record<RecoverySource, string>> = {
  empty: "EMPTY_STORE",
  stale: "EXISTING_STORE",
  peer: "PEER",
  snapshot: "SNAPSHOT",
};

type NamedIndex = Pick<IndexRecord, "name" | "restoredFrom">;

function shardRouting(index: NamedIndex, shard: ShardRecord, copy: ShardCopy): object {
  const partner = relocationPartnerOf(shard, copy);
  return {
    state: copy.state,
    primary: copy.role === "primary",
    searchOnly: false,
    node: copy.state === "UNASSIGNED" ? null : copy.nodeId,
    relocating_node: partner?.nodeId ?? null,
    shard: shard.number,
    index: index.name,
    ...(copy.state === "INITIALIZING"
      ? { recovery_source: { type: recoverySources[copy.source] } }
      : {}),
    ...(copy.state === "UNASSIGNED"
      ? { recovery_source: sourceOf(index, shard, copy), unassigned_info: unassignedInfo(copy) }
      : { allocation_id: allocationIdOf(copy, partner) }),
  };
}

function unassignedInfo(copy: UnassignedCopy): object {
  const { detail: details } = copy;
  return {
    reason: reasonNames[copy.reason],
    at: new Date(copy.sinceMs).toISOString(),
    ...(copy.failedAttempts > 0 ? { failed_attempts: copy.failedAttempts } : {}),
    delayed: false,
    ...(details === "" ? {} : { details }),
    allocation_status: copy.noPlace === true ? "deciders_no" : "no_attempt",
  };
}

function sourceOf(index: NamedIndex, { everStarted }: ShardRecord, copy: UnassignedCopy): object {
  if (copy.role === "replica") return { type: recoverySources.peer };
  return { type: recoverySources[everStarted ? "stale" : firstSourceOf(index)] };
}

/** Returns the target of a moving copy, or the source of such a target. */
export function relocationPartnerOf(
  { copies }: ShardRecord,
  copy: ShardCopy,
): ShardCopy | undefined {
  if (copy.state === "RELOCATING") return copies.find(({ slot }) => slot === copy.targetSlot);
  if (copy.state !== "INITIALIZING" || !isRelocationTarget(copy)) return undefined;
  return copies.find(({ slot }) => slot === copy.relocatesSlot);
}

function allocationIdOf({ allocationId: id }: ShardCopy, partner: ShardCopy | undefined): object {
  return partner === undefined ? { id } : { id, relocation_id: partner.allocationId };
}

export function routingTable(indices: readonly IndexRecord[], texts: TextCache): LazyJson {
  function* members(): Generator<Member, undefined> {
    for (const index of indices) {
      yield [index.name, lazyObject({ shards: new LazyJson("{}", shardsOf(index, texts)) })];
    }
  }
  return lazyObject({ indices: new LazyJson("{}", members()) });
}

function* shardsOf(
  { name, restoredFrom, shards, settings }: IndexRecord,
  texts: TextCache,
): Generator<TextRun, undefined> {
  const count = Math.max(1, Math.floor(keptTextCopiesMax / (settings.numberOfReplicas + 1)));
  for (let from = 0; from < shards.length; from += count) {
    const batch = shards.slice(from, from + count);
    const members = copiesByShard({ name, restoredFrom }, batch);
    const cacheKey = `routing_table/${name}/${String(from)}`;
    yield new TextRun(members, () => texts.get(cacheKey, batch, () => compactText("{}", members)));
  }
}

function* copiesByShard(
  index: NamedIndex,
  shards: readonly ShardRecord[],
): Generator<Member, undefined> {
  for (const shard of shards) {
    yield [String(shard.number), shard.copies.map((copy) => shardRouting(index, shard, copy))];
  }
}

/** Returns the section `routing_nodes`, which also lists data nodes without copies. */
export function routingNodes(
  indices: readonly IndexRecord[],
  nodes: readonly ListedNode[],
  texts: TextCache,
): LazyJson {
  function* members(): Generator<Step, undefined> {
    const dataNodeIds = nodes.filter(({ roles }) => roles.includes("data")).map(({ id }) => id);
    const { nodeIds, shardsOn } = yield* copiesByNode(indices, dataNodeIds);
    for (const id of nodeIds) yield [id, new LazyJson("[]", copiesOn(id, shardsOn(id), texts))];
  }
  const unassigned = new LazyJson("[]", unassignedOf(indices));
  return lazyObject({ unassigned, nodes: new LazyJson("{}", members()) });
}

function* copiesOn(
  nodeId: string,
  { names, shards }: NamedShards,
  texts: TextCache,
): Generator<TextRun, undefined> {
  // A node has at most one copy of a shard.
  const isHere = (copy: ShardCopy): boolean =>
    copy.state !== "UNASSIGNED" && copy.nodeId === nodeId;
  for (let from = 0; from < shards.length; from += keptTextCopiesMax) {
    const batch = shards.slice(from, from + keptTextCopiesMax);
    const members = copiesOf(batch, isHere, (at) => ({ name: names[from + at] ?? "" }));
    const cacheKey = `routing_nodes/${nodeId}/${String(from)}`;
    yield new TextRun(members, () => texts.get(cacheKey, batch, () => compactText("[]", members)));
  }
}

function* unassignedOf(indices: readonly IndexRecord[]): Generator<Step, undefined> {
  const isUnassigned = (copy: ShardCopy): boolean => copy.state === "UNASSIGNED";
  for (const index of indices) {
    yield undefined;
    if (indexHealth(index).unassignedShards === 0) continue;
    yield* copiesOf(index.shards, isUnassigned, () => index);
  }
}

function* copiesOf(
  shards: readonly ShardRecord[],
  isSelected: (copy: ShardCopy) => boolean,
  indexAt: (at: number) => NamedIndex,
): Generator<Member, undefined> {
  for (const [at, shard] of shards.entries()) {
    for (const copy of shard.copies) {
      if (isSelected(copy)) yield ["", shardRouting(indexAt(at), shard, copy)];
    }
  }
}

/** Shards and the names of their indices, at the same positions. */
interface NamedShards {
  readonly names: readonly string[];
  readonly shards: readonly ShardRecord[];
}

/**
 * Groups shards by data node, whereas the state stores them by index. There can be a million
 * copies, so the result uses three typed arrays instead of objects. The nodes in `firstNodeIds`
 * come first in the result, even if they have no copies.
 */
export function* copiesByNode(
  indices: readonly IndexRecord[],
  firstNodeIds: readonly string[],
): Steps<{ readonly nodeIds: string[]; readonly shardsOn: (nodeId: string) => NamedShards }> {
  const positions = new Map(firstNodeIds.map((nodeId, at) => [nodeId, at]));
  let copiesCount = 0;
  for (const { shards } of indices) for (const { copies } of shards) copiesCount += copies.length;
  yield;
  // Collects the shard and the node of each copy, in the order of the state.
  const [shardOf, nodeOf] = [new Uint32Array(copiesCount), new Uint32Array(copiesCount)];
  // Global number of the first shard of each index. Global numbers run from 0 through the shards of
  // all indices, in the order of `indices`.
  const firstShards = new Uint32Array(indices.length);
  let [shardsCount, count] = [0, 0];
  for (const [at, { shards }] of indices.entries()) {
    firstShards[at] = shardsCount;
    for (const { copies } of shards) {
      for (const copy of copies) {
        if (copy.state === "UNASSIGNED") continue;
        const { size } = positions;
        const node = positions.get(copy.nodeId) ?? size;
        if (node === size) positions.set(copy.nodeId, node);
        shardOf[count] = shardsCount;
        nodeOf[count] = node;
        count += 1;
      }
      shardsCount += 1;
    }
    yield;
  }
  const { starts, numbers } = sortedByNode(shardOf.subarray(0, count), nodeOf, positions.size);
  const shardsOn = (nodeId: string): NamedShards => {
    const names: string[] = [];
    const shards: ShardRecord[] = [];
    // An unknown node gets an empty range.
    const node = positions.get(nodeId) ?? positions.size;
    const end = starts[node + 1] ?? 0;
    let index = 0;
    for (let at = starts[node] ?? 0; at < end; at += 1) {
      const number = numbers[at] ?? 0;
      // A node's shard numbers ascend, so the search for the shard's index only moves forward.
      while ((firstShards[index + 1] ?? Infinity) <= number) index += 1;
      const record = indices[index];
      const shard = record?.shards[number - (firstShards[index] ?? 0)];
      if (record === undefined || shard === undefined) continue;
      names.push(record.name);
      shards.push(shard);
    }
    return { names, shards };
  };
  return { nodeIds: [...positions.keys()], shardsOn };
}

/**
 * Sorts the shard numbers by node with a stable counting sort: counts the copies of each node, sums
 * the counts into start positions, then puts each shard at its node's next position. `starts` has
 * the position in `numbers` of each node's first shard, followed by the length of `numbers`.
 */
function sortedByNode(
  shardOf: Uint32Array,
  nodeOf: Uint32Array,
  nodesCount: number,
): Record<"starts" | "numbers", Uint32Array> {
  const starts = new Uint32Array(nodesCount + 1);
  for (let at = 0; at < shardOf.length; at += 1) {
    const next = (nodeOf[at] ?? 0) + 1;
    starts[next] = (starts[next] ?? 0) + 1;
  }
  for (let node = 0; node < nodesCount; node += 1) {
    starts[node + 1] = (starts[node + 1] ?? 0) + (starts[node] ?? 0);
  }
  const numbers = new Uint32Array(shardOf.length);
  const nextOffsets = starts.slice();
  for (let at = 0; at < shardOf.length; at += 1) {
    const node = nodeOf[at] ?? 0;
    const offset = nextOffsets[node] ?? 0;
    numbers[offset] = shardOf[at] ?? 0;
    nextOffsets[node] = offset + 1;
  }
  return { starts, numbers };
}

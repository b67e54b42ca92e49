/**
 * Computes the orders of the primaries for one repository.
 *
 * - An order names only a chain of a snapshot that is listed, or that was listed while the running
 *   snapshot ran. No sweep has given up such a chain.
 * - Only the order of a running snapshot or anchor lets a primary begin a chain.
 */
import type { ChainOrder__Output } from "../../../common/generated/quidditch/data/ChainOrder.js";
import {
  type ClusterState,
  type IndexRecord,
  isActive,
  primaryOf,
  type ShardRecord,
} from "../../../common/model/model.js";
import type { SnapshotCreation } from "../../../common/model/snapshot-job.js";
import type { IndexTip } from "./stored-snapshots.js";

export interface IndexRef {
  readonly name: string;
  readonly uuid: string;
}

export interface OrderInput {
  readonly repository: string;
  readonly state: ClusterState;
  /** Undefined until the repository is listed. */
  readonly tips: ReadonlyMap<string, IndexTip> | undefined;
  /** The indices of the enabled policies. */
  readonly followed: readonly IndexRef[];
  /** The oldest first. */
  readonly flushes: readonly { readonly id: string; readonly indices: readonly IndexRef[] }[];
  /** The running snapshot and anchors. No index is in two of them. */
  readonly runs: readonly OrderingRun[];
}

interface OrderingRun {
  readonly job: Pick<SnapshotCreation, "id" | "indices" | "policy" | "isArchive">;
  /** The indices whose chains should begin with their first write. */
  readonly firstUuids: ReadonlySet<string>;
  /** Returns the chain for a mark, "" for a new one, or undefined if no mark is needed. */
  offer(key: string, nodeId: string): string | undefined;
}

export interface PlacedOrder {
  /** Empty while the shard has no active primary. */
  readonly nodeId: string;
  readonly order: ChainOrder__Output;
}

export function orderKey(indexUuid: string, shard: number): string {
  return `${indexUuid}/${shard}`;
}

export function liveIndex(state: ClusterState, { name, uuid }: IndexRef): IndexRecord | undefined {
  const index = state.indices.get(name);
  return index?.uuid === uuid ? index : undefined;
}

/** Empty if the primary is not active. */
export function primaryNodeOf(shard: ShardRecord): string {
  const primary = primaryOf(shard);
  return primary !== undefined && isActive(primary) ? primary.nodeId : "";
}

/** Returns the orders by {@link orderKey}. */
export function chainOrders(input: OrderInput): Map<string, PlacedOrder> {
  const { state, followed, flushes, runs } = input;
  const followedUuids = new Set(followed.map(({ uuid }) => uuid));
  const flushIds = new Map(
    flushes.flatMap(({ id, indices }) => indices.map(({ uuid }) => [uuid, id] as const)),
  );
  const wanted = [
    followed,
    ...[...runs.map(({ job }) => job), ...flushes].map(({ indices }) => indices),
  ];
  const orders = new Map<string, PlacedOrder>();
  for (const { uuid, shards } of new Set(wanted.flat().flatMap((r) => liveIndex(state, r) ?? []))) {
    const uploads = { follows: followedUuids.has(uuid), flush_id: flushIds.get(uuid) ?? "" };
    for (const shard of shards) {
      const order = shardOrder(input, uuid, shard, uploads);
      if (order !== undefined) orders.set(orderKey(uuid, shard.number), order);
    }
  }
  return orders;
}

function shardOrder(
  { repository, tips, runs }: OrderInput,
  indexUuid: string,
  shard: ShardRecord,
  uploads: Pick<ChainOrder__Output, "follows" | "flush_id">,
): PlacedOrder | undefined {
  const nodeId = primaryNodeOf(shard);
  const common = { repository, index_uuid: indexUuid, shard_id: shard.number, ...uploads };
  for (const run of runs) {
    const offered = run.offer(orderKey(indexUuid, shard.number), nodeId);
    if (offered === undefined) continue;
    const { id, policy, isArchive = false } = run.job;
    const mark = {
      snapshot_id: id,
      keeps_chain: uploads.follows && policy === undefined,
      ...(run.firstUuids.has(indexUuid) && { prefers_whole_log: true }),
    };
    return { nodeId, order: { ...common, ...mark, chain: offered, begins_chain: isArchive } };
  }
  const chain = tips === undefined ? "" : tips.get(indexUuid)?.index.shards[shard.number]?.chain;
  if (chain === undefined || (!uploads.follows && uploads.flush_id === "")) return undefined;
  const noMark = { snapshot_id: "", keeps_chain: false, begins_chain: false };
  return { nodeId, order: { ...common, ...noMark, chain } };
}

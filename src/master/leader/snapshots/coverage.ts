/**
 * Finds the moments to which the indices of a snapshot can be restored. The end of a log cannot
 * show that its chain was replaced or had a gap. Without this check, a restore to a later moment
 * would silently lack writes.
 */
import { readShards, type StoredShard } from "../../../common/repository/manifest.js";
import { endOfChain } from "./chain-end.js";
import type { ChainTracker } from "./chain-tracker.js";
import type { Coverage, ListedIndex, ListedSnapshot } from "./leader-snapshots.js";
import { orderKey } from "./orders.js";
import type { RepositoryManager } from "./repository-manager.js";
import { compareSnapshots, type IndexTip, restorableIndices } from "./stored-snapshots.js";

type ShardReader = (tip: IndexTip, shard: number) => Promise<StoredShard | undefined>;

/** The report of an active primary. */
interface LiveChain {
  readonly completeMs: number;
  /** True if the primary knows where the chain ends. */
  readonly isKnown: boolean;
  /** True if the primary has just uploaded its whole log. */
  readonly isFlushed: boolean;
}

interface ShardCoverage extends Coverage, Pick<LiveChain, "isFlushed"> {
  /** True if neither a later chain nor a primary shows where the chain ends. */
  readonly mayContinue: boolean;
}

/** `hasPolicy` is true if an enabled policy uses the repository now. */
export async function flushAndCover(
  manager: RepositoryManager,
  snapshot: ListedSnapshot,
  indexUuids: readonly string[],
  { hasPolicy, nowMs }: { readonly hasPolicy: boolean; readonly nowMs: number },
): Promise<ReadonlyMap<string, Coverage>> {
  const uuids = new Set(indexUuids);
  const indices = restorableIndices(snapshot).filter(({ uuid }) => uuids.has(uuid));
  const live = await manager.chains.flush(indices, () => liveChains(manager, indices));
  const { snapshots } = manager.catalog.list();
  const ofCluster = snapshots.filter(({ clusterUuid }) => clusterUuid === snapshot.clusterUuid);
  const mayBeFollowed = hasPolicy || ofCluster.some(({ policy }) => policy !== "");
  const later = ofCluster
    .filter((other) => compareSnapshots(other, snapshot) > 0)
    .sort(compareSnapshots);
  const tips = [snapshot, ...later].flatMap((one) =>
    restorableIndices(one)
      .filter(({ uuid }) => uuids.has(uuid))
      .map((index) => ({ index, snapshot: one })),
  );
  const histories = Map.groupBy(tips, ({ index }) => index.uuid);
  const read = shardReader(manager, uuids);
  const coverages = new Map<string, Coverage>();
  for (const { uuid, shards } of indices) {
    const parts: ShardCoverage[] = [];
    for (const shard of shards) {
      const report = live.get(orderKey(uuid, shard.number));
      parts.push(await coverShard(shard, histories.get(uuid) ?? [], { read, nowMs }, report));
    }
    coverages.set(uuid, intersection(parts, mayBeFollowed));
  }
  return coverages;
}

/** `history` has the index in the restored snapshot, and in all later ones. */
async function coverShard(
  { number, chain }: ListedIndex["shards"][number],
  history: readonly IndexTip[],
  { read, nowMs }: { readonly read: ShardReader; readonly nowMs: number },
  live: LiveChain = { completeMs: 0, isKnown: false, isFlushed: false },
): Promise<ShardCoverage> {
  const lastAt = history.findLastIndex(({ index }) => index.shards[number]?.chain === chain);
  const [first, last, next] = await Promise.all(
    [history[0], history[lastAt], history[lastAt + 1]].map(
      async (tip) => tip && (await read(tip, number)),
    ),
  );
  const replaced = next?.replaced?.chain === chain ? next.replaced : undefined;
  const times = { markMs: last?.timeMs, replacedMs: replaced?.completeMs, liveMs: live.completeMs };
  return {
    fromMs: first?.timeMs ?? 0,
    earliestMs: first === undefined || first.hasWholeLog ? 0 : first.timeMs,
    ...endOfChain(times, history.slice(lastAt), nowMs),
    mayContinue: next === undefined && !live.isKnown,
    isFlushed: live.isFlushed,
  };
}

function intersection(shards: readonly ShardCoverage[], mayBeFollowed: boolean): Coverage {
  const untilMs = Math.min(...shards.map((one) => one.untilMs));
  const behind = shards.filter(({ isFlushed }) => !isFlushed);
  const ends = behind.filter(({ mayContinue }) => !mayContinue).map((one) => one.possibleUntilMs);
  const possible =
    mayBeFollowed && ends.length < behind.length ? ends : shards.map((one) => one.possibleUntilMs);
  return {
    fromMs: Math.max(...shards.map(({ fromMs }) => fromMs)),
    earliestMs: Math.max(...shards.map(({ earliestMs }) => earliestMs)),
    untilMs,
    possibleUntilMs: Math.min(...possible),
  };
}

function liveChains(
  { chains }: RepositoryManager,
  indices: readonly ListedIndex[],
): ReadonlyMap<string, LiveChain> {
  const live = new Map<string, LiveChain>();
  for (const { uuid, shards } of indices) {
    for (const { number, chain } of shards) {
      const key = orderKey(uuid, number);
      live.set(key, liveChain(chains, key, chain));
    }
  }
  return live;
}

function liveChain(chains: ChainTracker, key: string, chain: string): LiveChain {
  const { completeMs = 0, hasGap = false } = chains.statusOf(key, chain) ?? {};
  const placed = chains.orders.get(key);
  const hasPrimary = placed !== undefined && placed.nodeId !== "";
  return { completeMs, isKnown: hasPrimary || hasGap, isFlushed: chains.isFlushed(key, chain) };
}

/** Reads each manifest once, and keeps only the requested indices. */
function shardReader({ link }: RepositoryManager, uuids: ReadonlySet<string>): ShardReader {
  type Indices = Map<string, readonly StoredShard[]>;
  const manifests = new Map<string, Promise<Indices>>();
  const readIndices = async (snapshot: ListedSnapshot): Promise<Indices> => {
    const indices: Indices = new Map();
    for await (const { uuid, shards } of readShards(link.read, snapshot.folder, snapshot)) {
      if (uuids.has(uuid)) indices.set(uuid, shards);
    }
    return indices;
  };
  return async ({ snapshot, index }, shard) => {
    const indices = manifests.get(snapshot.folder) ?? readIndices(snapshot);
    manifests.set(snapshot.folder, indices);
    return (await indices).get(index.uuid)?.[shard];
  };
}

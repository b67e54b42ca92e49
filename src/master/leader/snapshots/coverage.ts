/**
 * Finds the moments to which the indices of a snapshot can be restored. The end of a log cannot
 * show that its chain was replaced or had a gap. Without this check, a restore to a later moment
 * would silently lack writes.
 */
import {
  endOfChainAhead,
  readShards,
  type StoredShard,
} from "../../../common/repository/manifest.js";
import type { ChainTracker } from "./chain-tracker.js";
import type { Coverage, ListedIndex, ListedSnapshot } from "./leader-snapshots.js";
import { limits } from "./limits.js";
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
  const markTimes = [last?.timeMs, history[lastAt]?.snapshot.startedAtMs];
  const markMs = firstPlausible(markTimes, history.slice(lastAt), nowMs);
  const storedEndMs = next?.replaced?.chain === chain ? next.replaced.completeMs : 0;
  const wasAhead = storedEndMs === endOfChainAhead;
  const endTimes = wasAhead ? [] : [storedEndMs];
  // The leader that wrote `next` has compared that time with its own clock.
  const replacedMs = firstPlausible(endTimes, history.slice(lastAt + 2), nowMs);
  const endMs = Math.max(replacedMs, live.completeMs);
  // If two clocks disagree, the earlier time is certain and the later one is possible.
  const isMarkDoubted = endMs > 0 && markMs > endMs + limits.clockStepMsMin;
  const untilMs = isMarkDoubted ? endMs : Math.max(markMs, endMs);
  const laterTimes = wasAhead ? [history[lastAt + 1]?.snapshot.endedAtMs] : endTimes;
  const possible = [markTimes, laterTimes].map((times) => firstPlausible(times, [], nowMs));
  return {
    fromMs: first?.timeMs ?? 0,
    earliestMs: first === undefined || first.hasWholeLog ? 0 : first.timeMs,
    untilMs,
    possibleUntilMs: Math.max(untilMs, ...possible),
    mayContinue: next === undefined && !live.isKnown,
    isFlushed: live.isFlushed,
  };
}

/**
 * Returns the first of these times that is neither after the end of one of `tips` nor after the
 * present, or 0. The others may be from a clock that was ahead.
 */
function firstPlausible(
  times: readonly (number | undefined)[],
  tips: readonly IndexTip[],
  nowMs: number,
): number {
  const endMs = tips.reduce((ms, { snapshot }) => Math.min(ms, snapshot.endedAtMs), nowMs);
  return times.find((ms = 0) => ms <= endMs + limits.clockStepMsMin) ?? 0;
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

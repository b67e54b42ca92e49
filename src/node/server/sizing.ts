/**
 * Derives all pools, caches and budgets of a node from the settings `memory` and `threads`. The
 * values in limits.ts are those for 1 GiB and two threads.
 */
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";
import {
  cachedBytesPerDocument,
  cachedPartsBytesMax,
  heldBytesMax,
  memoryBytesPerThread,
  pageCacheBytes,
  plannedMemoryBytes,
  searchedPartsBytesMax,
  searchGarbageBytesMax,
  sourceBytesMax,
  threadCacheBytesMax,
  threadWorkBytes,
} from "./limits.js";

export interface Resources {
  readonly memoryBytes: number;
  readonly threadsCount: number;
}

export interface Sizing extends Resources {
  /** The memory relative to 1 GiB. It scales the limits of the whole node. */
  readonly share: number;
  /** The same, but at most 1. It scales the garbage that a thread may keep. */
  readonly smallShare: number;
  /**
   * Scales the segments and the unsealed rows, which threads hold in memory. Below 512 MiB, it
   * falls faster than the memory, because the threads themselves take about half of that.
   */
  readonly segmentShare: number;
  /** The memory of all running requests. */
  readonly heldBytesMax: number;
  /** Infinity from 1 GiB on, because then each request within the fixed limits fits into the node. */
  readonly requestBytesMax: number;
  readonly documentBytesMax: number;
  readonly pageCacheBytes: number;
  /** Most of these threads start only when they are needed. */
  readonly pools: Readonly<Record<"writer" | "searcher" | "indexer" | "builder", number>>;
  /** Per thread: decoded parts. A thread that searches keeps more, depending on its documents. */
  readonly cacheBytes: number;
  readonly searchCacheBytes: number;
  readonly searchCacheBytesPerDocument: number;
  readonly searchGarbageBytes: number;
}

const dataKey = "quidditch-node resources";
const planned: Resources = { memoryBytes: plannedMemoryBytes, threadsCount: 2 };
let own: Sizing | undefined;

export function defaultThreadsCountOf(memoryBytes: number, coresCount: number): number {
  return Math.max(1, Math.min(coresCount, Math.round(memoryBytes / memoryBytesPerThread)));
}

export function sizingOf({ memoryBytes, threadsCount }: Resources): Sizing {
  const share = memoryBytes / plannedMemoryBytes;
  const smallShare = Math.min(1, share);
  // With two writers and two searchers, a hanging disk or a long search blocks no other copy.
  // A small node has no memory for them, and adds a thread only when it needs one.
  const countMin = share < 1 ? 1 : 2;
  const pools = {
    writer: Math.max(countMin, Math.ceil(threadsCount / 4)),
    searcher: Math.max(countMin, threadsCount),
    indexer: threadsCount,
    builder: Math.ceil(threadsCount / 2),
  };
  const spareBytes = (memoryBytes / 2 - pools.searcher * threadWorkBytes) / pools.searcher;
  const searchCacheBytes = Math.min(
    threadCacheBytesMax,
    Math.max(smallShare ** 2 * searchedPartsBytesMax, spareBytes),
  );
  return {
    memoryBytes,
    threadsCount,
    share,
    smallShare,
    segmentShare: Math.min(smallShare, 2 * smallShare ** 2),
    heldBytesMax: Math.floor(share * smallShare * heldBytesMax),
    requestBytesMax: share < 1 ? Math.floor(share ** 2 * heldBytesMax) : Infinity,
    documentBytesMax: share < 1 ? Math.floor(share ** 2 * sourceBytesMax) : Infinity,
    pageCacheBytes: smallShare ** 2 * pageCacheBytes,
    pools,
    cacheBytes: smallShare ** 2 * cachedPartsBytesMax,
    searchCacheBytes,
    searchCacheBytesPerDocument: cachedBytesPerDocument * Math.max(1, share),
    searchGarbageBytes: Math.max(searchGarbageBytesMax, searchCacheBytes / 2),
  };
}

/** Applies to this thread, and to all that it starts afterwards. */
export function useResources(resources: Resources): void {
  setEnvironmentData(dataKey, { ...resources });
  own = undefined;
}

export function ownSizing(): Sizing {
  return (own ??= sizingOf((getEnvironmentData(dataKey) as Resources | undefined) ?? planned));
}

/** The largest cluster state that this process can hold, by the estimate of state/encoding/state-size.ts. */
import { constants, PerformanceObserver } from "node:perf_hooks";
import { getHeapStatistics } from "node:v8";

const mebibyte = 1024 * 1024;
/** The rest of the heap is for garbage, and for the history that watchers resume from. */
const heapShare = 0.7;
/** A heap that stays fuller than this after collections is about to end the process. */
const liveHeapShare = 0.8;
const emptyHeapBytes = 40 * mebibyte;
/** Code, threads and buffers of a master without a state. */
const emptyProcessBytes = 168 * mebibyte;
const capacityBytesMin = 16 * mebibyte;
/** A heap that is full for a shorter time has only had a peak. */
const peakMsMax = 60_000;

export interface MemoryLimits {
  readonly heapBytes: number;
  /** 0 if the cgroup has no limit. */
  readonly cgroupBytes: number;
}

export function memoryLimits(): MemoryLimits {
  return {
    heapBytes: getHeapStatistics().heap_size_limit,
    cgroupBytes: process.constrainedMemory(),
  };
}

export function stateCapacityBytes({ heapBytes, cgroupBytes }: MemoryLimits): number {
  const inHeap = heapShare * heapBytes - emptyHeapBytes;
  // Garbage can fill the heap. The log is outside the heap, and can be as large as the state.
  const inProcess = (cgroupBytes || Infinity) - heapBytes - emptyProcessBytes;
  return Math.floor(Math.max(capacityBytesMin, Math.min(inHeap, inProcess)));
}

/** The log stays in memory until the next snapshot, which is therefore due earlier in a small cgroup. */
export function logCapacityBytes({ cgroupBytes }: MemoryLimits): number {
  return (cgroupBytes || Infinity) / 32;
}

/** Lowers the calculated capacity if the heap is fuller than the estimate of the state explains. */
export class MeasuredCapacity {
  readonly #limits: MemoryLimits;
  /** The results within `peakMsMax` before the newest, and the last one before them. */
  #measured = [{ atMs: -Infinity, bytes: Infinity }];

  constructor(limits: MemoryLimits) {
    this.#limits = limits;
  }

  /** The larger of the last two results counts, so that one large response changes nothing. */
  get bytes(): number {
    return this.#largestOf(this.#measured.slice(-2));
  }

  /** Like {@link bytes}, but a peak of the heap does not lower it. */
  get lastingBytes(): number {
    return this.#largestOf(this.#measured);
  }

  /** `liveBytes` is the size of the heap after a full collection. */
  note(liveBytes: number, stateBytes: () => number, nowMs: number): void {
    const freeBytes = liveHeapShare * this.#limits.heapBytes - liveBytes;
    // The size of the state is not computed while the heap is mostly empty.
    const bytes = freeBytes > liveBytes ? Infinity : stateBytes() + freeBytes;
    const first = this.#measured.findLastIndex(({ atMs }) => atMs <= nowMs - peakMsMax);
    this.#measured = [...this.#measured.slice(first), { atMs: nowMs, bytes }];
  }

  #largestOf(results: readonly { readonly bytes: number }[]): number {
    const largest = Math.max(...results.map(({ bytes }) => bytes));
    const least = Math.min(stateCapacityBytes(this.#limits), largest);
    return Math.floor(Math.max(capacityBytesMin, least));
  }
}

/** Calls `listener` with the used bytes of the heap after each full garbage collection. */
export function onLiveHeap(listener: (liveBytes: number) => void): void {
  const observer = new PerformanceObserver((list) => {
    // The types of Node.js do not include the detail.
    const entries = list.getEntries() as unknown as { detail: { kind: number } }[];
    if (entries.some(({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR)) {
      listener(getHeapStatistics().used_heap_size);
    }
  });
  observer.observe({ entryTypes: ["gc"] });
}

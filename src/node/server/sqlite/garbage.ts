/**
 * Collects the garbage of the calling thread early. After large requests, V8 would let each thread
 * keep hundreds of MiB of it.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

import {
  heapGrowthPercents,
  relaxedResidentBytesMax,
  residentLimits,
  searchGarbageBytesMax,
  threadFreePagesBytesMax,
  threadGarbageBytesMax,
  urgentResidentBytesMin,
} from "../limits.js";
import { ownSizing } from "../sizing.js";

interface Collection {
  readonly type: "major" | "minor";
  readonly flavor?: "last-resort";
}

/** V8 starts an incremental collection if the buffers of a thread grow by more than 64 MiB. */
const triggerBytes = 65 * 2 ** 20;

let collector: ((collection: Collection) => void) | undefined;
/** The lowest use since the last collection. */
let liveBytes = 0;
/** The same, but only collections between large requests raise it. */
let idleLiveBytes = 0;
/** The largest size of the heap since it last returned its free pages to the system. */
let peakHeapBytes = 0;
let isGrowthLimited = false;

/** Returns 0 while the process has no free file descriptor, because the size is in a file. */
export function readResidentBytes(): number {
  try {
    return process.memoryUsage.rss();
  } catch {
    return 0;
  }
}

/** A collection in the main thread takes longer, so it runs only if the node uses much memory. */
export function limitMainGarbage(residentBytes: number = readResidentBytes()): void {
  const plannedBytes = residentBytes / ownSizing().share;
  limitGrowth(plannedBytes > urgentResidentBytesMin);
  if (plannedBytes > urgentResidentBytesMin) limitGarbage();
  else if (plannedBytes > relaxedResidentBytesMax)
    limitGarbageIncrementally(plannedBytes > residentLimits.settled.spareBytesMax);
  else measure();
}

/**
 * Must follow the last running large request. The objects that it had during a collection are now
 * garbage, although the heap has not grown since.
 */
export function limitGarbageOfRequests(residentBytes: number = readResidentBytes()): void {
  liveBytes = Math.min(liveBytes, idleLiveBytes);
  limitMainGarbage(residentBytes);
  idleLiveBytes = liveBytes;
}

/** Applies to all threads. They collect only between calls, and one call can double a heap. */
function limitGrowth(isUrgent: boolean): void {
  if (isUrgent === isGrowthLimited) return;
  isGrowthLimited = isUrgent;
  setFlagsFromString(`--heap-growing-percent=${heapGrowthPercents[isUrgent ? "urgent" : "usual"]}`);
}

function limitGarbageIncrementally(isMemoryScarce: boolean): void {
  const [{ usedBytes, heapBytes }, { smallShare }] = [measure(), ownSizing()];
  const bytesMax = isMemoryScarce ? threadGarbageBytesMax : searchGarbageBytesMax;
  const hasFreePages = peakHeapBytes - heapBytes > smallShare * threadFreePagesBytesMax;
  if (!hasFreePages && usedBytes - liveBytes <= smallShare * bytesMax) return;
  // A collection that starts in this mode returns the free pages, but discards compiled code.
  if (hasFreePages || isMemoryScarce) setFlagsFromString("--memory-saver-mode");
  // No function starts an incremental collection. This buffer is never written, so it gets no pages.
  Buffer.allocUnsafeSlow(triggerBytes).buffer.transfer(0);
  setFlagsFromString("--no-memory-saver-mode");
  // The first measurement after the collection lowers this value.
  liveBytes = usedBytes;
  if (hasFreePages) peakHeapBytes = 0;
}

export function limitGarbage(bytesMax: number = threadGarbageBytesMax): void {
  const { smallShare } = ownSizing();
  let now = measure();
  if (now.usedBytes - liveBytes > smallShare * bytesMax) {
    collect({ type: "major" });
    // V8 frees the buffers of one collection at the latest when the next one starts.
    collect({ type: "minor" });
    now = measure();
    liveBytes = now.usedBytes;
  }
  if (peakHeapBytes - now.heapBytes > smallShare * threadFreePagesBytesMax) {
    // After other kinds of collections, V8 keeps the free pages, and buffers cannot use them.
    collect({ type: "major", flavor: "last-resort" });
    peakHeapBytes = 0;
  }
}

/** V8 would keep the garbage from loading the program for about ten seconds. */
export function collectAfterStart(): void {
  collect({ type: "major", flavor: "last-resort" });
}

function measure(): { readonly usedBytes: number; readonly heapBytes: number } {
  const heap = getHeapStatistics();
  const usedBytes = heap.used_heap_size + heap.external_memory;
  liveBytes = Math.min(liveBytes, usedBytes);
  idleLiveBytes = Math.min(idleLiveBytes, usedBytes);
  peakHeapBytes = Math.max(peakHeapBytes, heap.total_heap_size);
  return { usedBytes, heapBytes: heap.total_heap_size };
}

function collect(collection: Collection): void {
  if (collector === undefined) {
    setFlagsFromString("--expose-gc");
    collector = runInNewContext("gc") as typeof collect;
  }
  collector(collection);
}

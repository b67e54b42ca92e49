/**
 * Collects the garbage of the calling thread early. After large requests, V8 would let each thread
 * keep hundreds of MiB of it.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

import {
  plannedMemoryBytes,
  relaxedResidentBytesMax,
  residentLimits,
  threadFreePagesBytesMax,
  threadGarbageBytesMax,
  urgentResidentBytesMin,
} from "../limits.js";

interface Collection {
  readonly type: "major" | "minor";
  readonly flavor?: "last-resort";
}

/** V8 starts an incremental collection if the buffers of a thread grow by more than 64 MiB. */
const triggerBytes = 65 * 2 ** 20;

/** Returns the factor for the limits of garbage. `cgroupBytes` is 0 without a memory limit. */
export function garbageShareOf(cgroupBytes: number): number {
  return Math.min(1, (cgroupBytes || Infinity) / plannedMemoryBytes);
}

export const garbageShare: number = garbageShareOf(process.constrainedMemory());

let collector: ((collection: Collection) => void) | undefined;
/** The lowest use since the last collection. */
let liveBytes = 0;
/** The largest size of the heap since it last returned its free pages to the system. */
let peakHeapBytes = 0;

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
  if (residentBytes > garbageShare * urgentResidentBytesMin) limitGarbage();
  else if (residentBytes > garbageShare * relaxedResidentBytesMax)
    limitGarbageIncrementally(residentBytes > garbageShare * residentLimits.settled.spareBytesMax);
  else measure();
}

function limitGarbageIncrementally(isMemoryScarce: boolean): void {
  const { usedBytes, heapBytes } = measure();
  const hasFreePages = peakHeapBytes - heapBytes > garbageShare * threadFreePagesBytesMax;
  if (!hasFreePages && usedBytes - liveBytes <= garbageShare * threadGarbageBytesMax) return;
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
  let now = measure();
  if (now.usedBytes - liveBytes > garbageShare * bytesMax) {
    collect({ type: "major" });
    // V8 frees the buffers of one collection at the latest when the next one starts.
    collect({ type: "minor" });
    now = measure();
    liveBytes = now.usedBytes;
  }
  if (peakHeapBytes - now.heapBytes > garbageShare * threadFreePagesBytesMax) {
    // After other kinds of collections, V8 keeps the free pages, and buffers cannot use them.
    collect({ type: "major", flavor: "last-resort" });
    peakHeapBytes = 0;
  }
}

function measure(): { readonly usedBytes: number; readonly heapBytes: number } {
  const heap = getHeapStatistics();
  const usedBytes = heap.used_heap_size + heap.external_memory;
  liveBytes = Math.min(liveBytes, usedBytes);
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

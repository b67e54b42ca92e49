/**
 * Collects the garbage of the calling thread early. After large requests, V8 would let each thread
 * keep hundreds of MiB of it.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

import {
  relaxedResidentBytesMax,
  threadFreePagesBytesMax,
  threadGarbageBytesMax,
} from "../limits.js";

interface Collection {
  readonly type: "major" | "minor";
  readonly flavor?: "last-resort";
}

let collector: ((collection: Collection) => void) | undefined;
/** The lowest use since the last collection. */
let liveBytes = 0;
/** The largest size of the heap since it last returned its free pages to the system. */
let peakHeapBytes = 0;

/** A collection in the main thread takes longer, so it runs only if the node uses much memory. */
export function limitMainGarbage(): void {
  if (process.memoryUsage.rss() > relaxedResidentBytesMax) limitGarbage();
  else measure();
}

export function limitGarbage(): void {
  let now = measure();
  if (now.usedBytes - liveBytes > threadGarbageBytesMax) {
    collect({ type: "major" });
    // V8 frees the buffers of one collection at the latest when the next one starts.
    collect({ type: "minor" });
    now = measure();
    liveBytes = now.usedBytes;
  }
  if (peakHeapBytes - now.heapBytes > threadFreePagesBytesMax) {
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

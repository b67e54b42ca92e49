/**
 * Collects the garbage of the calling thread early. After large requests, V8 would let each thread
 * keep hundreds of MiB of it.
 */
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

import { relaxedResidentBytesMax, threadGarbageBytesMax } from "../limits.js";

type Collect = (options?: { readonly type: "minor" }) => void;

let collect: Collect | undefined;
/** The lowest use since the last collection. */
let liveBytes = 0;

function usedBytes(): number {
  const { used_heap_size: heapBytes, external_memory: bufferBytes } = getHeapStatistics();
  return heapBytes + bufferBytes;
}

/** A collection in the main thread takes longer, so it runs only if the node uses much memory. */
export function limitMainGarbage(): void {
  if (process.memoryUsage.rss() > relaxedResidentBytesMax) limitGarbage();
}

export function limitGarbage(): void {
  const bytes = usedBytes();
  liveBytes = Math.min(liveBytes, bytes);
  if (bytes - liveBytes <= threadGarbageBytesMax) return;
  if (collect === undefined) {
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as Collect;
  }
  collect();
  // V8 frees the buffers of one collection at the latest when the next one starts.
  collect({ type: "minor" });
  liveBytes = usedBytes();
}

/** The largest cluster state that this process can hold, by the estimate of state/state-size.ts. */
import { getHeapStatistics } from "node:v8";

const mebibyte = 1024 * 1024;
/** The rest of the heap is for garbage, and for the history that watchers resume from. */
const heapShare = 0.7;
const emptyHeapBytes = 40 * mebibyte;
/** Code, threads and buffers of a master without a state. */
const emptyProcessBytes = 168 * mebibyte;
const capacityBytesMin = 16 * mebibyte;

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

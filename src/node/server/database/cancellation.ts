/** The IDs of recently cancelled searches, in memory that all threads share. */
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

const key = "cancelled searches";
/** An ID can displace another one. That search then runs to its end. */
const idsCount = 4096;

const ids =
  (getEnvironmentData(key) as Float64Array | undefined) ??
  new Float64Array(new SharedArrayBuffer(idsCount * Float64Array.BYTES_PER_ELEMENT)).fill(NaN);
setEnvironmentData(key, ids);

/** The search need not have started. */
export function cancelSearch(id: number): void {
  ids[id % idsCount] = id;
}

export function isCancelled(id: number | undefined): boolean {
  return id !== undefined && ids[id % idsCount] === id;
}

/** Lets a thread keep decoded parts and garbage only as far as the node has memory for them. */
import { limitCache } from "../format-2/views.js";
import {
  cachedPartsBytesMax,
  cachingResidentBytesMax,
  garbageCheckMs,
  idleCacheCheckMs,
  searchGarbageBytesMax,
  spareResidentBytesMax,
} from "../limits.js";
import { garbageShare, limitGarbage, readResidentBytes } from "./garbage.js";

let checkedAtMs = 0;
let isSpare = false;
let isSearcher = false;
/** Runs while the thread has more than its usual share, which it must free even without calls. */
let timer: NodeJS.Timeout | undefined;

/** Must follow each call. */
export function limitMemory(hasSearched: boolean): void {
  isSearcher ||= hasSearched;
  if (performance.now() - checkedAtMs >= garbageCheckMs) checkNode();
  // A forced collection delays the next search, and discards compiled code.
  limitGarbage(isSearcher && isSpare ? searchGarbageBytesMax : undefined);
}

function checkNode(): void {
  checkedAtMs = performance.now();
  const residentBytes = readResidentBytes();
  isSpare = garbageShare === 1 && residentBytes < spareResidentBytesMax;
  const shortage = residentBytes > cachingResidentBytesMax ? "exhausted" : "scarce";
  const cachedBytes = limitCache(isSpare ? "spare" : shortage);
  clearTimeout(timer);
  if (cachedBytes > cachedPartsBytesMax / 2)
    timer = setTimeout(limitMemory, idleCacheCheckMs, false).unref();
}

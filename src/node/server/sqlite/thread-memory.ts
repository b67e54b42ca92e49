/** Lets a thread keep decoded parts and garbage only as far as the node has memory for them. */
import { limitCache } from "../format-2/views.js";
import { garbageCheckMs, idleCacheCheckMs } from "../limits.js";
import { ownSizing } from "../sizing.js";
import { limitGarbage, readResidentBytes } from "./garbage.js";
import { MemorySupply } from "./memory-supply.js";

const supply = new MemorySupply();
let checkedAtMs = 0;
let mayKeepGarbage = false;
let isSearcher = false;
/** A thread that has searched must free its memory for large requests even without calls. */
let timer: NodeJS.Timeout | undefined;

/** Must follow each call. */
export function limitMemory(hasSearched: boolean): void {
  isSearcher ||= hasSearched;
  if (performance.now() - checkedAtMs >= garbageCheckMs) checkNode();
  // Unlike V8's own collections, a forced one discards the compiled code of searches.
  limitGarbage(isSearcher && mayKeepGarbage ? ownSizing().searchGarbageBytes : undefined);
}

function checkNode(): void {
  checkedAtMs = performance.now();
  const { share } = ownSizing();
  const present = supply.at(readResidentBytes() / share, checkedAtMs);
  mayKeepGarbage = share >= 1 && present !== "exhausted";
  limitCache(present);
  clearTimeout(timer);
  if (isSearcher) timer = setTimeout(limitMemory, idleCacheCheckMs, false).unref();
}

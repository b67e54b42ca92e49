/**
 * Judges from the resident memory of the node how much a thread may keep. Most freed memory stays
 * with the process, where only later allocations reuse it. So emptying the caches helps while the
 * node grows. After that, it would only keep all searches slow.
 */
import { residentLimits } from "../limits.js";

export type Supply = "spare" | "scarce" | "exhausted";

/** Less growth is noise. */
const growthBytesMin = 8 * 2 ** 20;
/** The heaps shrink and grow by about this size between two collections. */
const swingBytes = 48 * 2 ** 20;
const settlingMs = 2000;

export class MemorySupply {
  #peakBytes = 0;
  #grownAtMs = -Infinity;

  at(residentBytes: number, nowMs: number): Supply {
    this.#peakBytes = Math.min(this.#peakBytes, residentBytes + swingBytes);
    if (residentBytes > this.#peakBytes + growthBytesMin) {
      this.#peakBytes = residentBytes;
      this.#grownAtMs = nowMs;
    }
    const limits = residentLimits[nowMs - this.#grownAtMs < settlingMs ? "growing" : "settled"];
    if (residentBytes < limits.spareBytesMax) return "spare";
    return residentBytes > limits.scarceBytesMax ? "exhausted" : "scarce";
  }
}

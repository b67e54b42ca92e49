/**
 * Orders the incarnations of a cluster. Each revival or restore begins an incarnation, which has a
 * random ID and continues with a term, a log position and a version that were never used.
 *
 * Two revivals from different disks know nothing of each other, so the first number of an
 * incarnation is the time in microseconds. No cluster uses a million numbers per second. A wrong
 * clock can reverse the order of two such revivals, but all masters still agree on the order.
 */
import type { Lineage } from "../../../net/peers/types.js";
import type { Incarnation } from "../../../storage/incarnation.js";
import {
  incarnationGapCountMin,
  incarnationJitterCount,
  plausibleClockMsMax,
  plausibleClockMsMin,
  revivalGapCount,
} from "../../limits.js";

export function lineageOf(incarnation: Incarnation | undefined, logTerm: number): Lineage {
  return { incarnationId: incarnation?.id ?? 0, firstTerm: incarnation?.firstTerm ?? 0, logTerm };
}

/** Returns 0 if nothing is known about the incarnation. */
export function highestTermOf({ firstTerm, logTerm }: Lineage): number {
  return Math.max(firstTerm, logTerm);
}

/**
 * True if `one` belongs to an earlier incarnation than `other`. A member has no record of its
 * incarnation if the cluster was never revived, if the member joined with an older release, or
 * after a move from Kubernetes. The terms decide then, because only a revival makes them jump.
 */
export function isOlderLineage(one: Lineage, other: Lineage): boolean {
  if (one.incarnationId !== 0 && other.incarnationId !== 0) {
    return one.firstTerm === other.firstTerm
      ? one.incarnationId < other.incarnationId
      : one.firstTerm < other.firstTerm;
  }
  const term = highestTermOf(one);
  return term > 0 && highestTermOf(other) - term >= incarnationGapCountMin;
}

export interface IncarnationSeed {
  /** Highest term, log position or version that an earlier incarnation is known to have used. */
  readonly highestKnown: number;
  readonly wallMs: number;
  /** A random safe integer. */
  readonly random: number;
}

/** Returns the term, log position and version with which a new incarnation begins. */
export function firstNumberOf({ highestKnown, wallMs, random }: IncarnationSeed): number {
  const micros = Math.floor(wallMs) * 1000;
  const isPlausible = wallMs >= plausibleClockMsMin && wallMs <= plausibleClockMsMax;
  if (isPlausible && micros + 2 * incarnationGapCountMin >= highestKnown) {
    const first = Math.max(micros, highestKnown + 2 * incarnationGapCountMin);
    return first + (random % incarnationJitterCount);
  }
  // The clock is wrong, so only chance separates two revivals from the same data.
  return highestKnown + revivalGapCount + (random % (100 * revivalGapCount));
}

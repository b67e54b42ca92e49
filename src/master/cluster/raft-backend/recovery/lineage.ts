/**
 * Orders the incarnations of a cluster. Each revival or restore begins an incarnation, which has a
 * random ID and continues with a term, a log position and a version that were never used
 * (base/unused-numbers.ts).
 */
import { incarnationGapCountMin } from "../../../../common/base/unused-numbers.js";
import type { Lineage } from "../../../peers/types.js";
import type { Incarnation } from "../../../storage/incarnation.js";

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

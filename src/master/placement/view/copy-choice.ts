/**
 * Chooses among the copies of a shard if the cluster state does not know which one is in-sync. A
 * restore, an adoption and each advice use these functions. They never compare numbers of
 * documents: a copy that has missed deletions has more than a current one.
 */
import { compareStrings } from "../../../common/base/sorted.js";
import { numberOfClock } from "../../../common/base/unused-numbers.js";
import { limits } from "../../../common/model/limits.js";
import type { NodeReportedCopy } from "./leader-stats.js";

export interface HeldCopy extends NodeReportedCopy {
  readonly nodeId: string;
}

export interface CopyChoice<Copy extends HeldCopy> {
  /** The usable copies, the best first. */
  readonly ranked: readonly Copy[];
  /** Highest primary term that any copy knows, even a failed one. */
  readonly term: number;
  /**
   * The best copy, if it was the primary of `term`. It has all acknowledged writes, unless a node
   * that has not reported knows a higher term. A replica never proves that: its primary may have
   * removed it from the in-sync set.
   */
  readonly complete: Copy | undefined;
}

/**
 * `knownTerm` is the term in the cluster state, or 0. If a primary can still accept writes, its
 * report must be later than those of the other copies (later-primaries.ts).
 */
export function chooseCopy<Copy extends HeldCopy>(
  copies: readonly Copy[],
  knownTerm = 0,
): CopyChoice<Copy> {
  const term = Math.max(knownTerm, ...copies.map(({ primaryTerm }) => primaryTerm));
  const usable = copies.filter(({ failure }) => failure === "").sort(compareWrites);
  const [primary, rival] = usable.filter(
    (copy) => copy.isPrimary && copy.primaryTerm === term && copy.phase !== "initializing",
  );
  const isReset = primary !== undefined && lacksOwnWrite(primary, copies);
  if (primary === undefined || rival !== undefined || isReset) {
    return { ranked: usable, term, complete: undefined };
  }
  return {
    ranked: [primary, ...usable.filter((copy) => copy !== primary)],
    term,
    complete: primary,
  };
}

/** True if only its recovery has failed. It reports the end of its log, so its documents fit it. */
export function isIntactAfterFailure({ failure, phase, logTerm }: NodeReportedCopy): boolean {
  return failure !== "" && phase === "initializing" && logTerm !== undefined;
}

/** Ranks the copies that an operator can force as the primary, the best first. */
export function rankForForcing<Copy extends HeldCopy>(copies: readonly Copy[]): readonly Copy[] {
  const repaired = copies.map((one) => (isIntactAfterFailure(one) ? { ...one, failure: "" } : one));
  return chooseCopy(repaired).ranked;
}

/**
 * True if another copy has a later write of the term of this primary. A primary syncs a write
 * before it sends it. So its disk was reset, or its report is older.
 */
export function lacksOwnWrite(
  primary: NodeReportedCopy,
  copies: readonly NodeReportedCopy[],
): boolean {
  return copies.some(
    (other) => other.logTerm === primary.primaryTerm && compareLogEnds(other, primary) > 0,
  );
}

/**
 * True if `copy` may have acknowledged writes that the best copy lacks. Such a copy is neither
 * overwritten nor deleted without an operator.
 */
export function mayHaveOwnWrites(
  copy: HeldCopy,
  { ranked: [best], complete }: CopyChoice<HeldCopy>,
): boolean {
  if (best === undefined) return true;
  if (copy === best || copy.logPosition === 0) return false;
  // With wrong clocks, two adoptions that know nothing of each other can choose the same term.
  if (copy.isPrimary && best.isPrimary && copy.primaryTerm === best.primaryTerm) return true;
  const isPrefix =
    copy.logTerm !== undefined && copy.logTerm === best.logTerm && compareLogEnds(copy, best) <= 0;
  return !isPrefix && (complete === undefined || isFromBeforeRestore(copy, best.primaryTerm));
}

/**
 * Returns the term for a primary that a restore or an adoption chooses. A copy that no node reports
 * may have used the next terms, or have been chosen by another restore. The time keeps both apart.
 */
export function termAfterGap(term: number, wallMs: number): number {
  return Math.max(term + limits.restoredTermGapCount, numberOfClock(wallMs));
}

/**
 * True if a restore or an adoption has chosen the primary of `term` since the copy was last in use.
 * The copy may have been away then, so that primary need not have its writes.
 */
export function isFromBeforeRestore({ primaryTerm }: NodeReportedCopy, term: number): boolean {
  return term - primaryTerm >= limits.restoredTermGapCount / 2;
}

/** Sorts by the last write. Nodes that report none are sorted by the term that they know. */
function compareWrites(a: HeldCopy, b: HeldCopy): number {
  return (
    Number(isPartial(a)) - Number(isPartial(b)) ||
    compareLogEnds(b, a) ||
    b.primaryTerm - a.primaryTerm ||
    Number(b.isPrimary) - Number(a.isPrimary) ||
    compareStrings(a.nodeId, b.nodeId)
  );
}

/** Positive if `a` has the later write. 0 if the logs end alike, or if an end is unknown. */
function compareLogEnds(a: NodeReportedCopy, b: NodeReportedCopy): number {
  if (a.logTerm === undefined || b.logTerm === undefined) return 0;
  return a.logTerm - b.logTerm || (a.logPosition ?? 0) - (b.logPosition ?? 0);
}

/** True if a recovery may have replaced only some of the documents. */
function isPartial({ phase, logTerm }: NodeReportedCopy): boolean {
  return phase === "initializing" && logTerm === undefined;
}

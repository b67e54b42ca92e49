/** The leader's knowledge about managed indices, for the API. All calls read only memory. */
import type { IndexSizes } from "../../state/lifecycle/timeline.js";
import type { Wait } from "../../state/lifecycle/wait.js";
import type { IndexRecord } from "../../../common/model/model.js";

export interface WaitingIndex {
  readonly indexName: string;
  readonly policy: string;
  readonly wait: Wait;
  /** Time for which this leader has seen the wait. A jump of the clock does not change it. */
  readonly waitedMs: number;
}

/** The lists are not sorted. */
export interface LifecycleHealth {
  readonly managedCount: number;
  /** Indices whose wait has `isBlocked`, however short it has been. */
  readonly blocked: readonly WaitingIndex[];
  /** `wait.untilMs` is the time of the deletion. */
  readonly lateDeletions: readonly WaitingIndex[];
  readonly heldDeletions: readonly WaitingIndex[];
  readonly paused: readonly WaitingIndex[];
}

export interface LeaderLifecycle {
  /** Undefined unless all primaries have reported. The index needs no policy. */
  sizesOf(index: IndexRecord): IndexSizes | undefined;
  /**
   * The present wait, including rejected steps and the problems of snapshots. Undefined if the
   * index has no policy, or if a step is about to happen.
   */
  waitOf(indexName: string): WaitingIndex | undefined;
  health(): LifecycleHealth;
}

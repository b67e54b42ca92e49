/** The reasons why a policy takes no step for an index. They are computed, and never stored. */

/** Waits that a policy intends. They are never a finding. */
type ExpectedCause =
  /** The index has finished its last state. */
  | "done"
  | "paused"
  /** A cluster setting pauses all policies. */
  | "disabled"
  /** An age or a size is not reached. */
  | "condition"
  /** A rollover is due, but the index has no documents. */
  | "empty"
  | "late_deletion"
  /** The masters may have lost a change of the policy (settings/held-deletions.ts). */
  | "held_deletion";

/** Waits for work of the data nodes. */
type WorkCause = "moves" | "first_report" | "snapshot" | "proof";

type BlockingCause =
  | "unknown_size"
  | "write_index"
  | "delete_block"
  | "rollover_alias"
  | "auto_expand"
  | "lost_primary"
  /** The data nodes of the index cannot carry out the action. */
  | "unsupported"
  /** The cluster rejects the step, for example at the limit of shards. */
  | "rejected";

export type WaitCause = ExpectedCause | WorkCause | BlockingCause;

export interface Wait {
  readonly cause: WaitCause;
  /** In lower case, and without the name of the index. */
  readonly message: string;
  /** True if a due step cannot proceed. Such a wait becomes a finding if it lasts. */
  readonly isBlocked: boolean;
  /** An instruction in lower case. */
  readonly remedy?: string | undefined;
  /** Wall-clock time at which the wait ends, unless something else ends it earlier. */
  readonly untilMs?: number | undefined;
  /** True if a new size of the index can end the wait. */
  readonly needsSizes?: boolean | undefined;
}

/** The position of an index in its lifecycle policy. Reasons for waiting are never stored. */
import { type Codec, natural, object, optional, string, trueCodec } from "./codec.js";

export interface SnapshotRef {
  readonly repository: string;
  readonly name: string;
  readonly id: string;
}

export interface IndexLifecycle {
  /** The policy and its state exist, unless the index is paused. */
  readonly policy: string;
  readonly state: string;
  /** If the state has another revision, its actions restart. `positionOf` applies this rule. */
  readonly revision: number;
  /** From 0. The number of actions if only the transitions are left. */
  readonly nextAction: number;
  readonly enteredAtMs: number;
  /** Time at which the policy was last attached, replaced or resumed. */
  readonly resumedAtMs: number;
  /** Set by an undelete, a restore or an adoption. */
  readonly paused?: true | undefined;
  /** The announcement of a late deletion. Steps keep it, and an operator's commands remove it. */
  readonly announced?: { readonly atMs: number; readonly policyVersion: number } | undefined;
  /** The last snapshot that was begun for the next action. */
  readonly pendingSnapshot?: SnapshotRef | undefined;
  /** Set once the index has passed a `snapshot` action, also in an earlier policy. */
  readonly snapshot?: SnapshotRef | undefined;
  /**
   * The leader of this epoch has checked that `snapshot` has all writes. Any change of the index
   * outside this record removes the proof, and so does the loss of the snapshot or its repository.
   */
  readonly proof?: { readonly epoch: number } | undefined;
}

export const snapshotRefCodec: Codec<SnapshotRef> = object<SnapshotRef>({
  repository: string,
  name: string,
  id: string,
});

export const indexLifecycleCodec: Codec<IndexLifecycle> = object<IndexLifecycle>({
  policy: string,
  state: string,
  revision: natural,
  nextAction: natural,
  enteredAtMs: natural,
  resumedAtMs: natural,
  paused: optional(trueCodec),
  announced: optional(object({ atMs: natural, policyVersion: natural })),
  pendingSnapshot: optional(snapshotRefCodec),
  snapshot: optional(snapshotRefCodec),
  proof: optional(object({ epoch: natural })),
});

/** Returns the record without the fields that hold only for the present attempt at an action. */
export function withoutAttempt(lifecycle: IndexLifecycle): IndexLifecycle {
  return { ...lifecycle, pendingSnapshot: undefined, proof: undefined };
}

export function pausedLifecycle(lifecycle: IndexLifecycle): IndexLifecycle {
  return { ...withoutAttempt(lifecycle), announced: undefined, paused: true };
}

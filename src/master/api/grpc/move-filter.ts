/**
 * Keeps the versions from watchers that only the source of a move has. After the entry that closes
 * it, the source still records the end or the cancellation of the move. The destination uses the
 * same version numbers for other changes, so a client that resumed there would miss those.
 */
import type { ResumingSink } from "../../cluster/control-plane.js";
import type { StateHead } from "../../state/changes.js";

export interface MoveFilterOptions {
  /** True while the cluster has moved away from this master. */
  readonly isMoved: () => boolean;
  /** Given for a client that has no state yet. Called instead of sending it such a version. */
  readonly rejectNew?: (() => void) | undefined;
}

/** The held versions follow if the move is cancelled. There are at most three. */
export function withoutSourceVersions(
  sink: ResumingSink,
  options: MoveFilterOptions,
): ResumingSink {
  const held: (() => void)[] = [];
  let { rejectNew } = options;
  const deliver = ({ backendMove }: StateHead, send: () => void): void => {
    const isAfterClose = backendMove?.phase === "cancelling" || backendMove?.phase === "finished";
    held.push(send);
    if (isAfterClose && options.isMoved()) {
      rejectNew?.();
      return;
    }
    rejectNew = undefined;
    for (const one of held.splice(0)) one();
  };
  return {
    onDelta: (delta) => {
      deliver(delta.after, () => {
        sink.onDelta(delta);
      });
    },
    onSnapshot: (state) => {
      deliver(state, () => {
        sink.onSnapshot(state);
      });
    },
    onEnd: () => {
      sink.onEnd();
    },
  };
}

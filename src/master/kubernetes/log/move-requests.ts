/** The handling of `cluster move` that is the same on both backends. */
import type { Clock } from "../../../common/base/clock.js";
import { MasterError, rejectionError } from "../../../common/base/errors.js";
import type { ControlPlane, ProposeOptions } from "../../cluster/control-plane.js";
import type { MoveView } from "../../cluster/member.js";
import { moveCancelledText, unrecordedMoveId } from "../../state/backend-move.js";
import type { Command } from "../../state/commands.js";
import type { BackendMove } from "../../../common/model/backend-move-record.js";
import { moveProposeMs } from "../limits.js";

/** The Job of the chart starts the masters when it gets this progress. */
export const stateCopiedText =
  "the state is copied; waiting for masters in Kubernetes mode: start them now";

/**
 * Commits a step of a move.
 *
 * @throws MasterError if the step is rejected, or if its outcome is unknown.
 */
export async function proposeStep(
  proposer: Pick<ControlPlane, "propose">,
  clock: Clock,
  command: Extract<Command, { readonly kind: "cluster.move" | "cluster.moveStep" }>,
  options: Partial<ProposeOptions>,
): Promise<void> {
  const { origin = "unknown", deadlineMs: callerMs = Infinity } = options;
  const deadlineMs = Math.min(clock.monotonicMs() + moveProposeMs, callerMs);
  const { result } = await proposer.propose(command, { ...options, origin, deadlineMs });
  if (!result.ok) throw rejectionError(result);
}

/** @throws MasterError `wrong_state` if the move with this ID ended without moving the cluster. */
export function requireNotCancelled(moveId: number, last: BackendMove | undefined): void {
  const isSame = last?.id === moveId;
  if (isSame && last.phase !== "cancelled" && last.phase !== "refused") return;
  throw new MasterError("wrong_state", (isSame ? last.reason : undefined) ?? moveCancelledText);
}

export function idFieldOf(move: BackendMove | undefined): Pick<MoveView, "moveId"> {
  return move === undefined || move.id === unrecordedMoveId ? {} : { moveId: move.id };
}

/**
 * A master is retired when its cluster has moved to the other backend, and the move has finished.
 * Its state is then outdated for good. Clients that know only the address of a load balancer cannot
 * choose another master, so a retired master rejects their calls and closes their connections.
 *
 * The servers convert `wrong_state` to `cluster_moved`, so that the results of the state machine
 * stay the same.
 */
import type { TimerHandle } from "../../common/base/clock.js";
import { MasterError } from "../../common/base/errors.js";
import type { Subscription } from "../cluster/control-plane.js";
import type { MoveAdmin } from "../cluster/member.js";
import { isPending } from "../state/backend-move.js";
import type { Backend } from "../../common/model/model.js";
import { clusterMovedRejection } from "../state/outcome.js";
import type { ServerDeps } from "./deps.js";
import { retirementCheckMs, retirementIdleCheckMs, retirementWarningMs } from "./limits.js";

interface RetirementDeps extends Pick<ServerDeps, "controlPlane"> {
  readonly moveAdmin?: Pick<MoveAdmin, "isMoving">;
}

/** Returns the new backend of the cluster, or undefined if this master is not retired. */
export function retiredTo({ controlPlane, moveAdmin }: RetirementDeps): Backend | undefined {
  const { movedTo } = controlPlane.leader();
  if (movedTo === undefined || moveAdmin?.isMoving !== false) return undefined;
  const move = controlPlane.local().state.backendMove;
  // Raft masters cannot tell the end of a move that release 0.5 began, which has no record.
  if (movedTo === "kubernetes") return move?.phase === "finished" ? movedTo : undefined;
  // The destination of a move also sees the cluster on the other backend.
  return move?.to === "kubernetes" && isPending(move) ? undefined : movedTo;
}

export function clusterMovedError(backend: Backend): MasterError {
  const { message, details } = clusterMovedRejection(backend);
  return new MasterError("cluster_moved", message, details);
}

/** @throws MasterError `cluster_moved` */
export function requireNotRetired(deps: RetirementDeps): void {
  const backend = retiredTo(deps);
  if (backend !== undefined) throw clusterMovedError(backend);
}

/**
 * Like `MasterError.from`, for a response. The state machine rejects a change after a move with
 * `wrong_state`, which clients do not repeat, although another master would accept the change.
 */
export function errorForClient(thrown: unknown): MasterError {
  const error = MasterError.from(thrown);
  const { home } = error.details;
  const isMoved = error.code === "wrong_state" && (home === "raft" || home === "kubernetes");
  return isMoved ? clusterMovedError(home) : error;
}

/**
 * Calls `onCheck` every `retirementCheckMs` while this master is retired. `checksCount` starts at 0
 * for each retirement.
 */
export function whileRetired(
  deps: RetirementDeps & Pick<ServerDeps, "clock">,
  onCheck: (backend: Backend, checksCount: number) => void,
): Subscription {
  const { controlPlane, clock } = deps;
  if (deps.moveAdmin === undefined) return { close: () => undefined };
  let timer: TimerHandle | undefined;
  let checksCount = 0;
  // No event reports the end of a move, or the state with which a master starts.
  const schedule = (): void => {
    timer?.cancel();
    const isMoved = controlPlane.leader().movedTo !== undefined;
    timer = clock.after(isMoved ? retirementCheckMs : retirementIdleCheckMs, () => {
      const backend = retiredTo(deps);
      if (backend !== undefined) onCheck(backend, checksCount);
      checksCount = backend === undefined ? 0 : checksCount + 1;
      schedule();
    });
  };
  const subscription = controlPlane.onLeaderChange(schedule);
  schedule();
  return {
    close: () => {
      subscription.close();
      timer?.cancel();
    },
  };
}

/** Logs one warning for each retirement, also if the master starts as a retired one. */
export function logRetirement(
  deps: RetirementDeps & Pick<ServerDeps, "clock" | "log">,
): Subscription {
  return whileRetired(deps, (backend, checksCount) => {
    if (checksCount !== retirementWarningMs / retirementCheckMs) return;
    deps.log.warn({ event: "master-retired", movedTo: backend }, retiredTexts[backend]);
  });
}

const retiredTexts: Readonly<Record<Backend, string>> = {
  raft:
    "this master is not ready, because its cluster has moved to masters in Raft mode. To run " +
    "those, use `helm upgrade` with controlPlane.mode=raft. Without the chart, set " +
    "control_plane_mode: raft",
  kubernetes:
    "this master is not ready, because its cluster has moved to masters in Kubernetes mode. To " +
    "run those, use `helm upgrade` with controlPlane.mode=k8s. Without the chart, set " +
    "control_plane_mode: kubernetes",
};

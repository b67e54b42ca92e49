/**
 * Moves a cluster from the Kubernetes API to Raft, seen from a master in Kubernetes mode. The
 * request closes the log on the API for changes. The first Raft master waits for that entry and
 * takes over the cluster (moving/takeover.ts). If none does so within 10 s, any master reopens the
 * log, so that a mistake costs only seconds. The takeover and the reopening need the same position
 * of the log, so only one of them happens.
 */
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { Logger } from "../../../common/base/log.js";
import {
  isSourceClosed,
  moveFrom,
  type MoveEvent,
  unrecordedMoveId,
} from "../../state/backend-move.js";
import type { BackendMove } from "../../../common/model/backend-move-record.js";
import { backendOf, type Backend } from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";
import type { AdministerOptions, MoveAdmin, MoveOptions, MoveView } from "../../cluster/member.js";
import type { MachineState } from "../../cluster/machine/machine.js";
import { moveCheckMs, moveProposeMs, takeoverMs } from "../limits.js";
import type { KubernetesControlPlane } from "./kubernetes-control-plane.js";
import { idFieldOf, proposeStep, requireNotCancelled } from "./move-requests.js";
import { isLedInRaft } from "./rewrite-rules.js";
import type { TakeoverNotice } from "./takeover-notice.js";

export interface MoveToRaftDeps {
  readonly controlPlane: KubernetesControlPlane;
  readonly notice: Pick<TakeoverNotice, "isCurrent">;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class MoveToRaft implements MoveAdmin {
  readonly #deps: MoveToRaftDeps;
  #timer: TimerHandle | undefined;

  constructor(deps: MoveToRaftDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#timer = this.#deps.clock.after(moveCheckMs, () => {
      this.#expireIfDue();
      this.start();
    });
  }

  close(): void {
    this.#timer?.cancel();
  }

  get isMoving(): boolean {
    return !this.#isLedInRaft && isSourceClosed(this.#move);
  }

  get blockedBecause(): string | undefined {
    return this.#deps.controlPlane.follower.damage?.text;
  }

  async move(to: Backend, { moveId, waitsForMaster, ...options }: MoveOptions): Promise<MoveView> {
    await this.#catchUp(options);
    if (to === "kubernetes") {
      if (this.#backend === "kubernetes") return this.#view();
      throw new MasterError("wrong_state", movedAwayText);
    }
    if (moveId !== undefined) return this.#progressOf(moveId);
    if (waitsForMaster === true && (await this.#lacksMaster())) return notStartedView;
    if (this.#backend === "kubernetes") await this.#propose({ step: "request" }, options);
    // A cancellation may have followed the request at once.
    return this.#backend === "raft" ? this.#view() : this.#progressOf(this.#move?.id ?? 0);
  }

  async #lacksMaster(): Promise<boolean> {
    const isOpen = (): boolean => this.#backend === "kubernetes";
    return isOpen() && !(await this.#deps.notice.isCurrent()) && isOpen();
  }

  async cancel(options: AdministerOptions): Promise<MoveView> {
    await this.#catchUp(options);
    if (this.#isLedInRaft) {
      const isArriving =
        this.#state.cluster.backendMove?.to === "kubernetes" || this.#backend === "kubernetes";
      throw new MasterError("wrong_state", isArriving ? cancelOnRaftText : this.#ledInRaftText());
    }
    if (this.#move?.id === unrecordedMoveId) {
      const { controlPlane, clock } = this.#deps;
      await proposeStep(controlPlane, clock, { kind: "cluster.move", to: "kubernetes" }, options);
    } else if (isEnabled(this.#state.cluster, "moveRecord")) {
      // This is also written without a known move, because it must follow any request that timed
      // out.
      await this.#propose({ step: "cancel" }, options);
    }
    return onKubernetesView;
  }

  async #catchUp({ deadlineMs = Infinity, ...options }: AdministerOptions): Promise<void> {
    const { blockedBecause } = this;
    if (blockedBecause !== undefined) throw new MasterError("wrong_state", blockedBecause);
    const { controlPlane, clock } = this.#deps;
    return controlPlane.catchUp({
      ...options,
      deadlineMs: Math.min(deadlineMs, clock.monotonicMs() + moveProposeMs),
    });
  }

  get #state(): MachineState {
    return this.#deps.controlPlane.machine.state;
  }

  /** Kubernetes, until this master has read a cluster. */
  get #backend(): Backend {
    const { cluster } = this.#state;
    return cluster.clusterUuid === "" ? "kubernetes" : backendOf(cluster);
  }

  get #move(): BackendMove | undefined {
    const { cluster } = this.#state;
    return cluster.clusterUuid === "" ? undefined : moveFrom(cluster, "kubernetes");
  }

  get #isLedInRaft(): boolean {
    return isLedInRaft(this.#state.leader);
  }

  #progressOf(moveId: number): MoveView {
    if (!this.#isLedInRaft) requireNotCancelled(moveId, this.#move);
    return this.#view();
  }

  #view(): MoveView {
    const backend = this.#backend;
    if (backend === "kubernetes") return this.#isLedInRaft ? arrivingView : onKubernetesView;
    if (!this.#isLedInRaft) return { ...waitingView, ...idFieldOf(this.#move) };
    return { backend, isDone: true, text: this.#ledInRaftText() };
  }

  #ledInRaftText(): string {
    const { nodeId, grpcAddress } = this.#state.leader;
    return `master ${nodeId} (${grpcAddress}) leads the cluster in Raft mode`;
  }

  #expireIfDue(): void {
    const { controlPlane, logger } = this.#deps;
    const move = this.#move;
    if (move === undefined || move.id === unrecordedMoveId || !this.isMoving) return;
    if (controlPlane.nowMs() < move.atMs + takeoverMs || this.blockedBecause !== undefined) return;
    this.#propose({ step: "expire", id: move.id }, { origin: "move", deadlineMs: undefined }).then(
      () => {
        logger.warn({ event: "move-taken-back" }, this.#move?.reason ?? "cancelled the move");
      },
      (thrown: unknown) => {
        const { code, message } = MasterError.from(thrown);
        if (this.isMoving) logger.warn({ event: "move-waits", code }, message);
      },
    );
  }

  #propose(event: MoveEvent, options: AdministerOptions): Promise<void> {
    const { controlPlane, clock } = this.#deps;
    return proposeStep(controlPlane, clock, { kind: "cluster.moveStep", event }, options);
  }
}

const onKubernetesView: MoveView = {
  backend: "kubernetes",
  isDone: true,
  text: "the cluster is on the Kubernetes API",
};
const arrivingView: MoveView = {
  backend: "kubernetes",
  isDone: false,
  text: "waiting for a master in Kubernetes mode to lead the cluster",
};
const notStartedView: MoveView = {
  backend: "kubernetes",
  isDone: false,
  text: "waiting until a master with --from-kubernetes runs and has copied the cluster",
};
const waitingView: MoveView = {
  backend: "raft",
  isDone: false,
  text: "waiting for the master that was started with --from-kubernetes",
};
const cancelOnRaftText =
  "this log is a copy of a cluster in Raft mode: to cancel its move, use one of the Raft masters";
const movedAwayText =
  "the cluster is moving to Raft or has moved: cancel the move with --cancel, or use the Raft masters";

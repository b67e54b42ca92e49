/**
 * Moves a cluster from the Kubernetes API to Raft, seen from a master in Kubernetes mode. This
 * master closes the log on the API for writes with the command `cluster.move`, which sets the home
 * of the cluster (the backend of its log) to Raft. The first Raft master waits for this command and
 * takes over the cluster (moving/takeover.ts). If no Raft master does so, the move is cancelled
 * after 10 s, so that a mistake costs only seconds.
 */
import type { Clock } from "../../base/clock.js";
import { MasterError } from "../../base/errors.js";
import type { Logger } from "../../base/log.js";
import { homeOf, type Home } from "../../state/model.js";
import { upgradeNeeded } from "../../state/versions.js";
import type { AdministerOptions, MoveAdmin, MoveView } from "../../cluster/member.js";
import type { MachineState } from "../../cluster/machine/machine.js";
import type { ControlPlane } from "../../cluster/control-plane.js";
import { moveProposeMs, cancelledMoveMs, takeoverMs } from "../limits.js";

export interface MoveToRaftDeps {
  readonly controlPlane: Pick<ControlPlane, "propose">;
  readonly machine: { readonly state: MachineState };
  readonly clock: Clock;
  readonly logger: Logger;
}

export class MoveToRaft implements MoveAdmin {
  readonly #deps: MoveToRaftDeps;
  /**
   * Clients poll a move by repeating the request. After a cancellation, requests fail with `text`
   * until `untilMs` (monotonic), so that a poll starts no new move.
   */
  #cancelled = { text: "", untilMs: Number.NEGATIVE_INFINITY };

  constructor(deps: MoveToRaftDeps) {
    this.#deps = deps;
  }

  get isMoving(): boolean {
    return homeOf(this.#state.cluster) === "raft" && !this.#isTakenOver;
  }

  async move(to: Home, { origin = "unknown", ...limits }: AdministerOptions): Promise<MoveView> {
    const { cluster } = this.#state;
    if (to === "kubernetes" && homeOf(cluster) === "kubernetes") return this.#view();
    if (to === "kubernetes") throw new MasterError("wrong_state", movedAwayText);
    const { text, untilMs } = this.#cancelled;
    if (this.#deps.clock.monotonicMs() < untilMs) throw new MasterError("wrong_state", text);
    if (homeOf(cluster) === "raft") return this.#view();
    const needed = upgradeNeeded(cluster, "move", "moving the cluster");
    if (needed !== undefined) throw new MasterError(needed.code, needed.message, needed.details);
    await this.#propose("raft", { origin, ...limits });
    this.#deps.clock.after(takeoverMs, () => {
      this.#cancelUnlessTakenOver();
    });
    return this.#view();
  }

  async cancel({ origin = "unknown", ...limits }: AdministerOptions): Promise<MoveView> {
    if (homeOf(this.#state.cluster) === "kubernetes") return this.#view();
    if (this.#isTakenOver) throw new MasterError("wrong_state", this.#view().text);
    await this.#propose("kubernetes", { origin, ...limits });
    this.#onCancelled("the move was cancelled: wait a few seconds before you start another one");
    return this.#view();
  }

  get #state(): MachineState {
    return this.#deps.machine.state;
  }

  get #isTakenOver(): boolean {
    return homeOf(this.#state.leader) === "raft";
  }

  #view(): MoveView {
    const { cluster, leader } = this.#state;
    const home = homeOf(cluster);
    if (home === "kubernetes") {
      return { home, isDone: true, text: "the cluster is on the Kubernetes API" };
    }
    const text = this.#isTakenOver
      ? `master ${leader.nodeId} (${leader.grpcAddress}) leads the cluster in Raft mode`
      : "waiting for the master that was started with --from-kubernetes";
    return { home, isDone: this.#isTakenOver, text };
  }

  #onCancelled(text: string): void {
    this.#cancelled = { text, untilMs: this.#deps.clock.monotonicMs() + cancelledMoveMs };
  }

  #cancelUnlessTakenOver(): void {
    if (homeOf(this.#state.cluster) === "kubernetes" || this.#isTakenOver) return;
    this.#propose("kubernetes", { origin: "move", deadlineMs: undefined }).then(
      () => {
        this.#onCancelled(noMasterText);
        this.#deps.logger.warn({ event: "move-taken-back" }, noMasterText);
      },
      (thrown: unknown) => {
        const { code, message } = MasterError.from(thrown);
        this.#deps.logger.warn({ event: "move-waits", code }, message);
      },
    );
  }

  async #propose(to: Home, options: AdministerOptions): Promise<void> {
    const { clock, controlPlane } = this.#deps;
    const { origin = "unknown" } = options;
    const deadlineMs = Math.min(
      clock.monotonicMs() + moveProposeMs,
      options.deadlineMs ?? Infinity,
    );
    const limits = { ...options, origin, deadlineMs };
    const { result } = await controlPlane.propose({ kind: "cluster.move", to }, limits);
    if (!result.ok) throw new MasterError(result.code, result.message, result.details);
  }
}

const movedAwayText =
  "the cluster is moving to Raft or has moved: cancel the move with --cancel, or use the Raft masters";
const noMasterText =
  "no Raft master has taken over the cluster, so it stays on the Kubernetes API: start the first one " +
  "with --from-kubernetes, wait until it follows the log, and repeat this command";

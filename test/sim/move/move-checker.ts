/**
 * Checks the promises of `cluster move`, from the responses to operators and clients alone. After a
 * confirmed cancellation, the other side acknowledges no write without a new request to move. An
 * accepted request to move to Kubernetes stays valid until a cancellation.
 */
import type { Backend } from "../../../src/common/model/model.js";
import type { AcknowledgedWrite } from "../site/site-clients.js";
import type { Site } from "../site/site.js";

export interface MoveCall {
  /** A poll names its move, so it never starts one. */
  readonly command: "move" | "poll" | "cancel";
  /** Side on which the cluster is to be. */
  readonly home: Backend;
  readonly sentMs: number;
  /** Infinite while the call is open. */
  endedMs: number;
  /** `confirmed` for a move: the cluster has not moved yet, but the move runs. */
  outcome: "unknown" | "confirmed" | "rejected";
  /** ID of the move that the response names. */
  moveId?: number | undefined;
}

export class MoveChecker {
  readonly #site: Site;
  #calls: MoveCall[] = [];
  /** Time at which the last write that pods have acknowledged was sent. */
  #kubernetesWriteMs = 0;
  #resetMs = 0;

  constructor(site: Site) {
    this.#site = site;
    site.clients.onAcknowledged.push((write) => {
      this.#checkWrite(write);
    });
    site.onReset.push(() => {
      this.#resetMs = site.world.nowMs;
    });
  }

  /** The caller updates the returned record when the call ends. */
  begin(command: MoveCall["command"], home: Backend): MoveCall {
    const sentMs = this.#site.world.nowMs;
    const call: MoveCall = { command, home, sentMs, endedMs: Infinity, outcome: "unknown" };
    this.#calls.push(call);
    return call;
  }

  /** True if the cluster must still move to Kubernetes without any further command. */
  get isMoveDue(): boolean {
    // A takeover also proves that the cluster was on Kubernetes.
    const movedMs = Math.max(this.#kubernetesWriteMs, this.#site.lastTakeoverMs);
    const moves = this.#confirmed("move", "kubernetes");
    return moves.some((move) => {
      // A repeat only reports the running move. A cancellation that timed out before it can still
      // end that move.
      const first = moves.find(({ moveId }) => moveId === move.moveId) ?? move;
      return move.sentMs > movedMs && !this.#mayFollow(first, "cancel", "raft");
    });
  }

  #checkWrite({ master, sentMs }: AcknowledgedWrite): void {
    const { side } = master;
    if (side === "kubernetes") this.#kubernetesWriteMs = this.#site.world.nowMs;
    const broken = this.#confirmed("cancel", side === "raft" ? "kubernetes" : "raft").find(
      (cancel) => cancel.endedMs < sentMs && !this.#mayFollow(cancel, "move", side),
    );
    if (broken === undefined) return;
    const cancelled = `the cancellation that was confirmed at ${(broken.endedMs / 1000).toFixed(3)} s`;
    const text = `${master.name} (${side}) acknowledges a write after ${cancelled}`;
    this.#site.findings.add("cancellation is final", text);
  }

  #confirmed(command: MoveCall["command"], home: Backend): MoveCall[] {
    return this.#calls.filter(
      (call) =>
        call.command === command &&
        call.home === home &&
        call.outcome === "confirmed" &&
        call.sentMs > this.#resetMs,
    );
  }

  /** True if such a call was open during `earlier`, or began after it, and was not rejected. */
  #mayFollow(earlier: MoveCall, command: MoveCall["command"], home: Backend): boolean {
    return this.#calls.some(
      (call) =>
        call.command === command &&
        call.home === home &&
        call.outcome !== "rejected" &&
        call.endedMs >= earlier.sentMs,
    );
  }
}

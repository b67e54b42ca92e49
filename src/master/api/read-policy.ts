/**
 * Reads the cluster state for API requests with the requested consistency. A default read is
 * linearizable while there is a leader. After `staleAfterMs` without one, it returns the last state
 * that this member has applied, marked as stale, because searches must continue. Members without a
 * cluster state still return an error.
 */
import { hasErrorCode } from "../../common/base/errors.js";
import type { CallOptions, ReadView } from "../cluster/control-plane.js";
import type { ServerDeps } from "./deps.js";
import { callBudgetDefaultMs, staleAfterMs, staleRetryMs, timerEarlyMs } from "./limits.js";

export type ReadMode = "default" | "linearizable" | "local";

/**
 * Use one instance per process: it remembers that earlier reads found no leader, so that later
 * reads wait only briefly.
 */
export class Reader {
  readonly #deps: Pick<ServerDeps, "controlPlane" | "clock">;
  readonly #onStale: () => void;
  /**
   * Monotonic time at which the first of the consecutive default reads that found no leader began.
   * Undefined once a read has found a leader.
   */
  #leaderlessSinceMs: number | undefined;
  /** Monotonic time at which the last read that found no leader ended. */
  #leaderlessUntilMs = Number.NEGATIVE_INFINITY;

  constructor(deps: Pick<ServerDeps, "controlPlane" | "clock">, onStale: () => void) {
    this.#deps = deps;
    this.#onStale = onStale;
  }

  /** @throws MasterError from the control plane. */
  async read(mode: ReadMode, options: CallOptions): Promise<ReadView> {
    if (mode === "default") return this.#readOrStale(options);
    return this.#deps.controlPlane.read(mode, options);
  }

  async #readOrStale(options: CallOptions): Promise<ReadView> {
    const { controlPlane, clock } = this.#deps;
    if (this.#isMoved()) return this.#stale();
    const startedMs = clock.monotonicMs();
    // If the last read that found no leader is older than `staleAfterMs`, the time without a leader
    // restarts from 0, because there may have been a leader meanwhile.
    if (startedMs - this.#leaderlessUntilMs > staleAfterMs) this.#leaderlessSinceMs = undefined;
    const leaderlessMs = startedMs - (this.#leaderlessSinceMs ?? startedMs);
    // Without any state, there is no stale response: the read waits for a leader until its
    // deadline, but at most for `callBudgetDefaultMs`.
    const waitMaxMs = this.#hasState()
      ? Math.max(staleRetryMs, staleAfterMs - leaderlessMs)
      : callBudgetDefaultMs;
    const untilMs = startedMs + waitMaxMs;
    const { signal } = options;
    const deadlineMs = Math.min(untilMs, options.deadlineMs ?? untilMs);
    try {
      const view = await controlPlane.read("linearizable", { deadlineMs, signal });
      this.#leaderlessSinceMs = undefined;
      return view;
    } catch (thrown) {
      if (this.#isMoved()) return this.#stale();
      if (options.signal?.aborted === true || !isLeaderless(thrown)) throw thrown;
      this.#leaderlessSinceMs ??= startedMs;
      this.#leaderlessUntilMs = clock.monotonicMs();
      const waitedMs = clock.monotonicMs() - this.#leaderlessSinceMs;
      const tooSoon = waitedMs < staleAfterMs - timerEarlyMs;
      if (tooSoon || !this.#hasState()) throw thrown;
      return this.#stale();
    }
  }

  #stale(): ReadView {
    this.#onStale();
    return { ...this.#deps.controlPlane.local(), stale: true };
  }

  /**
   * True if the cluster state has moved from Raft to the Kubernetes API or the reverse, so that
   * other masters now have the newest state.
   */
  #isMoved(): boolean {
    return this.#deps.controlPlane.leader().movedTo !== undefined;
  }

  #hasState(): boolean {
    return this.#deps.controlPlane.local().state.clusterUuid !== "";
  }
}

function isLeaderless(thrown: unknown): boolean {
  return hasErrorCode(thrown, "no_leader", "deadline", "leader_lost");
}

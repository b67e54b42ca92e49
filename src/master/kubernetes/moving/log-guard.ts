/**
 * Keeps the mark of log/raft-mark.ts in the Lease. Each Raft master that has a Kubernetes API checks
 * it every second. So after a restore of etcd, the mark is back while masters in Kubernetes mode
 * still wait for witnesses (log/outage-watch.ts).
 */
import type { TimerHandle } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { BackendMove } from "../../../common/model/backend-move-record.js";
import { leaseRetryMs, unguardedChecksCount } from "../limits.js";
import { markOf, type RaftMark } from "../log/raft-mark.js";
import type { MoveRunnerDeps } from "./move-runner.js";

interface Check {
  readonly mark: RaftMark;
  readonly move: BackendMove | undefined;
  /** False if there was neither a Lease nor a log. */
  readonly hasLease: boolean;
}

export class LogGuard {
  readonly #deps: MoveRunnerDeps;
  /** Undefined after a failure. A restore of etcd makes at least one check fail. */
  #lastCheck: Check | undefined;
  #timer: TimerHandle | undefined;
  #isStopped = false;
  #failuresCount = 0;

  constructor(deps: MoveRunnerDeps) {
    this.#deps = deps;
  }

  start(): void {
    const { clock, onFatal } = this.#deps;
    const startMs = clock.monotonicMs();
    this.#check()
      .then(() => {
        if (this.#isStopped) return;
        this.#timer = clock.after(Math.max(0, startMs + leaseRetryMs - clock.monotonicMs()), () => {
          this.start();
        });
      })
      .catch(onFatal);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #check(): Promise<void> {
    const { side, openLog } = this.#deps;
    const { cluster } = side.state();
    const move = cluster.backendMove;
    const newest = markOf(cluster);
    const last = this.#lastCheck?.move === move ? this.#lastCheck : undefined;
    this.#lastCheck = undefined;
    if (newest === undefined) return;
    // The mark rises with each version, but a higher one is needed only after a step of a move.
    const mark = last?.mark ?? newest;
    // Only a move or a restore of etcd can create a log of this cluster.
    const mayHaveLog = last?.hasLease !== false || move !== undefined;
    try {
      const hasLease = await openLog().keepMark(mark, { mayHaveLog });
      this.#lastCheck = { mark, move, hasLease };
      this.#failuresCount = 0;
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      this.#onFailure(thrown, move !== undefined);
    }
  }

  /**
   * No failed request slows the checks down: an API server that starts rejects valid tokens for a
   * moment, and a restore also brings back the rights that were removed.
   */
  #onFailure({ code, message }: MasterError, hasMoved: boolean): void {
    const hasApi = code !== "wrong_state";
    this.#failuresCount += 1;
    if (!hasApi) this.stop();
    const isDue = hasApi ? this.#failuresCount === unguardedChecksCount : hasMoved;
    if (isDue) this.#deps.logger.info({ event: "log-unguarded", reason: message }, unguardedText);
  }
}

const unguardedText =
  "this master cannot update the Lease on the Kubernetes API: after a restore of etcd, do not " +
  "run masters in Kubernetes mode";

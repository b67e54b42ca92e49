/**
 * Keeps the mark of log/raft-mark.ts in the Lease, after a move has ended on Raft. Each Raft master
 * checks it every second. So after a restore of etcd, the mark is back while masters in Kubernetes
 * mode still wait for witnesses (log/outage-watch.ts).
 */
import type { TimerHandle } from "../../base/clock.js";
import { MasterError } from "../../base/errors.js";
import { moveFrom } from "../../state/backend-move.js";
import { leaseRetryMs, unguardedChecksCount } from "../limits.js";
import { markOf, type RaftMark } from "../log/raft-mark.js";
import type { MoveRunnerDeps } from "./move-runner.js";

export class LogGuard {
  readonly #deps: MoveRunnerDeps;
  /** Stays valid when the state records the next move, or forgets a refused one. */
  #mark: RaftMark | undefined;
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
    const { side, openLog, logger } = this.#deps;
    const { cluster } = side.state();
    // After a finished move, the masters of the other side are the witnesses.
    const hasLeft = moveFrom(cluster, "raft")?.phase === "finished";
    this.#mark = hasLeft ? undefined : (markOf(cluster) ?? this.#mark);
    if (this.#mark === undefined) return;
    try {
      await openLog().keepMark(this.#mark);
      this.#failuresCount = 0;
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      // No failure slows the checks down: an API server that starts rejects valid tokens for a
      // moment, and a restore also brings back the rights that were removed.
      this.#failuresCount += 1;
      if (this.#failuresCount !== unguardedChecksCount) return;
      logger.info({ event: "log-unguarded", reason: thrown.message }, unguardedText);
    }
  }
}

const unguardedText =
  "this master cannot update the Lease on the Kubernetes API: after a restore of etcd, do not " +
  "run masters in Kubernetes mode";

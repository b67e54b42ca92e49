/**
 * Keeps the mark of log/raft-mark.ts in the Lease, after a move has ended on Raft. Each Raft master
 * checks it every second. So after a restore of etcd, the mark is back while masters in Kubernetes
 * mode still wait for witnesses (log/outage-watch.ts).
 */
import type { TimerHandle } from "../../base/clock.js";
import { MasterError } from "../../base/errors.js";
import { forbiddenMarkRetryMs, leaseRetryMs } from "../limits.js";
import { markOf, type RaftMark } from "../log/raft-mark.js";
import type { MoveRunnerDeps } from "./move-runner.js";

export class LogGuard {
  readonly #deps: MoveRunnerDeps;
  /** Stays valid when the state records the next move, or forgets a refused one. */
  #mark: RaftMark | undefined;
  #timer: TimerHandle | undefined;
  #isStopped = false;
  #wasForbidden = false;

  constructor(deps: MoveRunnerDeps) {
    this.#deps = deps;
  }

  start(): void {
    const { clock, onFatal } = this.#deps;
    const startMs = clock.monotonicMs();
    this.#check()
      .then((intervalMs) => {
        if (this.#isStopped) return;
        this.#timer = clock.after(Math.max(0, startMs + intervalMs - clock.monotonicMs()), () => {
          this.start();
        });
      })
      .catch(onFatal);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Returns the time until the next check. */
  async #check(): Promise<number> {
    const { side, openLog, logger } = this.#deps;
    this.#mark = markOf(side.state().cluster) ?? this.#mark;
    if (this.#mark === undefined) return leaseRetryMs;
    try {
      if ((await openLog().keepMark(this.#mark)) === "kept") return leaseRetryMs;
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      // `wrong_state` means that no API is configured. Otherwise it is down, as during a restore.
      if (thrown.code !== "wrong_state") return leaseRetryMs;
    }
    if (!this.#wasForbidden) logger.info({ event: "log-unguarded" }, forbiddenText);
    this.#wasForbidden = true;
    return forbiddenMarkRetryMs;
  }
}

const forbiddenText =
  "this master cannot update the Lease on the Kubernetes API: after a restore of etcd, do not " +
  "run masters in Kubernetes mode";

/** Reacts to a slow disk. */
import type { Clock, TimerHandle } from "../../../../common/base/clock.js";
import { exitCode, FatalError } from "../../../../common/base/errors.js";
import type { Logger } from "../../../../common/base/log.js";
import type { MemberId } from "../../../raft/types.js";
import {
  handOverWaitMs,
  slowSyncShownMs,
  syncSlowMs,
  syncStalledMs,
  syncWatchGapMs,
  syncWatchIntervalMs,
} from "../../limits.js";
import { FollowerDelays, type Replication } from "./follower-delays.js";

interface WalProgress {
  readonly oldestQueuedMs: number;
  readonly batchesCount: number;
}

export interface WatchedMember {
  status(): { readonly wal: WalProgress } | undefined;
  /** Undefined unless this member leads. */
  replication(): Replication | undefined;
  handOver(waitMs: number, candidates: readonly MemberId[]): Promise<void>;
}

interface WatchdogDeps {
  readonly clock: Clock;
  readonly log: Logger;
  readonly electionTimeoutMs: number;
  readonly dataDir: string;
  readonly onFatal: (error: FatalError) => void;
}

/**
 * Watches the latency of the log's disk. A slow sync causes a warning. A sync that takes longer
 * than an election timeout makes this member transfer its leadership, if `FollowerDelays` finds a
 * successor. After 10 s without a completed sync, the process ends, so that it can be restarted
 * elsewhere. If the process itself was paused, the measurement restarts when it continues.
 */
export class WalWatchdog {
  readonly #member: WatchedMember;
  readonly #deps: WatchdogDeps;
  readonly #delays = new FollowerDelays();
  #timer: TimerHandle | undefined;
  #slowSync: { readonly atMs: number; readonly waitedMs: number } | undefined;
  /** The last check that has seen a new batch. A long queue can wait longer than each sync. */
  #progress = { atMs: Number.NEGATIVE_INFINITY, batchesCount: 0 };
  #warned = false;
  #handing = false;
  #lastCheckMs: number;
  /** Monotonic time at which the process last continued after a pause. */
  #resumedMs = Number.NEGATIVE_INFINITY;

  constructor(member: WatchedMember, deps: WatchdogDeps) {
    this.#member = member;
    this.#deps = deps;
    this.#lastCheckMs = deps.clock.monotonicMs();
    this.#arm();
  }

  /** The longest wait since the disk became slow, unless its last slow sync was long ago. */
  get slowSyncMs(): number | undefined {
    const { atMs = Number.NEGATIVE_INFINITY, waitedMs } = this.#slowSync ?? {};
    return this.#deps.clock.monotonicMs() - atMs < slowSyncShownMs ? waitedMs : undefined;
  }

  close(): void {
    this.#timer?.cancel();
  }

  #arm(): void {
    this.#timer = this.#deps.clock.after(syncWatchIntervalMs, () => {
      this.#check();
      this.#arm();
    });
  }

  #check(): void {
    const waitedMs = this.#waitedMs();
    const nowMs = this.#lastCheckMs;
    this.#delays.note(nowMs, this.#member.replication());
    if (waitedMs >= this.#deps.electionTimeoutMs) this.#handOver(this.#delays.fasterThan(waitedMs));
    if (waitedMs < syncSlowMs) {
      this.#warned = false;
      return;
    }
    this.#slowSync = { atMs: nowMs, waitedMs: Math.max(waitedMs, this.slowSyncMs ?? 0) };
    if (!this.#warned) {
      this.#warned = true;
      this.#deps.log.warn({ event: "disk-slow", waitedMs }, "syncing the Raft log to disk is slow");
    }
    if (Math.min(waitedMs, nowMs - this.#progress.atMs) < syncStalledMs) return;
    const { dataDir, onFatal } = this.#deps;
    const text =
      `the disk of ${dataDir} has not responded for ${String(waitedMs)} ms: check for disk errors in ` +
      "the kernel's log; if it does not recover, replace this member on another machine";
    onFatal(new FatalError(exitCode.temporary, text, { waitedMs, directory: dataDir }));
  }

  #waitedMs(): number {
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs - this.#lastCheckMs >= syncWatchGapMs) this.#resumedMs = nowMs;
    this.#lastCheckMs = nowMs;
    const { oldestQueuedMs = 0, batchesCount = 0 } = this.#member.status()?.wal ?? {};
    if (batchesCount !== this.#progress.batchesCount)
      this.#progress = { atMs: nowMs, batchesCount };
    return Math.round(Math.min(oldestQueuedMs, nowMs - this.#resumedMs));
  }

  #handOver(candidates: readonly MemberId[]): void {
    if (this.#handing || candidates.length === 0) return;
    this.#handing = true;
    this.#member
      .handOver(handOverWaitMs, candidates)
      .catch((thrown: unknown) => {
        this.#deps.log.warn(
          { event: "hand-over-failed", reason: String(thrown) },
          "cannot transfer leadership",
        );
      })
      .finally(() => {
        this.#handing = false;
      });
  }
}

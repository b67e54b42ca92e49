/**
 * Runs the recoveries of a node: a new copy reads the documents of its primary, and then reports to
 * the masters. The copy has started when they accept the report.
 */
import { status } from "@grpc/grpc-js";

import { Backoff } from "../../../common/base/backoff.js";
import type { Clock } from "../../../common/base/clock.js";
import type { Logger } from "../../../common/base/log.js";
import { pause } from "../../../common/host/pause.js";
import { DiskFullError, isRejection, statusOf, textOf } from "../call-error.js";
import {
  recoveryBudgetMs,
  recoveryRetryMaxMs,
  recoveryRetryMinMs,
  refusedMaxMs,
  refusedMinMs,
} from "../limits.js";
import type { ControlledCopy, RecoverySource } from "./controlled-copy.js";
import type { Reports } from "./reports.js";

export interface RecoveryAttempt {
  readonly source: RecoverySource;
  readonly signal: AbortSignal;
  /** Restarts the time within which a failed attempt is repeated. */
  readonly onProgress: () => void;
}

export interface RecoveryDeps<Copy extends ControlledCopy> {
  readonly reports: Reports;
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * Resolves when the copy has all acknowledged documents on disk, and the primary sends it all
   * later writes.
   */
  readonly fetch: (copy: Copy, attempt: RecoveryAttempt) => Promise<void>;
  readonly onFilled?: (copy: Copy) => void;
  readonly onFailed?: (copy: Copy) => void;
  /** Awaited at each named step. */
  readonly passStep?: (step: `recovery-${"filled" | "recorded" | "reported"}`) => Promise<void>;
}

export class Recoveries<Copy extends ControlledCopy> {
  readonly #deps: RecoveryDeps<Copy>;
  readonly #running = new Set<Promise<void>>();

  constructor(deps: RecoveryDeps<Copy>) {
    this.#deps = deps;
  }

  resume(copies: readonly Copy[]): void {
    for (const copy of copies) {
      if (copy.record.state === "STARTED" || !copy.readable) continue;
      if (copy.record.source !== null) this.recover(copy, copy.record.source);
      else copy.failure = "the recovery was interrupted, and the record does not name the primary";
    }
  }

  /** Starts a recovery in the background, and cancels a running one. */
  recover(copy: Copy, source: RecoverySource): void {
    copy.stopRecovery();
    copy.failure = "";
    const controller = new AbortController();
    copy.recovery = controller;
    const run = this.#run(copy, source, controller.signal)
      .catch((error: unknown) => {
        if (controller.signal.aborted) return;
        copy.failure = textOf(error);
        this.#deps.logger.error(
          { event: "recovery-failed", shard: copy.key, why: copy.failure },
          "a recovery failed",
        );
      })
      .finally(() => this.#running.delete(run));
    this.#running.add(run);
  }

  /** Resolves when all recoveries have ended, so the caller should cancel them first. */
  async idle(): Promise<void> {
    await Promise.all(this.#running);
  }

  async #run(copy: Copy, source: RecoverySource, signal: AbortSignal): Promise<void> {
    try {
      if (!source.isFilled) {
        await this.#fetchWithRetries(copy, source, signal);
        await this.#deps.passStep?.("recovery-filled");
        signal.throwIfAborted();
        await copy.change({ source: { ...source, isFilled: true } });
      }
      signal.throwIfAborted();
      this.#deps.onFilled?.(copy);
      await this.#deps.passStep?.("recovery-recorded");
      await this.#reportStarted(copy, source, signal);
      await this.#deps.passStep?.("recovery-reported");
    } catch (error) {
      if (signal.aborted) return;
      copy.recovery = undefined;
      this.#deps.onFailed?.(copy);
      copy.failure = textOf(error);
      await this.reportFailed(copy);
      throw error;
    }
    if (signal.aborted) return;
    copy.recovery = undefined;
    copy.becomeStarted();
    this.#deps.logger.info(
      { event: "recovery-done", shard: copy.key, documents: copy.documentsCount },
      "a recovery is complete",
    );
  }

  /**
   * Reports the copy as started until the masters accept that. A rejection does not invalidate the
   * documents: the masters then request another recovery, replace the copy, or accept it later.
   */
  async #reportStarted(copy: Copy, source: RecoverySource, signal: AbortSignal): Promise<void> {
    const backoff = new Backoff({ minMs: refusedMinMs, maxMs: refusedMaxMs });
    for (;;) {
      const pauseMs = backoff.nextMs();
      try {
        await this.#deps.reports.started(copy, source.term, signal);
        return;
      } catch (error) {
        if (signal.aborted || !isRejection(error)) throw error;
        this.#deps.logger.debug(
          { event: "started-refused", shard: copy.key, pauseMs, why: textOf(error) },
          "the masters rejected the report of a started copy",
        );
      }
      await pause(this.#deps.clock, pauseMs, signal);
    }
  }

  /**
   * Reports a failed copy, so that the masters can request a new recovery. They reject the report
   * if they have already replaced the copy.
   */
  async reportFailed(copy: Copy): Promise<void> {
    try {
      await this.#deps.reports.failed(copy, copy.failure);
    } catch (error) {
      this.#deps.logger.warn(
        { event: "report-refused", shard: copy.key, why: textOf(error) },
        "the masters rejected the report of a failed copy",
      );
    }
  }

  async #fetchWithRetries(copy: Copy, source: RecoverySource, signal: AbortSignal): Promise<void> {
    let endMs = this.#deps.clock.monotonicMs() + recoveryBudgetMs;
    const onProgress = (): void => {
      endMs = this.#deps.clock.monotonicMs() + recoveryBudgetMs;
    };
    const backoff = new Backoff({ minMs: recoveryRetryMinMs, maxMs: recoveryRetryMaxMs });
    for (;;) {
      const pauseMs = backoff.nextMs();
      try {
        await this.#deps.fetch(copy, { source, signal, onProgress });
        return;
      } catch (error) {
        const mayRetry = isTransient(error);
        const isLate = this.#deps.clock.monotonicMs() + pauseMs > endMs;
        if (signal.aborted || !mayRetry || isLate) throw error;
        this.#deps.logger.debug(
          { event: "recovery-retry", shard: copy.key, pauseMs, why: textOf(error) },
          "a recovery failed and will start again",
        );
      }
      await pause(this.#deps.clock, pauseMs, signal);
    }
  }
}

function isTransient(error: unknown): boolean {
  if (error instanceof DiskFullError) return false;
  return statusOf(error) !== status.DATA_LOSS && !isRejection(error);
}

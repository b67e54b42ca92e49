/**
 * Simulated hardware of the reference data node (quidditch-devnode): the size of its disk, and the
 * speed of recoveries. With it, one machine can run hundreds of different nodes.
 */
import { status } from "@grpc/grpc-js";

import type { Clock } from "../../common/base/clock.js";
import { pause } from "../../common/host/pause.js";
import { CallError } from "../library/call-error.js";

/** A value of 0 turns that part of the simulation off. */
export interface SimulatedHardware {
  /** 0 means the size of the real disk that contains the data directory. */
  readonly diskBytes: number;
  /** Space that other files use. */
  readonly ballastBytes: number;
  /** Space that each copy uses in addition to its documents. */
  readonly copyBytes: number;
  /** Minimum duration of a recovery from another node. */
  readonly recoveryMs: number;
  /** Maximum speed of a recovery from another node. */
  readonly recoveryBytesPerSec: number;
}

export const plainEquipment: SimulatedHardware = {
  diskBytes: 0,
  ballastBytes: 0,
  copyBytes: 0,
  recoveryMs: 0,
  recoveryBytesPerSec: 0,
};

export interface PaceRules {
  readonly minMs: number;
  /** 0 means no limit. */
  readonly bytesPerSec: number;
  /** Space that the copy will use in addition to its documents. */
  readonly extraBytes: number;
  /** Progress in percent at which the recovery fails, or undefined if it does not fail. */
  readonly failPercent: number | undefined;
}

/** Delays one recovery, so that a few documents take as long as a real shard. */
export class RecoveryPace {
  readonly #clock: Clock;
  readonly #rules: PaceRules;
  readonly #startMs: number;
  #durationMs: number;
  #totalBytes = 0;
  #doneBytes = 0;
  #frozenProgress: number | undefined;

  constructor(clock: Clock, rules: PaceRules) {
    this.#clock = clock;
    this.#rules = rules;
    this.#startMs = clock.monotonicMs();
    this.#durationMs = this.#durationOf(0);
  }

  /** Progress, from 0 to 1. */
  get share(): number {
    if (this.#frozenProgress !== undefined) return this.#frozenProgress;
    if (this.#durationMs === 0) return 1;
    return Math.min(1, (this.#clock.monotonicMs() - this.#startMs) / this.#durationMs);
  }

  /** Keeps the present progress after the recovery has failed. */
  freeze(): void {
    this.#frozenProgress = this.share;
  }

  /**
   * Adds `bytes` to the received part of `totalBytes`, and waits until a recovery at the simulated
   * speed would have received that part.
   */
  async advance(bytes: number, totalBytes: number, signal: AbortSignal): Promise<void> {
    this.#totalBytes = Math.max(totalBytes, this.#doneBytes + bytes);
    this.#durationMs = this.#durationOf(this.#totalBytes);
    this.#doneBytes += bytes;
    await this.#waitForProgress(this.#doneBytes / this.#totalBytes, signal);
  }

  finish(signal: AbortSignal): Promise<void> {
    return this.#waitForProgress(1, signal);
  }

  async #waitForProgress(progress: number, signal: AbortSignal): Promise<void> {
    const failProgress = (this.#rules.failPercent ?? Infinity) / 100;
    const dueMs = this.#startMs + this.#durationMs * Math.min(progress, failProgress);
    const waitMs = dueMs - this.#clock.monotonicMs();
    if (waitMs > 0) await pause(this.#clock, waitMs, signal);
    signal.throwIfAborted();
    if (failProgress > progress) return;
    const text = `injected fault: the recovery fails at ${failProgress * 100} %`;
    throw new CallError(status.ABORTED, text);
  }

  #durationOf(totalBytes: number): number {
    const { minMs, bytesPerSec, extraBytes } = this.#rules;
    const byRateMs = bytesPerSec === 0 ? 0 : ((totalBytes + extraBytes) * 1000) / bytesPerSec;
    return Math.max(minMs, byRateMs);
  }
}

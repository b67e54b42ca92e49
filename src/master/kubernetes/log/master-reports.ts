/**
 * Tracks which other masters have reported their position since the last outage of the API. A
 * restore of etcd also restores an old list of masters. So only the memory of this master shows
 * which ones ran before the outage, and may have applied entries that are lost now.
 */
import { masterSilentMs } from "../limits.js";
import type { ListedMaster } from "./master-list.js";

export type MasterAddress = Pick<ListedMaster, "nodeId" | "grpcAddress">;

interface Report extends MasterAddress {
  /** Monotonic time after which the master is known to have renewed its object. */
  readonly afterMs: number;
}

/** All times are monotonic. */
export interface ListCircumstances {
  readonly requestedMs: number;
  readonly nowMs: number;
  /** Time at which the last outage ended, or this master started. */
  readonly outageEndMs: number;
  /** True if this master has checked the log since then, and has found no damage. */
  readonly isLogIntact: boolean;
}

export class MasterReports {
  /** Newest report of each master that may be running, by its node ID. */
  readonly #newest = new Map<string, Report>();
  #lastRenewals = new Map<string, string>();
  #lastRequestedMs = Number.NEGATIVE_INFINITY;
  #intactSinceMs = Number.POSITIVE_INFINITY;

  /** Call this with each list of the other masters. */
  onListed(listed: readonly ListedMaster[], circumstances: ListCircumstances): void {
    if (circumstances.requestedMs < this.#lastRequestedMs) return;
    const running = listed.filter(({ silentMs }) => silentMs < masterSilentMs);
    for (const master of running) this.#noteRunning(master, circumstances.nowMs);
    this.#lastRenewals = new Map(listed.map(({ nodeId, renewedAt }) => [nodeId, renewedAt]));
    this.#lastRequestedMs = circumstances.requestedMs;
    // A master that returns after the log has continued finds a fork, and reports it.
    const hasContinued = this.#intactMs(circumstances) >= masterSilentMs;
    for (const { nodeId, afterMs } of [...this.#newest.values()]) {
      if (running.some((one) => one.nodeId === nodeId)) continue;
      if (afterMs >= circumstances.outageEndMs || hasContinued) this.#newest.delete(nodeId);
    }
  }

  /** Masters without a report after the end of the outage. */
  missingSince(outageEndMs: number): MasterAddress[] {
    return [...this.#newest.values()].filter(({ afterMs }) => afterMs < outageEndMs);
  }

  /**
   * Neither sign of a renewal is enough alone. The server's clock can go back in a restore, and a
   * request from before the restore can change the object after it.
   */
  #noteRunning({ nodeId, grpcAddress, renewedAt, silentMs }: ListedMaster, nowMs: number): void {
    const hasChanged = renewedAt !== this.#lastRenewals.get(nodeId);
    const known = this.#newest.get(nodeId)?.afterMs ?? Number.NEGATIVE_INFINITY;
    const renewedMs = Math.min(this.#lastRequestedMs, nowMs - silentMs);
    const afterMs = hasChanged ? Math.max(known, renewedMs) : known;
    this.#newest.set(nodeId, { nodeId, grpcAddress, afterMs });
  }

  #intactMs({ nowMs, outageEndMs, isLogIntact }: ListCircumstances): number {
    if (!isLogIntact || this.#intactSinceMs < outageEndMs)
      this.#intactSinceMs = Number.POSITIVE_INFINITY;
    if (isLogIntact) this.#intactSinceMs = Math.min(this.#intactSinceMs, nowMs);
    return nowMs - this.#intactSinceMs;
  }
}

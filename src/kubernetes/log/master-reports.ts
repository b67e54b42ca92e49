/**
 * Tracks which other masters have reported their position since the last outage of the API. A
 * restore of etcd also restores an old list of masters. So only the memory of this master shows
 * which ones ran before the outage, and may have applied entries that are lost now.
 */
import { masterSilentMs } from "../limits.js";

export interface MasterReport {
  readonly nodeId: string;
  readonly grpcAddress: string;
  /** Monotonic time of the report. */
  readonly atMs: number;
}

export interface ListCircumstances {
  readonly nowMs: number;
  /** Monotonic time at which the last outage ended, or this master started. */
  readonly outageEndMs: number;
  readonly isDamaged: boolean;
}

export class MasterReports {
  /** Newest report of each master that may be running, by its node ID. */
  readonly #newest = new Map<string, MasterReport>();

  /** Call this with each list of the other masters. */
  onListed(listed: readonly MasterReport[], circumstances: ListCircumstances): void {
    const { nowMs, outageEndMs, isDamaged } = circumstances;
    const running = listed.filter(({ atMs }) => nowMs - atMs < masterSilentMs);
    for (const report of running) {
      const known = this.#newest.get(report.nodeId);
      if (known === undefined || report.atMs > known.atMs) this.#newest.set(report.nodeId, report);
    }
    // A master that returns after the log has continued finds a fork, and reports it.
    const hasContinued = !isDamaged && nowMs - outageEndMs >= masterSilentMs;
    for (const { nodeId, atMs } of [...this.#newest.values()]) {
      const hasEnded = !running.some((one) => one.nodeId === nodeId);
      if (hasEnded && (atMs >= outageEndMs || hasContinued)) this.#newest.delete(nodeId);
    }
  }

  /** Masters whose newest report precedes the end of the outage. */
  missingSince(outageEndMs: number): MasterReport[] {
    return [...this.#newest.values()].filter(({ atMs }) => atMs < outageEndMs);
  }
}

/** Requests reports outside the routine, for clients that need current document counts. */
import { primaryOf } from "../../state/model/model.js";
import { limits } from "../limits.js";
import type { Session } from "../session.js";
import type { NodeTracker } from "./node-tracker.js";

export class FreshReports {
  readonly #session: Session;
  /** Monotonic time until which earlier requests use up the rate `polledShardsPerSecCount`. */
  #busyUntilMs = -Infinity;

  constructor(session: Session) {
    this.#session = session;
  }

  /**
   * Resolves when each reachable node with a primary of these indices has sent a new report, or
   * after `freshReportWaitMs`. An empty list means all indices.
   */
  request(indexNames: readonly string[]): Promise<void> {
    const { clock, wake } = this.#session;
    const missing = new Set(this.#nodesOf(indexNames).filter((one) => one.liveness.reachable));
    if (missing.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = clock.after(limits.freshReportWaitMs, () => {
        for (const tracker of missing) tracker.reportListeners.delete(onReport);
        resolve();
      });
      const onReport = (tracker: NodeTracker): void => {
        missing.delete(tracker);
        if (missing.size > 0) return;
        timer.cancel();
        resolve();
      };
      for (const tracker of missing) {
        if (tracker.reportListeners.size === 0) this.#schedule(tracker);
        tracker.reportListeners.add(onReport);
      }
      wake();
    });
  }

  #nodesOf(indexNames: readonly string[]): readonly NodeTracker[] {
    const { trackers, view } = this.#session;
    if (indexNames.length === 0) return [...trackers.values()];
    const nodeIds = new Set<string>();
    for (const name of new Set(indexNames)) {
      const shards = view.state.indices.get(name)?.shards ?? [];
      for (const shard of shards) nodeIds.add(primaryOf(shard)?.nodeId ?? "");
    }
    return [...nodeIds].flatMap((nodeId) => trackers.get(nodeId) ?? []);
  }

  #schedule(tracker: NodeTracker): void {
    const nowMs = this.#session.clock.monotonicMs();
    // The unused rate of one interval allows a burst. Later, the routine probe gets the report.
    const earliestMs = Math.max(this.#busyUntilMs, nowMs - limits.probeIntervalMs);
    const startMs = Math.min(earliestMs, nowMs + limits.probeIntervalMs);
    const shardsCount = tracker.held?.count ?? 0;
    this.#busyUntilMs = startMs + (shardsCount * 1_000) / limits.polledShardsPerSecCount;
    tracker.wantsReport = true;
    tracker.probeAt(Math.max(nowMs, startMs));
  }
}

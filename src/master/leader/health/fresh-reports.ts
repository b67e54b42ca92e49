/** Requests reports outside the routine, for clients that need current document counts. */
import { type ClusterState, primaryOf } from "../../../common/model/model.js";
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
   * after `freshReportWaitMs`. An empty list means all indices. Primaries can move, and nodes can
   * return, during the wait.
   */
  request(indexNames: readonly string[]): Promise<void> {
    const { clock, signal, view, wake } = this.#session;
    const missing = new Set<NodeTracker>();
    const reported = new Set<NodeTracker>();
    let { state } = view;
    return new Promise((resolve) => {
      const finish = (): void => {
        timer.cancel();
        for (const tracker of missing) tracker.reportListeners.delete(onProbeEnd);
        resolve();
      };
      const requestMissing = (): void => {
        for (const tracker of this.#nodesOf(indexNames)) {
          if (signal.aborted || !tracker.liveness.reachable || reported.has(tracker)) continue;
          if (tracker.reportListeners.size === 0) this.#schedule(tracker);
          tracker.reportListeners.add(onProbeEnd);
          missing.add(tracker);
        }
        if (missing.size === 0) finish();
        else wake();
      };
      const onProbeEnd = (tracker: NodeTracker): void => {
        missing.delete(tracker);
        if (tracker.liveness.reachable) reported.add(tracker);
        if (missing.size > 0) return;
        // A copy that has become the primary may have been incomplete in its node's report.
        for (const promoted of this.#promotedSince(state, indexNames)) reported.delete(promoted);
        ({ state } = view);
        requestMissing();
      };
      const timer = clock.after(limits.freshReportWaitMs, finish);
      requestMissing();
    });
  }

  *#promotedSince(before: ClusterState, indexNames: readonly string[]): Generator<NodeTracker> {
    const { trackers, view } = this.#session;
    const { indices } = view.state;
    if (indices === before.indices) return;
    for (const name of indexNames.length === 0 ? indices.keys() : new Set(indexNames)) {
      const oldShards = before.indices.get(name)?.shards;
      const shards = indices.get(name)?.shards;
      if (oldShards === undefined || shards === undefined || oldShards === shards) continue;
      const oldIds = new Set(oldShards.map((shard) => primaryOf(shard)?.allocationId));
      yield* shards
        .flatMap((shard) => primaryOf(shard) ?? [])
        .filter(({ allocationId }) => !oldIds.has(allocationId))
        .flatMap(({ nodeId }) => trackers.get(nodeId) ?? []);
    }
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

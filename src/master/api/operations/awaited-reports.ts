/** Waits for the reports that an adoption needs to choose the newest copy of each shard. */
import { pause } from "../../../common/host/pause.js";
import type { LeaderQueries } from "../../leader/controller.js";
import type { CallContext } from "../call-context.js";
import { LeadershipEndedError } from "../call-errors.js";
import { firstReportRetryMs, firstReportWaitMs } from "../limits.js";
import type { AllocationDeps } from "./allocation-deps.js";

/**
 * Waits briefly for these nodes, or for all nodes if the list is empty. A new leader may not have
 * probed them yet. The wait leaves half of the caller's time for the adoption itself.
 *
 * Returns a function that reads the reports. It treats a node that is still awaited as silent,
 * because the state may not list the dangling copies of that node.
 *
 * @throws LeadershipEndedError, because the end of a leadership discards all reports.
 */
export async function awaitReports(
  nodeIds: readonly string[],
  { deadlineMs, signal }: CallContext,
  deps: AllocationDeps,
): Promise<LeaderQueries["reportedCopies"]> {
  const { clock, controlPlane, leaderQueries } = deps;
  const { epoch } = controlPlane.leader();
  const startMs = clock.monotonicMs();
  const endMs = startMs + Math.min(firstReportWaitMs, (deadlineMs - startMs) / 2);
  const awaited = nodeIds.length > 0 ? nodeIds : controlPlane.local().state.nodes.sortedKeys();
  const pendingIds = (): string[] => awaited.filter((nodeId) => isPending(nodeId, deps));
  while (pendingIds().length > 0 && clock.monotonicMs() < endMs && !signal.aborted) {
    await pause(clock, firstReportRetryMs);
  }
  if (leaderQueries.view() === undefined || controlPlane.leader().epoch !== epoch) {
    throw new LeadershipEndedError();
  }
  const silentIds = new Set(pendingIds());
  return (nodeId, key) =>
    silentIds.has(nodeId) ? undefined : leaderQueries.reportedCopies(nodeId, key);
}

function isPending(nodeId: string, { controlPlane, leaderQueries }: AllocationDeps): boolean {
  const stats = leaderQueries.nodeStats(nodeId);
  if (stats === undefined) return false;
  if (controlPlane.local().state.nodes.get(nodeId)?.status === "healthy") return !stats.isReady;
  return stats.isReachable && leaderQueries.reportedCopies(nodeId, "") === undefined;
}

/** Waits for the reports that an adoption needs to choose the newest copy of each shard. */
import { pause } from "../../../common/host/pause.js";
import type { CallContext } from "../call-context.js";
import { LeadershipEndedError } from "../call-errors.js";
import { firstReportRetryMs, firstReportWaitMs } from "../limits.js";
import type { AllocationDeps } from "./allocation-deps.js";

/**
 * Waits briefly for these nodes, or for all nodes if the list is empty. A new leader may not have
 * probed them yet. The wait leaves half of the caller's time for the adoption itself.
 *
 * @throws LeadershipEndedError, because the end of a leadership discards all reports.
 */
export async function awaitReports(
  nodeIds: readonly string[],
  { deadlineMs, signal }: CallContext,
  deps: AllocationDeps,
): Promise<void> {
  const { clock, controlPlane, leaderQueries } = deps;
  const { epoch } = controlPlane.leader();
  const startMs = clock.monotonicMs();
  const endMs = startMs + Math.min(firstReportWaitMs, (deadlineMs - startMs) / 2);
  const awaited = (): readonly string[] =>
    nodeIds.length > 0 ? nodeIds : controlPlane.local().state.nodes.sortedKeys();
  while (awaited().some((nodeId) => isPending(nodeId, deps)) && !signal.aborted) {
    const leftMs = endMs - clock.monotonicMs();
    if (leftMs <= 0) break;
    await pause(clock, Math.min(firstReportRetryMs, Math.ceil(leftMs)));
  }
  if (leaderQueries.view() === undefined || controlPlane.leader().epoch !== epoch) {
    throw new LeadershipEndedError();
  }
}

/** An adoption finds the copies through the dangling lists, which follow the reports. */
function isPending(nodeId: string, { controlPlane, leaderQueries }: AllocationDeps): boolean {
  const stats = leaderQueries.nodeStats(nodeId);
  if (stats === undefined) return false;
  const { status, dangling = [] } = controlPlane.local().state.nodes.get(nodeId) ?? {};
  // A node that has restarted is unhealthy until its registration is committed.
  const isExpected = status === "healthy" || (status === "unhealthy" && dangling.length > 0);
  if (!isExpected && !stats.isReachable) return false;
  return (
    stats.awaitsDanglingList === true || leaderQueries.reportedCopies(nodeId, "") === undefined
  );
}

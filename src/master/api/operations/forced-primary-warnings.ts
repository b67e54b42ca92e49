/**
 * A stale or empty primary replaces all other copies of its shard. These warnings name each copy
 * that can have other documents, also on a node that is down.
 */
import type { LeaderQueries } from "../../leader/controller.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import type { RequestResult } from "../../placement/assignment/operator-requests.js";
import { holdersOfInSync } from "../../placement/explain/remedies.js";
import { type ClusterState, isActive, type ShardRecord } from "../../../common/model/model.js";
import { parallelCallsCountMax } from "../limits.js";
import type { AllocationDeps } from "./allocation-deps.js";
import { CopyLosses } from "./copy-losses.js";

export async function forcedPrimaryWarnings(
  checked: readonly RequestResult[],
  state: ClusterState,
  { controlPlane, leaderQueries }: Pick<AllocationDeps, "controlPlane" | "leaderQueries">,
): Promise<ReadonlyMap<RequestResult, readonly string[]>> {
  const warnings = new Map<RequestResult, readonly string[]>();
  const losses = new CopyLosses(leaderQueries);
  await forEachLimited(checked, parallelCallsCountMax, async (result) => {
    const { assignment, toNode } = result;
    if (assignment?.action !== "stalePrimary" && assignment?.action !== "emptyPrimary") return;
    const shard = state.indices.get(assignment.indexName)?.shards[assignment.shard];
    if (shard === undefined) return;
    const texts = awayWarnings(shard, { toNode, wallMs: controlPlane.nowMs() }, leaderQueries);
    const copies = await losses.copiesOf(state, assignment);
    const kept = copies.find(
      ({ nodeId }) => assignment.action === "stalePrimary" && nodeId === toNode,
    );
    for (const copy of copies.filter((one) => one !== kept)) {
      const text = await losses.describe(copy, kept);
      if (text !== "") texts.push(`the new primary lacks ${text} on node [${copy.nodeId}]`);
    }
    warnings.set(result, texts);
  });
  return warnings;
}

/** Includes unregistered nodes, because a node that shut down gracefully can return too. */
function awayWarnings(
  shard: ShardRecord,
  { toNode, wallMs }: { readonly toNode: string; readonly wallMs: number },
  queries: Pick<LeaderQueries, "reportedCopies">,
): string[] {
  const completeHolders = holdersOfInSync({ shard });
  const holders = new Set([...shard.copies, ...shard.superseded].map(({ nodeId }) => nodeId));
  return [...holders].flatMap((nodeId) => {
    if (nodeId === "" || nodeId === toNode) return [];
    const copy = shard.copies.find((one) => one.nodeId === nodeId);
    if (copy?.state === "UNASSIGNED" && completeHolders.includes(nodeId)) {
      const gone = ageText(Math.max(0, wallMs - copy.sinceMs));
      return `node [${nodeId}] has a complete copy and can return: it has been gone for ${gone}`;
    }
    if (queries.reportedCopies(nodeId, "") !== undefined) return [];
    return copy !== undefined && isActive(copy)
      ? `node [${nodeId}] does not respond, and an unknown part of its documents is lost`
      : `node [${nodeId}] does not respond, and its copy will be replaced even if it is newer`;
  });
}

function ageText(ms: number): string {
  const units = [
    [86_400_000, "days"],
    [3_600_000, "h"],
    [60_000, "min"],
  ] as const;
  const [size, unit] = units.find(([one]) => ms >= 2 * one) ?? [1_000, "s"];
  return `${String(Math.round(ms / size))} ${unit}`;
}

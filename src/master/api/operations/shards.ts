/**
 * Handlers of AllocateShard and RebalanceShards, which place copies on request, and of the reports
 * from data nodes that a copy has started or failed.
 */
import {
  type PlacementResponse,
  type PlacementRequest,
  planPlacement,
} from "../../placement/assignment/operator-requests.js";
import { hasErrorCode, MasterError } from "../../../common/base/errors.js";
import type { HandlerRequest, HandlerResponse } from "../../../common/net/protocol/methods.js";
import { allocateAttemptsMax } from "../limits.js";
import type { CallContext } from "../call-context.js";
import {
  indexNotFound,
  requireCount,
  requireFewIndexNames,
  requireNode,
  requireText,
  toAllocation,
} from "./convert.js";
import { type WriteDeps, writeOptions } from "./indices.js";
import type { AllocationDeps } from "./allocation-deps.js";
import type { AtLeader, LeaderContext } from "./leader-calls.js";
import type { ReportingProcess, ShardFailedItem } from "../../state/commands/shard-reports.js";
import {
  type ClusterState,
  isActive,
  primaryOf,
  type ShardCopy,
  type ShardRecord,
} from "../../../common/model/model.js";
import { notLeaderError } from "../call-errors.js";
import { manualReason, operatorCommand } from "./reroute.js";
import { shardText } from "../words.js";

/** Succeeds even if the leader has already placed the copy. */
export async function allocateShard(
  request: HandlerRequest<"AllocateShard">,
  context: CallContext,
  deps: AllocationDeps,
): Promise<HandlerResponse<"AllocateShard">> {
  const requested: PlacementRequest = {
    indexName: requireText(request.index_name, "index_name"),
    shard: requireCount(request.shard_id, "shard_id"),
    primary: request.is_primary,
    preferredNodeId: request.preferred_node_id,
  };
  const serve = (leader: LeaderContext): Promise<HandlerResponse<"AllocateShard">> =>
    placeShard(requested, { leader, context }, deps);
  return deps.leaderCalls.run({ method: "AllocateShard", request, context, serve });
}

/** Plans again if the shard changes before the assignment is committed. */
async function placeShard(
  requested: PlacementRequest,
  at: AtLeader,
  deps: AllocationDeps,
): Promise<HandlerResponse<"AllocateShard">> {
  const { context } = at;
  let leader: LeaderContext | undefined = at.leader;
  for (let attempt = 1; leader !== undefined; attempt += 1) {
    const response = requirePlacement(leader, requested, deps.newId);
    if (response.kind === "assigned") {
      const { copy } = response;
      return { acknowledged: true, node_id: copy.nodeId, allocation: toAllocation(copy) };
    }
    try {
      return await assign(response, context, deps);
    } catch (thrown) {
      if (attempt >= allocateAttemptsMax || !hasErrorCode(thrown, "version_conflict")) throw thrown;
    }
    leader = await deps.leaderCalls.leader(context);
  }
  throw notLeaderError();
}

/** Returns the moves that balance the cluster and, unless this is a dry run, starts them. */
export async function rebalanceShards(
  request: HandlerRequest<"RebalanceShards">,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"RebalanceShards">> {
  const names = request.index_names;
  requireFewIndexNames(names);
  const { state } = await deps.reader.read("linearizable", context);
  for (const name of names) {
    if (!state.indices.has(name)) throw indexNotFound(name);
  }
  let moves = await deps.whatIf.rebalance({ state, indexNames: names }, context.signal);
  if (!request.dry_run && moves.length > 0) {
    const assignments = moves.map(({ order }) => ({ ...order, allocationId: deps.newId() }));
    const command = operatorCommand(assignments, { reason: "rebalance ordered" });
    const { items } = await deps.writer.write(command, writeOptions(context));
    // Shards that have changed in the meantime are not moved.
    moves = moves.filter((_move, at) => items[at]?.ok === true);
  }
  return {
    relocations: moves.map(({ fromNode, order }) => ({
      index_name: order.indexName,
      shard_id: order.shard,
      from_node: fromNode,
      to_node: order.nodeId,
    })),
  };
}

function requirePlacement(
  leader: LeaderContext,
  requested: PlacementRequest,
  newId: () => string,
): Exclude<PlacementResponse, { kind: "not_found" | "refused" }> {
  const { state } = leader.view;
  if (!state.indices.has(requested.indexName)) throw indexNotFound(requested.indexName);
  if (requested.preferredNodeId !== "") requireNode(state, requested.preferredNodeId);
  const response = preferredOrBest(leader, requested, newId);
  const shard = shardText(requested.indexName, requested.shard);
  switch (response.kind) {
    case "not_found":
      throw new MasterError("shard_not_found", `${shard} not found: ${response.text}`);
    case "refused": {
      const { text, code } = response.decision;
      throw new MasterError("wrong_state", `${shard} cannot be placed: ${text}`, { why: code });
    }
    case "assign":
    case "assigned":
      return response;
  }
}

/**
 * Plans the placement on the preferred node, or without a preference if that node cannot take the
 * copy or the copy is already on another node.
 */
function preferredOrBest(
  leader: LeaderContext,
  requested: PlacementRequest,
  newId: () => string,
): PlacementResponse {
  const response = planPlacement(leader, requested, newId);
  const isMove = response.kind === "assign" && response.assignment.action === "relocate";
  if (requested.preferredNodeId === "" || (response.kind !== "refused" && !isMove)) return response;
  return planPlacement(leader, { ...requested, preferredNodeId: "" }, newId);
}

async function assign(
  response: Extract<PlacementResponse, { kind: "assign" }>,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"AllocateShard">> {
  const { assignment, nodeId } = response;
  const command = operatorCommand([assignment], { reason: manualReason });
  await deps.writer.writeItem(command, writeOptions(context));
  // "resume" reuses an in-sync copy on a node that has returned, so no recovery is needed.
  const state = assignment.action === "resume" ? "STARTED" : "INITIALIZING";
  return {
    acknowledged: true,
    node_id: nodeId,
    allocation: { node_id: nodeId, state: `SHARD_STATE_${state}` },
  };
}

interface Report {
  readonly nodeId: string;
  readonly indexName: string;
  readonly indexUuid: string;
  readonly shard: number;
  readonly allocationId: string;
  readonly process?: ReportingProcess;
}

/** Responds only after the start of the copy is committed, so that later reads show it. */
export async function reportShardStarted(
  request: HandlerRequest<"ReportShardStarted">,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"ReportShardStarted">> {
  const { nodeId, ...report } = reportOf(request);
  const primaryTerm = requireCount(request.primary_term, "primary_term");
  const check = (state: ClusterState): void => {
    requireHolderOrPrimary(state, { nodeId, ...report });
  };
  const { version } = await deps.writer.writeItem(
    { kind: "shard.started", items: [{ ...report, primaryTerm }] },
    writeOptions(context),
    check,
  );
  return { acknowledged: true, cluster_version: version };
}

/** The node of the copy or the node of the shard's primary can report the failure. */
export async function reportShardFailed(
  request: HandlerRequest<"ReportShardFailed">,
  context: CallContext,
  deps: WriteDeps,
): Promise<HandlerResponse<"ReportShardFailed">> {
  const { nodeId, ...report } = reportOf(request);
  const primaryId = request.primary_allocation_id;
  let item: Pick<ShardFailedItem, "reason" | "byPrimary">;
  let check: ((state: ClusterState) => void) | undefined;
  if (primaryId === undefined) {
    // The copy's own node reports the failure.
    const { state } = await deps.reader.read("linearizable", context);
    item = { reason: failureReason(state, { nodeId, ...report }) };
  } else {
    const allocationId = requireText(primaryId, "primary_allocation_id");
    const primaryTerm = requireCount(request.primary_term ?? 0, "primary_term");
    check = (state) => {
      requireHolder(state, { ...report, nodeId, allocationId });
    };
    item = { reason: "primary_failed", byPrimary: { allocationId, primaryTerm } };
  }
  const { version } = await deps.writer.writeItem(
    { kind: "shard.failed", epoch: 0, items: [{ ...report, detail: request.detail, ...item }] },
    writeOptions(context),
    check,
  );
  return { acknowledged: true, cluster_version: version };
}

/**
 * Returns the reason for a failure that the copy's own node reports. For an active copy, the
 * failure means that its documents are lost (`copy_missing`). For any other copy, it means that the
 * copy could not be built (`allocation_failed`).
 */
function failureReason(state: ClusterState, report: Report): "allocation_failed" | "copy_missing" {
  const copy = requireHolder(state, report);
  return copy !== undefined && isActive(copy) ? "copy_missing" : "allocation_failed";
}

function requireHolder(state: ClusterState, report: Report): ShardCopy | undefined {
  const copy = reportedCopy(state, report);
  if (copy === undefined || copy.nodeId === report.nodeId) return copy;
  throw wrongReporterError(report, [copy.nodeId]);
}

function requireHolderOrPrimary(state: ClusterState, report: Report): void {
  const holder = reportedCopy(state, report)?.nodeId;
  if (holder === undefined || holder === report.nodeId) return;
  const shard = shardOf(state, report);
  const primary = shard === undefined ? undefined : primaryOf(shard);
  const isPrimaryActive = primary !== undefined && isActive(primary);
  if (isPrimaryActive && primary.nodeId === report.nodeId) return;
  throw wrongReporterError(report, isPrimaryActive ? [holder, primary.nodeId] : [holder]);
}

/** @throws MasterError if the node that reports is not registered. */
function reportedCopy(state: ClusterState, report: Report): ShardCopy | undefined {
  const { nodeId, allocationId } = report;
  if (!state.nodes.has(nodeId)) {
    const text = `node [${nodeId}] is not registered; it must register before it reports shards`;
    throw new MasterError("node_not_found", text, { nodeId });
  }
  return shardOf(state, report)?.copies.find((copy) => copy.allocationId === allocationId);
}

function shardOf(state: ClusterState, report: Report): ShardRecord | undefined {
  const index = state.indices.get(report.indexName);
  return index?.uuid === report.indexUuid ? index.shards[report.shard] : undefined;
}

function wrongReporterError(
  { nodeId, allocationId }: Report,
  nodeIds: readonly string[],
): MasterError {
  const who = [...new Set(nodeIds)].map((id) => `[${id}]`).join(" or ");
  const text = `node [${nodeId}] may not report copy ${allocationId}: only node ${who} may`;
  return new MasterError("wrong_state", text, { nodeId });
}

function reportOf(
  request: HandlerRequest<"ReportShardStarted"> | HandlerRequest<"ReportShardFailed">,
): Report {
  const nodeId = requireText(request.node_id, "node_id");
  const processUuid = request.process_uuid ?? "";
  return {
    nodeId,
    indexName: requireText(request.index_name, "index_name"),
    indexUuid: requireText(request.index_uuid, "index_uuid"),
    shard: requireCount(request.shard_id, "shard_id"),
    allocationId: requireText(request.allocation_id, "allocation_id"),
    ...(processUuid === "" ? {} : { process: { nodeId, processUuid } }),
  };
}

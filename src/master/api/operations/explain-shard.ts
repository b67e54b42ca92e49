/**
 * Handlers of ExplainShard, which explains where the copies of a shard are and why, and
 * SafeToRestart, which lists the nodes that can be stopped. Both run the placement rules on the
 * leader and change nothing. A slot is the number that identifies a copy within its shard.
 */
import { adviseInSteps } from "../../placement/explain/advice.js";
import {
  type CopyExplanation,
  type NextStep,
  type NodeExplanation,
  type ShardExplanation,
  explainShardInSteps,
} from "../../placement/explain/explain.js";
import { type ShardAtRisk, checkRestartInSteps } from "../../placement/explain/safe-to-restart.js";
import type { ClusterView } from "../../placement/view/cluster-view.js";
import { rankForForcing } from "../../placement/view/copy-choice.js";
import { counted } from "../../../common/base/counted.js";
import { MasterError } from "../../../common/base/errors.js";
import { sortedStrings } from "../../../common/base/sorted.js";
import type { CopyExplanation__Output as CopyMessage } from "../../../common/generated/quidditch/master/CopyExplanation.js";
import type { NextStep__Output as NextStepMessage } from "../../../common/generated/quidditch/master/NextStep.js";
import type { NodeExplanation__Output as NodeMessage } from "../../../common/generated/quidditch/master/NodeExplanation.js";
import type { ShardAtRisk as ShardAtRiskMessage } from "../../../common/generated/quidditch/master/ShardAtRisk.js";
import type { LeaderQueries } from "../../leader/controller.js";
import type {
  HandlerRequest,
  HandlerResponse,
  ResponseOf,
} from "../../../common/net/protocol/methods.js";
import {
  explainedNodesDefault,
  explainedNodesMax,
  explainedRowsMax,
  nodesPerRequestMax,
} from "../limits.js";
import {
  requireShard,
  type ShardName,
  spanMs,
  toAdvice,
  toDecision,
  toLoad,
} from "./allocation-convert.js";
import type { AllocationDeps } from "./allocation-deps.js";
import type { AtLeader } from "./leader-calls.js";
import { requireCount, requireNode } from "./convert.js";
import { Slicer } from "../slicer.js";
import type { ClusterState } from "../../../common/model/model.js";
import type { UnservedCopy__Output as UnservedCopy } from "../../../common/generated/quidditch/master/UnservedCopy.js";
import { shardText } from "../words.js";
import { CopyLosses } from "./copy-losses.js";
import { primaryAmong } from "./node-queries.js";

interface ExplainDeps extends Pick<AllocationDeps, "clock"> {
  readonly leaderQueries: Pick<LeaderQueries, "reportedCopies" | "clientOf">;
}

export async function explainShard(
  request: HandlerRequest<"ExplainShard">,
  { leader }: Pick<AtLeader, "leader">,
  { clock, leaderQueries }: ExplainDeps,
): Promise<ResponseOf<"ExplainShard">> {
  const { view, leaderStats, moves } = leader;
  const { version } = view.state;
  const { slot } = request;
  const named = request.index_name === "" ? mostUrgent(view) : requestedShard(request);
  const { copies } = requireShard(view.state.indices, named).shard;
  const ref = slot === undefined ? named : { ...named, slot: requireCount(slot, "slot") };
  const nodesMax = nodesPerCopyOf(request.nodes_max, slot === undefined ? copies.length : 1);
  const slicer = new Slicer(clock);
  const options = { plan: moves, nodesMax };
  const explanation = await slicer.runAll(explainShardInSteps(view, leaderStats, ref, options));
  if (explanation === undefined) {
    const shard = shardText(named.indexName, named.shard);
    throw new MasterError("shard_not_found", `${shard} has no copy in slot ${String(slot)}`);
  }
  const advice = await slicer.runAll(adviseInSteps(view, leaderStats, ref));
  const { shard } = explanation;
  return {
    index_name: explanation.indexName,
    index_uuid: explanation.indexUuid,
    shard_id: shard.number,
    primary_term: shard.primaryTerm,
    in_sync: [...shard.inSync],
    primary_node: explanation.primaryNode,
    copies: explanation.copies.map((copy) => toCopy(copy, leaderStats.nowMs)),
    advice: advice === undefined ? null : toAdvice(advice, named, leaderStats.nowMs),
    cluster_version: version,
    unserved: await danglingCopies(explanation, view.state, leaderQueries),
  };
}

export async function safeToRestart(
  request: HandlerRequest<"SafeToRestart">,
  { leader }: AtLeader,
  { clock }: Pick<AllocationDeps, "clock">,
): Promise<HandlerResponse<"SafeToRestart">> {
  const { view, leaderStats } = leader;
  const { version } = view.state;
  const names = request.node_ids;
  if (names.length > nodesPerRequestMax) {
    const text = `node_ids has ${counted(names.length, "name")}, the limit is`;
    throw new MasterError("invalid_argument", `${text} ${String(nodesPerRequestMax)}`);
  }
  for (const nodeId of names) requireNode(view.state, nodeId);
  const candidates = names.length === 0 ? undefined : sortedStrings(new Set(names));
  const advice = await new Slicer(clock).runAll(checkRestartInSteps(view, leaderStats, candidates));
  return {
    together: [...advice.together],
    is_largest: advice.isLargest,
    nodes: advice.nodes.map((node) => ({
      node_id: node.nodeId,
      is_safe: node.isSafe,
      why: node.why,
      shards_at_risk: node.shardsAtRisk.map(toAtRisk),
      shards_at_risk_count: node.shardsAtRiskCount,
      has_replicated_risk: node.hasReplicatedRisk === true,
      opening_node_id: node.openingNodeId ?? "",
      ...(node.waitMs === undefined ? {} : { wait_ms: Math.ceil(node.waitMs) }),
    })),
    already_down: advice.alreadyDown.map(toAtRisk),
    already_down_count: advice.alreadyDownCount,
    opening_node_id: advice.openingNodeId ?? "",
    cluster_version: version,
  };
}

function requestedShard(request: HandlerRequest<"ExplainShard">): ShardName {
  return { indexName: request.index_name, shard: requireCount(request.shard_id, "shard_id") };
}

/**
 * Picks a shard with an unassigned copy, preferably one without a primary. It takes the first by
 * name, so that repeated calls return the same shard.
 */
function mostUrgent(view: ClusterView): ShardName {
  const [first = ""] = sortedStrings(view.pending.mostUrgent(explainedRowsMax));
  const place = view.place(first);
  if (place === undefined) {
    throw new MasterError("shard_not_found", "no copy is unassigned; name an index and a shard");
  }
  return { indexName: place.index.name, shard: place.shard.number };
}

function nodesPerCopyOf(requested: number, copiesCount: number): number {
  const given = requireCount(requested, "nodes_max");
  const perCopy = given === 0 ? explainedNodesDefault : Math.min(given, explainedNodesMax);
  return Math.min(perCopy, Math.max(1, Math.floor(explainedRowsMax / Math.max(1, copiesCount))));
}

function toCopy(explained: CopyExplanation, nowMs: number): CopyMessage {
  const { copy, waiting, remain, nodes, nodesCount } = explained;
  return {
    slot: copy.slot,
    is_primary: copy.role === "primary",
    state: `SHARD_STATE_${copy.state}`,
    node_id: copy.nodeId,
    allocation_id: copy.allocationId,
    is_in_sync: explained.isInSync,
    waiting:
      waiting === undefined
        ? null
        : {
            reason: waiting.reason,
            since_ms: waiting.sinceMs,
            failed_attempts: waiting.failedAttempts,
            detail: waiting.detail,
            ...(waiting.nextTryAtMs === undefined
              ? {}
              : { next_try_in_ms: spanMs(waiting.nextTryAtMs, nowMs) }),
          },
    anywhere: toDecision(explained.anywhere, nowMs),
    remain: remain === undefined ? null : toDecision(remain, nowMs),
    next: toNext(explained.next, nowMs),
    nodes: nodes.map((node) => toNode(node, nowMs)),
    nodes_omitted_count: nodesCount - nodes.length,
  };
}

function toNext(next: NextStep, nowMs: number): NextStepMessage {
  return {
    kind: next.kind,
    node_id: "nodeId" in next ? next.nodeId : "",
    cause: "cause" in next ? next.cause : "",
    why: "why" in next ? toDecision(next.why, nowMs) : null,
  };
}

function toNode(
  { nodeId, decision, answers, weights }: NodeExplanation,
  nowMs: number,
): NodeMessage {
  const { cpuLoad, bytes } = weights;
  return {
    node_id: nodeId,
    decision: toDecision(decision, nowMs),
    answers: answers.map((one) => toDecision(one.decision, nowMs, one.decider)),
    weights: {
      copies: weights.copies,
      index_copies: weights.indexCopies,
      primaries: weights.primaries,
      index_primaries: weights.indexPrimaries,
      ...(bytes === undefined ? {} : { bytes }),
      ...(cpuLoad && toLoad(cpuLoad)),
      cost: weights.cost,
      rank: weights.rank,
    },
  };
}

function toAtRisk({ indexName, shard, why }: ShardAtRisk): ShardAtRiskMessage {
  return { index_name: indexName, shard_id: shard, why };
}

/**
 * Returns dangling copies of the shard, sorted by node. The cluster replaced them while their nodes
 * were down, for example after a restore from a backup. Only an operator can decide which copy to
 * use.
 */
async function danglingCopies(
  { indexName, indexUuid, shard: { number: shard } }: ShardExplanation,
  state: ClusterState,
  queries: ExplainDeps["leaderQueries"],
): Promise<UnservedCopy[]> {
  const holders = [...state.nodes.values()].filter(({ dangling }) =>
    dangling.some((one) => one.indexUuid === indexUuid && one.shard === shard),
  );
  const ids = holders.map(({ nodeId }) => nodeId).sort();
  if (ids.length === 0) return [];
  const losses = new CopyLosses(queries);
  const copies = await losses.copiesOf(state, { indexName, indexUuid, shard });
  const primary = primaryAmong(state, indexName, copies);
  const [newest] = rankForForcing(copies);
  const describe = async (nodeId: string): Promise<UnservedCopy> => {
    const copy = copies.find((one) => one.nodeId === nodeId);
    const counts = {
      node_id: nodeId,
      ...(copy && { docs_count: copy.docsCount }),
      ...(primary && { primary_docs_count: primary.docsCount }),
    };
    if (copy === undefined) return counts;
    if (primary === undefined) return { ...counts, is_newest: nodeId === newest?.nodeId };
    const [own, primaryOwn] = await Promise.all([
      losses.describe(copy, primary),
      losses.describe(primary, copy),
    ]);
    return { ...counts, own_text: own, primary_own_text: primaryOwn };
  };
  return Promise.all(ids.map(describe));
}

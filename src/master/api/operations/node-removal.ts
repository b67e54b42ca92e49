/** Handler of RemoveNode, with which an operator declares that a node will not return. */
import { MasterError } from "../../../common/base/errors.js";
import type { Command } from "../../state/commands.js";
import type { ClusterState, NodeRecord } from "../../../common/model/model.js";
import { isEnabled } from "../../state/versions.js";
import type { ClusterView } from "../../placement/view/cluster-view.js";
import type { HandlerRequest, HandlerResponse } from "../../../common/net/protocol/methods.js";
import { requireText } from "./convert.js";
import { writeOptions } from "./indices.js";
import type { AtLeader } from "./leader-calls.js";
import type { AllocationDeps } from "./allocation-deps.js";
import { type LastCopy, lostWithout } from "../../placement/explain/last-copies.js";

const namedShardsMax = 10;

/** Removes a lost or stopped node, unless it responds or has the last in-sync copy of a shard. */
export async function removeNode(
  request: HandlerRequest<"RemoveNode">,
  { context, leader }: AtLeader,
  deps: AllocationDeps,
): Promise<HandlerResponse<"RemoveNode">> {
  const nodeId = requireText(request.node_id, "node_id");
  const { state } = leader.view;
  const node = state.nodes.get(nodeId);
  if (node === undefined && !isKnownAsStopped(leader.view, nodeId)) {
    const text = `node not found: ${nodeId}; 'node list' shows the registered nodes`;
    throw new MasterError("node_not_found", text, { nodeId });
  }
  if (node !== undefined) requireOffline(node);
  const isReliable = (id: string): boolean => state.nodes.has(id);
  const lastCopies = lostWithout(leader, { nodeIds: new Set([nodeId]), isReliable });
  requireNoLastCopy(lastCopies, nodeId);
  if (await deps.nodeReports.responds(nodeId))
    throw stillAliveError(nodeId, "it responds at its address");
  const command = removalOf(state, nodeId);
  const { version } = await deps.writer.write(command, writeOptions(context));
  const fields = { event: "node-removed", nodeId, origin: context.origin };
  deps.log.info(fields, "a node was removed by an operator");
  const warnings = [...new Set(lastCopies.map(removalWarning))].slice(0, namedShardsMax);
  return { cluster_version: version, warnings };
}

/** A node that stopped in an older feature version has no record, but its copies may name it. */
function isKnownAsStopped(view: ClusterView, nodeId: string): boolean {
  if (!isEnabled(view.state, "absences")) return false;
  const { returning, superseded, deleted } = view.load(nodeId);
  const isNamed = returning.size + superseded.size + deleted.size > 0;
  const cause = view.state.absences.get(nodeId)?.cause;
  return cause === undefined ? isNamed : cause === "stopped";
}

function removalOf(state: ClusterState, nodeId: string): Command {
  const { incarnation = 0, processUuid = "" } = state.nodes.get(nodeId) ?? {};
  if (isEnabled(state, "absences")) return { kind: "node.remove", nodeId, incarnation };
  return {
    kind: "node.unregister",
    nodeId,
    ...(processUuid === "" ? {} : { processUuid }),
    ...(isEnabled(state, "unregisterOne") ? { incarnation } : {}),
  };
}

/**
 * Rejects the removal of a data node that is not offline. The leader does not monitor nodes of
 * other types, so their status is not checked.
 */
function requireOffline({ nodeId, nodeType, status }: NodeRecord): void {
  if (nodeType !== "data" || status === "offline") return;
  throw stillAliveError(nodeId, `it is ${status}, not offline`);
}

function stillAliveError(nodeId: string, how: string): MasterError {
  const text = `node [${nodeId}] may still be running: ${how}; stop it first, and try again in a moment`;
  return new MasterError("wrong_state", text, { nodeId });
}

/**
 * Rejects the removal of a node that has the last in-sync (complete) copy of a shard, because the
 * cluster would forget where that copy is.
 */
function requireNoLastCopy(lastCopies: readonly LastCopy[], nodeId: string): void {
  const shards = lastCopies
    .filter(({ isDeleted, isOutdated }) => !isDeleted && !isOutdated)
    .map(({ indexName, shard }) => `[${indexName}][${String(shard)}]`);
  if (shards.length === 0) return;
  const named = shards.sort().slice(0, namedShardsMax).join(", ");
  const rest = shards.length - namedShardsMax;
  const more = rest > 0 ? ` and ${String(rest)} more` : "";
  const text =
    `node [${nodeId}] has the only complete copy of ${named}${more}; start it again, or accept ` +
    "data loss: delete the index, or see 'shard allocate-stale-primary --help'";
  throw new MasterError("wrong_state", text, { nodeId, shardsCount: shards.length });
}

function removalWarning({ indexName, isDeleted, isDangling }: LastCopy): string {
  if (isDangling) {
    return `the node has a dangling shard of [${indexName}], with documents that may exist nowhere else: keep its disk`;
  }
  return isDeleted
    ? `the node had the last copy of a shard of the deleted index [${indexName}], so a restore of that index would be incomplete`
    : `the node has an outdated copy of a shard of [${indexName}], which has no complete copy now: keep its disk`;
}

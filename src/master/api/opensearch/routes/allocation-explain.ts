/**
 * `/_cluster/allocation/explain`: explains why a copy is on its node or unassigned. This file
 * converts the result of the gRPC call `ExplainShard` to OpenSearch's format. In that result,
 * `anywhere` is the allocator's decision that applies to all nodes, `remain` its decision about
 * staying on the current node, and `next` its next action.
 */
import { hasErrorCode, MasterError } from "../../../../common/base/errors.js";
import { allocationSettings } from "../../../state/settings/allocation-settings.js";
import { massLossDelayMs } from "../../../state/nodes/mass-loss.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { clusterSettings } from "../../../../common/model/settings-table.js";
import type { AllocationDecision__Output } from "../../../../common/generated/quidditch/master/AllocationDecision.js";
import type { CopyExplanation__Output } from "../../../../common/generated/quidditch/master/CopyExplanation.js";
import type { ExplainShardResponse__Output } from "../../../../common/generated/quidditch/master/ExplainShardResponse.js";
import type { NodeExplanation__Output } from "../../../../common/generated/quidditch/master/NodeExplanation.js";
import { bodyFields, flagField, integerField, textField } from "../requests/content-fields.js";
import { shownDeciders, decisionWordOf, rebalanceDeciderOf } from "../responses/deciders.js";
import { RestError } from "../../../../common/rest/errors.js";
import type { NodeStatsById } from "../../rest/stats.js";
import { attributesOf, knownNodes, soleNode, type ListedNode } from "../responses/node-list.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import {
  readRoute,
  type ApiRoute,
  type HttpDeps,
  type ReadRequest,
  type RouteResponse,
} from "../../rest/route.js";
import {
  count,
  flag,
  listOf,
  object,
  open,
  optionalBody,
  responseBody,
  text,
} from "../../rest/schema.js";
import { missingIndex, missingShard } from "../responses/shard-errors.js";
import { reasonNames } from "../responses/shard-routing.js";

export const allocationExplainRoutes: readonly ApiRoute[] = [
  readRoute({
    methods: ["GET", "POST"],
    paths: ["/_cluster/allocation/explain"],
    summary: "Explain the allocation of a shard copy. Default: any unassigned copy",
    parameters: ["include_yes_decisions", "include_disk_info"],
    body: optionalBody(
      object({
        "index?": text,
        "shard?": { anyOf: [count, text] },
        "primary?": flag,
        "current_node?": text,
      }),
    ),
    response: responseBody(
      "Explanation",
      object({
        index: text,
        shard: count,
        primary: flag,
        current_state: text,
        "unassigned_info?": open,
        "can_allocate?": text,
        "allocate_explanation?": text,
        "current_node?": open,
        "explanation?": text,
        "can_remain_on_current_node?": text,
        "move_explanation?": text,
        "target_node?": open,
        "node_allocation_decisions?": listOf(
          object({
            node_id: text,
            node_name: text,
            node_decision: text,
            "deciders?": listOf(open),
          }),
        ),
      }),
    ),
    respond: explain,
  }),
];

interface RequestedCopy {
  readonly index: string;
  readonly shard: number;
  readonly isPrimary: boolean;
  readonly node: string | undefined;
}

async function explain(request: ReadRequest, deps: HttpDeps): Promise<RouteResponse> {
  const { query, context, view } = request;
  const requested = requestedCopy(request.body);
  if (requested !== undefined) requireShard(requested, view.state);
  const listed = knownNodes(view, deps);
  const node =
    requested?.node === undefined
      ? undefined
      : (await request.slicer.runAll(soleNode(listed, requested.node))).id;
  const message = requested && { index_name: requested.index, shard_id: requested.shard };
  const explained = await deps.api
    .call("ExplainShard", message ?? {}, context)
    .catch((thrown: unknown) => {
      if (requested !== undefined || !hasErrorCode(thrown, "shard_not_found")) throw thrown;
      const text =
        "unable to find any unassigned shards to explain: " +
        "to explain an assigned one, name [index], [shard] and [primary] in the body";
      throw new MasterError("invalid_argument", text);
    });
  const copy = copyOf(explained, requested && { ...requested, node });
  const nodes = new Map(listed.map((one) => [one.id, one]));
  const stats = flagOf(query, "include_disk_info") ? await deps.stats.nodes(context) : undefined;
  const withYes = flagOf(query, "include_yes_decisions");
  const explainContext = { state: view.state, explained, nodes, withYes };
  return {
    body: {
      ...(requested === undefined
        ? { note: "No shard was specified in the explain API request" }
        : {}),
      index: explained.index_name,
      shard: explained.shard_id,
      primary: copy.is_primary,
      current_state: copy.state.replace("SHARD_STATE_", "").toLowerCase(),
      ...(copy.state === "SHARD_STATE_UNASSIGNED"
        ? unassignedInfoBody(copy)
        : { current_node: currentNodeBody(copy, nodes.get(copy.node_id)) }),
      ...(stats === undefined ? {} : { cluster_info: clusterInfoBody(stats) }),
      ...(copy.state === "SHARD_STATE_UNASSIGNED"
        ? unassignedBody(copy, explainContext)
        : copy.state === "SHARD_STATE_STARTED"
          ? startedBody(copy, explainContext)
          : { explanation: "the copy is being created or moved; wait until this is finished" }),
    },
  };
}

interface ExplainContext {
  readonly state: ClusterState;
  readonly explained: ExplainShardResponse__Output;
  readonly nodes: ReadonlyMap<string, ListedNode>;
  readonly withYes: boolean;
}

/** Returns undefined if the body names no copy. @throws RestError */
function requestedCopy(body: unknown): RequestedCopy | undefined {
  if (body === undefined) return undefined;
  const fields = bodyFields(body, ["index", "shard", "primary", "current_node"]);
  const index = textField(fields["index"], "index");
  const shard = integerField(fields["shard"], "shard");
  const isPrimary = flagField(fields["primary"], "primary");
  const node = textField(fields["current_node"], "current_node");
  if (index !== undefined && shard !== undefined && isPrimary !== undefined) {
    return { index, shard, isPrimary, node };
  }
  const given = { index, shard, primary: isPrimary };
  const missing = Object.entries(given).flatMap(([name, value]) =>
    value === undefined ? [name] : [],
  );
  if (missing.length === 3 && node === undefined) return undefined;
  const problems = missing.map((name, at) => `${String(at + 1)}: ${name} must be specified;`);
  const text = `Validation Failed: ${problems.join("")}`;
  throw new RestError(400, "action_request_validation_exception", text);
}

/** `index` must be the exact name of an index, not an alias or a pattern. @throws RestError */
function requireShard({ index, shard }: RequestedCopy, { indices }: ClusterState): void {
  const record = indices.get(index);
  if (record === undefined) throw missingIndex(index);
  if (record.shards[shard] === undefined) throw missingShard(record, shard);
}

/**
 * Selects the copy to explain, and prefers an unassigned one if several match. If the client named
 * no copy, prefers an unassigned primary to an unassigned replica.
 */
function copyOf(
  { copies, index_name: index, shard_id: shard }: ExplainShardResponse__Output,
  requested: RequestedCopy | undefined,
): CopyExplanation__Output {
  const isUnassigned = ({ state }: CopyExplanation__Output): boolean =>
    state === "SHARD_STATE_UNASSIGNED";
  if (requested === undefined) {
    const unassigned = copies.filter(isUnassigned);
    const found = unassigned.find((copy) => copy.is_primary) ?? unassigned[0];
    if (found !== undefined) return found;
  }
  const matching = copies.filter(
    (copy) =>
      copy.is_primary === requested?.isPrimary && (requested.node ?? copy.node_id) === copy.node_id,
  );
  const found = matching.find(isUnassigned) ?? matching[0];
  if (found !== undefined) return found;
  const kind = requested?.isPrimary === true ? "primary" : "replica";
  const where = requested?.node === undefined ? "" : ` on node [${requested.node}]`;
  const text = `unable to find any shards to explain: [${index}][${String(shard)}] has no ${kind}${where}`;
  throw new MasterError("invalid_argument", text);
}

function clusterInfoBody(stats: NodeStatsById): object {
  const disks = [...stats].flatMap(([nodeId, node]) => {
    const { disk_total_bytes: total = 0, disk_used_bytes: used = 0 } = node;
    if (total === 0) return [];
    const disk = {
      path: "",
      total_bytes: total,
      used_bytes: used,
      free_bytes: total - used,
      free_disk_percent: (100 * (total - used)) / total,
      used_disk_percent: (100 * used) / total,
    };
    const body = { node_name: nodeId, least_available: disk, most_available: disk };
    return [[nodeId, body] as const];
  });
  return { nodes: Object.fromEntries(disks), shard_sizes: {}, shard_paths: {}, reserved_sizes: [] };
}

const canAllocateByCode: Readonly<Record<string, string>> = {
  delayed: "allocation_delayed",
  no_valid_copy: "no_valid_shard_copy",
  throttled: "throttled",
  node_not_reported: "awaiting_info",
};

function canAllocateValue({ next, anywhere: copyDecision }: CopyExplanation__Output): string {
  if (next?.kind !== "wait") return "yes";
  return canAllocateByCode[(next.why ?? copyDecision)?.code ?? ""] ?? "no";
}

function unassignedInfoBody(copy: CopyExplanation__Output): object {
  if (copy.waiting === null) return {};
  const { reason, since_ms: sinceMs, failed_attempts: attempts, detail } = copy.waiting;
  const verdict = canAllocateValue(copy);
  const info = {
    reason: (reasonNames as Readonly<Record<string, string>>)[reason] ?? reason.toUpperCase(),
    at: new Date(sinceMs).toISOString(),
    ...(attempts > 0 ? { failed_allocation_attempts: attempts } : {}),
    ...(detail === "" ? {} : { details: detail }),
    last_allocation_status: verdict === "yes" || !copy.is_primary ? "no_attempt" : verdict,
  };
  return { unassigned_info: info };
}

function unassignedBody(copy: CopyExplanation__Output, explainContext: ExplainContext): object {
  const { waiting, next, anywhere: copyDecision } = copy;
  const { state, explained, nodes } = explainContext;
  const verdict = canAllocateValue(copy);
  const texts = [(next?.why ?? copyDecision)?.text, explained.advice?.text];
  const reasons = texts.filter((text) => text !== undefined && text !== "");
  const isDelayed = verdict === "allocation_delayed";
  const index = state.indices.get(explained.index_name);
  // Each node also lists the decision that applies to all nodes, unless that decision is a delay.
  const shared = isDelayed || copyDecision === null ? [] : [copyDecision];
  return {
    can_allocate: verdict,
    allocate_explanation: reasons.length === 0 ? "can allocate the shard" : reasons.join("; "),
    ...targetBody(copy, nodes),
    ...(isDelayed && {
      configured_delay_in_millis:
        copyDecision?.setting === clusterSettings.massLossDelay.key
          ? massLossDelayMs(state.settings)
          : (index?.settings.delayedTimeoutMs ?? 0),
      remaining_delay_in_millis: waiting?.next_try_in_ms ?? 0,
    }),
    ...nodeDecisionsBody(copy, explainContext, (node) => {
      const decisions = [...shared, ...node.answers];
      const words = [decisionWordOf(node.decision), ...shared.map(decisionWordOf)];
      const decision = words.includes("NO")
        ? "no"
        : words.includes("THROTTLE")
          ? "throttled"
          : "yes";
      return { decision, decisions };
    }),
  };
}

function startedBody(copy: CopyExplanation__Output, explainContext: ExplainContext): object {
  const { remain, next, anywhere: copyDecision } = copy;
  const canMove = next?.kind === "move" ? "yes" : "no";
  const mayRemain = decisionWordOf(remain) !== "NO";
  const decisions = mayRemain
    ? {
        ...rebalanceBody(copyDecision, explainContext.state),
        can_rebalance_to_other_node: canMove,
        rebalance_explanation: textOf(next?.why) ?? "no other node improves the balance",
      }
    : {
        can_remain_decisions: remain === null ? [] : shownDeciders([remain], false),
        can_move_to_other_node: canMove,
        move_explanation: textOf(next?.why) ?? textOf(remain) ?? "",
      };
  return {
    ...targetBody(copy, explainContext.nodes),
    can_remain_on_current_node: mayRemain ? "yes" : "no",
    ...decisions,
    ...nodeDecisionsBody(copy, explainContext, (node) => {
      const isTarget = next?.kind === "move" && next.node_id === node.node_id;
      const allowed = isTarget || !mayRemain ? "yes" : "worse_balance";
      const decision = { YES: allowed, THROTTLE: "throttled", NO: "no" }[
        decisionWordOf(node.decision)
      ];
      return { decision, decisions: node.answers };
    }),
  };
}

function rebalanceBody(copyDecision: Decision | null, state: ClusterState): object {
  const word = decisionWordOf(copyDecision);
  if (copyDecision === null || word === "YES") return { can_rebalance_cluster: "yes" };
  const decider = rebalanceDeciderOf(copyDecision.code);
  const decisions = [{ decider, decision: word, explanation: copyDecision.text }];
  const { allowRebalance } = allocationSettings(state.settings);
  if (copyDecision.code === "shard_not_active" && allowRebalance === "indices_all_active") {
    // The leader reports only the first rule that forbids the move, but a copy that is not active
    // also violates `allow_rebalance=indices_all_active`.
    const explanation = "the cluster is only rebalanced while all copies are active";
    decisions.push({ decider: "cluster_rebalance", decision: "NO", explanation });
  }
  return {
    can_rebalance_cluster: word === "NO" ? "no" : "throttled",
    can_rebalance_cluster_decisions: decisions,
  };
}

function nodeDecisionsBody(
  copy: CopyExplanation__Output,
  { nodes, withYes }: ExplainContext,
  decide: (node: NodeExplanation__Output) => {
    readonly decision: string;
    readonly decisions: readonly Decision[];
  },
): object {
  const isCurrentNode = (id: string): boolean =>
    id === copy.node_id && copy.state !== "SHARD_STATE_UNASSIGNED";
  const bodies = copy.nodes.flatMap((node) => {
    if (isCurrentNode(node.node_id)) return [];
    const { decision, decisions } = decide(node);
    const deciders = shownDeciders(decisions, withYes);
    const listed = nodes.get(node.node_id);
    const body = {
      node_id: node.node_id,
      node_name: node.node_id,
      transport_address: listed?.address ?? "",
      node_attributes: attributesOf(listed?.record),
      node_decision: decision,
      ...(node.weights !== null && { weight_ranking: node.weights.rank }),
      ...(deciders.length > 0 && { deciders }),
    };
    return [body];
  });
  return bodies.length === 0 ? {} : { node_allocation_decisions: bodies };
}

function targetBody(
  { next }: CopyExplanation__Output,
  nodes: ReadonlyMap<string, ListedNode>,
): object {
  if (next === null || !["place", "resume", "move"].includes(next.kind)) return {};
  return { target_node: nodeBody(next.node_id, nodes.get(next.node_id)) };
}

function nodeBody(id: string, node: ListedNode | undefined): object {
  const attributes = attributesOf(node?.record);
  return { id, name: id, transport_address: node?.address ?? "", attributes };
}

function currentNodeBody(copy: CopyExplanation__Output, node: ListedNode | undefined): object {
  const { node_id: id, nodes, state } = copy;
  const rank = nodes.find(({ node_id: other }) => other === id)?.weights?.rank;
  const isRanked = state === "SHARD_STATE_STARTED" && rank !== undefined;
  return { ...nodeBody(id, node), ...(isRanked && { weight_ranking: rank }) };
}

type Decision = AllocationDecision__Output;

function textOf(decision: Decision | null | undefined): string | undefined {
  const { text = "" } = decision ?? {};
  return text === "" ? undefined : text;
}

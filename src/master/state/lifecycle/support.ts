/** The parts of a policy that data nodes without a storage engine cannot carry out. */
import type {
  Action,
  Condition,
  LifecyclePolicySpec,
} from "../../../common/model/lifecycle-policy.js";
import { type ClusterState, hasCapability, type IndexRecord } from "../../../common/model/model.js";
import { engineKindFor } from "../nodes/kind-choice.js";

export type NodeKind = "engine" | "devnode" | "go";

/** An index without nodes counts as `engine`, so that it can get any policy. */
export function nodeKindOf(state: ClusterState, index: IndexRecord): NodeKind {
  if (engineKindFor(state, index) !== undefined) return "engine";
  let kind: NodeKind = "engine";
  for (const { copies } of index.shards) {
    for (const { nodeId } of copies) {
      const node = state.nodes.get(nodeId);
      if (node === undefined) continue;
      if (!hasCapability(node, "peer_recovery")) return "go";
      kind = "devnode";
    }
  }
  return kind;
}

export function isSizeCondition({ kind }: Condition): boolean {
  return kind === "min_doc_count" || kind === "min_size" || kind === "min_primary_shard_size";
}

export function unsupportedAction(nodeKind: NodeKind, action: Action): string | undefined {
  const { kind } = action;
  if (kind === "snapshot" && nodeKind !== "engine") {
    return "the action [snapshot] needs quidditch-node, but the index is on other data nodes";
  }
  if ((kind === "read_only" || kind === "force_merge") && nodeKind === "go") {
    return `the action [${kind}] does not work on Go data nodes, which ignore blocks`;
  }
  return kind === "rollover" ? unsupportedCondition(nodeKind, action.conditions) : undefined;
}

export function unsupportedCondition(
  nodeKind: NodeKind,
  conditions: readonly Condition[],
): string | undefined {
  const size = nodeKind === "go" ? conditions.find(isSizeCondition) : undefined;
  if (size === undefined) return undefined;
  return `the condition [${size.kind}] does not work on Go data nodes, which report wrong sizes`;
}

/** Returns the reason why the data nodes of the index cannot follow the policy. */
export function unsupportedReason(
  state: ClusterState,
  index: IndexRecord,
  { states }: LifecyclePolicySpec,
): string | undefined {
  const nodeKind = nodeKindOf(state, index);
  if (nodeKind === "engine") return undefined;
  const conditions = states.flatMap((one) => one.transitions).flatMap((one) => one.condition ?? []);
  const [ofAction] = states
    .flatMap(({ actions }) => actions)
    .flatMap((action) => unsupportedAction(nodeKind, action) ?? []);
  return ofAction ?? unsupportedCondition(nodeKind, conditions);
}

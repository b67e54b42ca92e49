/**
 * Shows the decisions of this project's placement rules under the names of OpenSearch's allocation
 * deciders, for the explain and reroute APIs. A rule without such a decider keeps its name, and
 * appears only if its decision is NO or THROTTLE.
 */
import type { AllocationDecision__Output } from "../../net/protocol/gen/quidditch/master/AllocationDecision.js";

type Decision = AllocationDecision__Output;

/**
 * OpenSearch's deciders in its order, each with the rules that correspond to it (none if it always
 * decides YES). A decision that names no rule is matched by its reason code, such as `retry_limit`.
 */
const deciders: readonly (readonly [name: string, rulesAndCodes: readonly string[]])[] = [
  ["max_retry", ["retry", "retry_limit", "retry_backoff", "refused"]],
  ["replica_after_primary_active", ["primary_inactive"]],
  ["cluster_concurrent_recoveries", []],
  ["enable", ["enable", "allocation_disabled", "rebalance_disabled"]],
  ["node_version", ["node_version"]],
  ["snapshot_in_progress", []],
  ["restore_in_progress", []],
  ["filter", ["filter", "storage_tier"]],
  ["same_shard", ["same_shard"]],
  ["disk_threshold", ["disk_watermark"]],
  ["throttling", ["throttle", "held_back", "primary_inactive"]],
  ["shards_limit", ["shards_per_node", "max_shards"]],
  ["awareness", ["awareness"]],
  ["load_awareness", ["index_spread", "node_heat"]],
  ["target_pool", []],
  ["remote_store_migration", []],
];

const knownNames = new Set(deciders.flatMap(([, names]) => names));

interface ShownDecision {
  readonly decider: string;
  readonly decision: "YES" | "NO" | "THROTTLE";
  readonly explanation: string;
}

/**
 * Returns the deciders that decide NO or THROTTLE, and with `withYes` also the deciders of
 * OpenSearch that decide YES.
 */
export function shownDeciders(decisions: readonly Decision[], withYes: boolean): ShownDecision[] {
  const found = deciders.map(([name, names]) => {
    const matching = decisions.filter((one) => names.includes(nameOf(one)));
    return shownAs(name, matching.find(isObjection) ?? matching[0]);
  });
  const others = decisions.filter((one) => isObjection(one) && !knownNames.has(nameOf(one)));
  return [
    ...found.filter(({ decision }) => withYes || decision !== "YES"),
    ...others.map((one) => shownAs(nameOf(one), one)),
  ];
}

export function decisionWordOf(decision: Decision | null | undefined): ShownDecision["decision"] {
  if (decision?.verdict === "ALLOCATION_VERDICT_NO") return "NO";
  return decision?.verdict === "ALLOCATION_VERDICT_THROTTLE" ? "THROTTLE" : "YES";
}

function shownAs(name: string, decision: Decision | undefined): ShownDecision {
  const { text = "" } = decision ?? {};
  const explanation = text === "" ? "the decider allows allocation" : text;
  return { decider: name, decision: decisionWordOf(decision), explanation };
}

function isObjection(decision: Decision): boolean {
  return decisionWordOf(decision) !== "YES";
}

function nameOf({ decider, code }: Decision): string {
  return decider === "" ? code : decider;
}

/**
 * The placement rules in the order in which they are checked. The result of a list of rules is the
 * worst of their verdicts, which are from worst to best: `no`, `throttle` (yes, but later),
 * `not_preferred` and `yes`. The allocator and the commands `shard explain` and `plan` of
 * quidditch-admin all use these lists. The costs in view/loads.ts decide between the allowed nodes.
 */
import {
  decideAllowRebalance,
  decideDelayed,
  decideEnable,
  decideRebalanceActive,
  decideRebalanceEnable,
  decideRecoverable,
  decideRetry,
} from "./copy.js";
import { decideCoordinationDelay } from "./coordination.js";
import {
  decideDisk,
  decideDiskRemain,
  decideMaxShards,
  decideNodeHeat,
  decideShardsPerNode,
  decideShardsPerNodeRemain,
} from "./capacity.js";
import {
  yes,
  type Answer,
  type CopyQuestion,
  type Decision,
  type NodeQuestion,
  type Verdict,
} from "./decision.js";
import {
  decideEngineKind,
  decideFilter,
  decideStorageTier,
  decideStorageTierRemain,
} from "./node-selection.js";
import {
  decideCapabilities,
  decideNodeIntent,
  decideNodeIntentRemain,
  decideNodeStatus,
  decideNodeVersion,
  decideRefused,
  decideStaleFiles,
} from "./node-state.js";
import { decideAwareness, decideIndexSpread, decideSameShard } from "./spread.js";
import {
  decideConcurrentRebalance,
  decideThrottle,
  decideThrottleBalance,
  decideUnfencedNodeDelay,
} from "./throttle.js";

type Rule<Question> = (question: Question) => Decision;

/** Each rule with the name that `shard explain` shows. */
type Rules<Question> = readonly (readonly [name: string, rule: Rule<Question>])[];

const copyRules: Rules<CopyQuestion> = [
  ["recoverable", decideRecoverable],
  ["enable", decideEnable],
  ["retry", decideRetry],
  ["delayed", decideDelayed],
];

/** The fastest rules come first, because the check stops at the first `no`. */
const nodeRules: Rules<NodeQuestion> = [
  ["node_status", decideNodeStatus],
  ["same_shard", decideSameShard],
  ["engine_kind", decideEngineKind],
  ["enable", decideEnable],
  ["node_intent", decideNodeIntent],
  ["capabilities", decideCapabilities],
  ["node_version", decideNodeVersion],
  ["storage_tier", decideStorageTier],
  ["filter", decideFilter],
  ["max_shards", decideMaxShards],
  ["shards_per_node", decideShardsPerNode],
  ["stale_files", decideStaleFiles],
  ["refused", decideRefused],
  ["awareness", decideAwareness],
  ["disk_watermark", decideDisk],
  ["coordination_delay", decideCoordinationDelay],
  ["held_back", decideUnfencedNodeDelay],
  ["throttle", decideThrottle],
  ["index_spread", decideIndexSpread],
  ["node_heat", decideNodeHeat],
];

const balanceRules: Rules<NodeQuestion> = [...nodeRules, ["throttle", decideThrottleBalance]];

const remainRules: Rules<NodeQuestion> = [
  ["node_intent", decideNodeIntentRemain],
  ["storage_tier", decideStorageTierRemain],
  ["filter", decideFilter],
  ["shards_per_node", decideShardsPerNodeRemain],
  ["awareness", decideAwareness],
  ["disk_watermark", decideDiskRemain],
];

const rebalanceRules: Rules<CopyQuestion> = [
  ["rebalance_enable", decideRebalanceEnable],
  ["rebalance_active", decideRebalanceActive],
  ["allow_rebalance", decideAllowRebalance],
  ["concurrent_rebalance", decideConcurrentRebalance],
];

/** Decides whether an unassigned copy may be placed now, regardless of the node. */
export function decideCopy(question: CopyQuestion): Decision {
  return worstOf(copyRules, question);
}

/** Decides whether a copy may be placed on a node, or moved to it, now. */
export function decideNode(question: NodeQuestion): Decision {
  return worstOf(nodeRules, question);
}

/**
 * Decides whether a copy may move to a node if the move only improves the balance. Call
 * {@link decideRebalance} first, for the rules that do not depend on the node.
 */
export function decideBalance(question: NodeQuestion): Decision {
  return worstOf(balanceRules, question);
}

export function decideRemain(question: NodeQuestion): Decision {
  return worstOf(remainRules, question);
}

/** Decides whether a copy may be rebalanced now, regardless of the target node. */
export function decideRebalance(question: CopyQuestion): Decision {
  return worstOf(rebalanceRules, question);
}

/**
 * Returns the decision of each rule about a copy and a node. For the current node of the copy, the
 * rules decide whether it may stay. For any other node, they decide whether it may be placed there.
 */
export function allAnswers(question: NodeQuestion): Answer[] {
  const { copy, node } = question;
  const isHere = copy.state !== "UNASSIGNED" && copy.nodeId === node.nodeId;
  return answersOf(isHere ? remainRules : nodeRules, question);
}

/**
 * Returns the decision of each rule that does not depend on a node: whether an unassigned copy may
 * be placed, or whether an assigned one may be rebalanced.
 */
export function copyAnswers(question: CopyQuestion): Answer[] {
  return answersOf(question.copy.state === "UNASSIGNED" ? copyRules : rebalanceRules, question);
}

function answersOf<Question>(rules: Rules<Question>, question: Question): Answer[] {
  return rules.map(([decider, rule]) => ({ decider, decision: rule(question) }));
}

export function decisionOf(answers: readonly Answer[]): Decision {
  let worst = yes;
  for (const { decision } of answers) worst = worseOf(worst, decision);
  return worst;
}

function worstOf<Question>(rules: Rules<Question>, question: Question): Decision {
  let worst = yes;
  for (const [, rule] of rules) {
    worst = worseOf(worst, rule(question));
    if (worst.verdict === "no") return worst;
  }
  return worst;
}

const severity: Readonly<Record<Verdict, number>> = {
  yes: 0,
  not_preferred: 1,
  throttle: 2,
  no: 3,
};

function worseOf(worst: Decision, decision: Decision): Decision {
  if (decision === yes) return worst;
  return severity[decision.verdict] > severity[worst.verdict] ? decision : worst;
}

/**
 * Checks the placement rules in the order of rule-table.ts. The result is the worst of their
 * verdicts, which are from worst to best: `no`, `throttle` (yes, but later), `not_preferred` and
 * `yes`. The allocator and the commands `shard explain` and `plan` of quidditch-admin all use these
 * functions. The costs in view/loads.ts decide between the allowed nodes.
 */
import type { ShardCopy } from "../../../common/model/model.js";
import {
  yes,
  type Answer,
  type CopyQuestion,
  type Decision,
  type NodeQuestion,
  type Verdict,
} from "./decision.js";
import { rules as table } from "./rule-table.js";
import type { Checks } from "./rule.js";

/** Each check with the name of its rule. */
type Rules<Question> = readonly (readonly [name: string, rule: (question: Question) => Decision])[];

function rulesWith<Name extends keyof Checks>(check: Name): [string, NonNullable<Checks[Name]>][] {
  return Object.entries<Checks>(table).flatMap(([name, rule]) => {
    const decide = rule[check];
    return decide === undefined ? [] : [[name, decide]];
  });
}

const copyRules = rulesWith("canAllocate");
const nodeRules = rulesWith("canPlace");
const balanceRules = [...nodeRules, ...rulesWith("canBalanceTo")];
const remainRules = rulesWith("canRemain");
const rebalanceRules = rulesWith("canRebalance");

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

/** Decides whether a copy may stay on its node. Undefined if it has no registered node. */
export function decideStay(question: CopyQuestion): Decision | undefined {
  const { copy, view } = question;
  const node = copy.state === "UNASSIGNED" ? undefined : view.state.nodes.get(copy.nodeId);
  return node === undefined ? undefined : decideRemain({ ...question, node });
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
  return answersOf(isOn(question.copy, question.node.nodeId) ? remainRules : nodeRules, question);
}

/** False for an unassigned copy, whose `nodeId` names its last node. */
export function isOn(copy: ShardCopy, nodeId: string): boolean {
  return copy.state !== "UNASSIGNED" && copy.nodeId === nodeId;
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
  let worst: Decision = yes;
  for (const { decision } of answers) worst = worseOf(worst, decision);
  return worst;
}

function worstOf<Question>(rules: Rules<Question>, question: Question): Decision {
  let worst: Decision = yes;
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

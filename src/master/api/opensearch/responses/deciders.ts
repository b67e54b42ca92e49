/**
 * Shows the decisions of this project's placement rules under the names of OpenSearch's allocation
 * deciders, for the explain and reroute APIs. A rule without such a decider keeps its name, and
 * appears only if its decision is NO or THROTTLE.
 */
import type { AllocationDecision__Output } from "../../../../common/generated/quidditch/master/AllocationDecision.js";
import { rules } from "../../../placement/rules/rule-table.js";
import { openSearchDeciders } from "../../../placement/rules/rule.js";

type Decision = AllocationDecision__Output;

/**
 * OpenSearch's deciders, each with the names of its rules (none if it always decides YES). A
 * decision about all nodes names no rule, and is matched by its code, such as `retry_limit`.
 */
const deciders = openSearchDeciders.map((decider) => {
  const names = Object.entries(rules).flatMap(([name, rule]) => {
    if (rule.openSearchName !== decider) return [];
    const isAboutAllNodes = (rule.canAllocate ?? rule.canRebalance) !== undefined;
    return isAboutAllNodes ? [name, ...Object.keys(rule.reasons)] : [name];
  });
  // OpenSearch reports an inactive primary twice.
  const needsPrimary = decider === "replica_after_primary_active" || decider === "throttling";
  return [decider, needsPrimary ? [...names, "primary_inactive"] : names] as const;
});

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

/** Returns OpenSearch's name for the rule that forbids rebalancing with this code. */
export function rebalanceDeciderOf(code: string): string {
  const rule = Object.values(rules).find(
    ({ canRebalance, reasons }) => canRebalance !== undefined && Object.hasOwn(reasons, code),
  );
  return rule?.openSearchName ?? code;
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

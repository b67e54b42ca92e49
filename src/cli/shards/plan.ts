/**
 * Implements `plan`, which previews the shard moves that a hypothetical change would cause, and
 * `plan apply`. A plan consists of steps, and the steps of one round run at the same time.
 */

import { counted } from "../../common/base/counted.js";
import { shellWord } from "../../common/base/text.js";
import type { AllocationPlan__Output } from "../../common/generated/quidditch/master/AllocationPlan.js";
import type { Hypothetical } from "../../common/generated/quidditch/master/Hypothetical.js";
import type { LastingChange__Output } from "../../common/generated/quidditch/master/LastingChange.js";
import type { PlanStep__Output } from "../../common/generated/quidditch/master/PlanStep.js";
import { callBudgetMs, changeCall, type CommandContext, show } from "../context.js";
import { decisionText, nodesOf, twoDecimals } from "./explain-view.js";
import { planTimeoutDefaultMs } from "../limits.js";
import { renderTable, right, sizeText, copyText, shardText } from "../output/table.js";

export async function showPlan(
  { hypothetical, limit }: { readonly hypothetical: Hypothetical; readonly limit: number },
  context: CommandContext,
): Promise<void> {
  const budgetMs = context.endMs === undefined ? planTimeoutDefaultMs : callBudgetMs(context);
  const call = { budgetMs, checkCommand: undefined };
  const response = await context.client.change("PlanAllocation", { hypothetical }, call);
  const { plan } = response;
  show(response, () => (plan === null ? [] : renderPlan(plan, limit)), context);
}

export async function applyPlan(
  { planId, owner }: { readonly planId: string; readonly owner: string | undefined },
  context: CommandContext,
): Promise<void> {
  const request = { plan_id: planId, owner: owner ?? context.userName };
  const call = changeCall("shard moves", context);
  const response = await context.client.change("ApplyPlan", request, call);
  const { accepted_count: acceptedCount, refused_count: rejectedCount } = response;
  const rejected =
    rejectedCount === 0 ? "" : `; ${counted(rejectedCount, "step")} no longer possible`;
  const head =
    acceptedCount === 0 && rejectedCount === 0
      ? `plan ${planId}: no steps are needed`
      : `plan ${planId}: started ${counted(acceptedCount, "step")}${rejected}; the others follow automatically`;
  const title = "The plan also made these changes, until you cancel them:";
  show(response, () => [head, ...renderChanges(response.changes, title)], context);
}

function renderPlan(plan: AllocationPlan__Output, limit: number): string[] {
  const stepsCount = plan.steps.length + plan.steps_omitted_count;
  const { lost_deleted_shards_count: lostCount } = plan;
  const shown = plan.steps.slice(0, limit);
  const facts = [
    counted(stepsCount, "step"),
    counted(plan.rounds.length, "round"),
    `${sizeText(plan.bytes_total)} to copy`,
    ...riskOf(plan),
    ...(lostCount > 0 ? [`${counted(lostCount, "shard")} of deleted indices lost`] : []),
    `imbalance ${twoDecimals(plan.imbalance_before)} -> ${twoDecimals(plan.imbalance_after)}`,
    ...(plan.is_complete ? [] : ["not all steps were computed"]),
  ];
  const omitted = stepsCount - shown.length;
  return [
    `plan ${plan.plan_id} from version ${String(plan.cluster_version)}: ${facts.join(", ")}`,
    ...(shown.length === 0 ? [] : ["", ...renderTable(stepColumns, shown.map(stepRow))]),
    ...(omitted > 0 ? [`and ${counted(omitted, "more step")}; to see them, use --limit`] : []),
    "",
    ...renderTable(nodeColumns, plan.nodes.map(nodeRow)),
    ...unassignedLines(plan),
    ...renderChanges(plan.changes, "The plan also makes these changes, until you cancel them:"),
    "",
    plan.can_be_applied
      ? `To apply this plan: quidditch-admin plan apply ${shellWord(plan.plan_id)}`
      : "This plan adds or removes nodes, so it cannot be applied.",
  ];
}

function riskOf({
  rounds,
  unusable_shards_count: unusableCount,
}: AllocationPlan__Output): string[] {
  if (unusableCount > 0) return [`${counted(unusableCount, "shard")} WITHOUT A USABLE COPY`];
  if (rounds.length === 0) return [];
  const copiesCountMin = Math.min(...rounds.map((round) => round.redundancy));
  return [`at least ${counted(copiesCountMin, "copy", "copies")} of each shard usable`];
}

function renderChanges(changes: readonly LastingChange__Output[], title: string): string[] {
  if (changes.length === 0) return [];
  const lines = changes.map(({ what, of, from, to, undo }) => {
    const undoText = `to cancel: quidditch-admin ${undo}`;
    if (what === "drain") return `  drain ${of}; ${undoText}`;
    const values = `${from === "" ? "its default" : from} -> ${to === "" ? "its default" : to}`;
    return `  ${of === "" ? "" : `index ${of}: `}${what}: ${values}; ${undoText}`;
  });
  return ["", title, ...lines];
}

const stepColumns = [
  right("ROUND"),
  "STEP",
  "SHARD",
  "ROLE",
  "NODES",
  right("BYTES"),
  right("USABLE"),
  "CAUSE",
];

function stepRow(step: PlanStep__Output): string[] {
  return [
    String(step.round),
    step.kind,
    copyText(step),
    step.is_primary ? "primary" : "replica",
    nodesOf(step),
    step.bytes === 0 ? "-" : sizeText(step.bytes),
    String(step.redundancy),
    step.cause,
  ];
}

const nodeColumns = [
  "NODE",
  right("COPIES"),
  right("PRIMARIES"),
  right("AT END"),
  right("PEAK"),
  right("DISK"),
];

function nodeRow(node: AllocationPlan__Output["nodes"][number]): string[] {
  return [
    node.node_id,
    String(node.copies),
    String(node.primaries),
    sizeText(node.bytes_at_end),
    sizeText(node.bytes_peak),
    node.disk_total_bytes === 0 ? "-" : sizeText(node.disk_total_bytes),
  ];
}

function unassignedLines(plan: AllocationPlan__Output): string[] {
  if (plan.unassigned_count === 0) return [];
  const lines = plan.unassigned.map((copy) => {
    const role = copy.is_primary ? "primary" : "replica";
    return `  ${role} of ${shardText(copy)}: ${decisionText(copy.why)}`;
  });
  const count = counted(plan.unassigned_count, "copy stays", "copies stay");
  return ["", `${count} unassigned:`, ...lines];
}

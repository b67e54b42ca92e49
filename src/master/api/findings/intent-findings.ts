/**
 * Findings (problems that `status` shows) about intents. An intent is an operator's order to drain,
 * replace, restart or exclude a node.
 */
import type { FindingKind } from "../../../common/base/finding-kinds.js";
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { commandFor, durationText, citedCommand } from "../../../common/base/text.js";
import { isEmptying } from "../../placement/rules/node-selection.js";
import { isRemoved } from "../../state/nodes/absence.js";
import type { NodeIntent, NodeIntentKind } from "../../../common/model/model.js";
import type { ClusterFacts } from "./facts.js";
import { counted } from "../words.js";
import { cancelCommand } from "../admin-commands.js";

const hourMs = 3_600_000;

/** Age from which the operator has probably forgotten an intent. */
const forgottenAfterMs: Readonly<Record<NodeIntentKind, number>> = {
  drain: 24 * hourMs,
  replace: 24 * hourMs,
  restart: hourMs,
  exclude: 7 * 24 * hourMs,
};

const intentTexts: Readonly<Record<NodeIntentKind, string>> = {
  drain: "drained",
  replace: "being replaced",
  restart: "expected to restart",
  exclude: "excluded",
};

/** Reports nodes that get no copies because of an intent, which operators can forget. */
export function intentFindings(facts: ClusterFacts): Finding[] {
  return [...facts.state.intents.values()].flatMap((intent) => {
    const { nodeId, kind } = intent;
    const node = facts.state.nodes.get(nodeId);
    // Skips nodes that node-findings.ts reports: unhealthy nodes, and nodes that have
    // unregistered for a restart and whose copies are missing.
    const isLost = facts.missing.some((group) => group.nodeId === nodeId);
    const isReported =
      node === undefined ? kind === "restart" && isLost : node.status !== "healthy";
    return isReported ? [] : [intentFinding(facts, intent)];
  });
}

function intentFinding(facts: ClusterFacts, intent: NodeIntent): Finding {
  const { nodeId, kind, sinceMs, owner, reason } = intent;
  const ageMs = facts.nowMs - sinceMs;
  const by = owner === "" ? "" : ` by ${owner}`;
  const why = reason === "" ? "" : ` (${reason})`;
  const unregistered = facts.state.nodes.has(nodeId) ? "" : ", but is not registered";
  const text = `Data node ${nodeId} is ${intentTexts[kind]}${by}${why}${unregistered}`;
  const obstacle = facts.unfinishedDrains?.get(nodeId);
  // An empty node needs action: the operator must stop it or cancel the intent.
  const isDone =
    isEmptying(intent) && facts.dataNodes.get(nodeId)?.copiesCount === 0 && obstacle === undefined;
  const stuck = stuckTexts(facts, intent);
  const needsAction = ageMs >= forgottenAfterMs[kind] || isDone || stuck.length > 0;
  return newFinding(kindOf(isDone, needsAction), {
    subjects: [nodeId],
    severity: needsAction ? "warning" : "info",
    text,
    consequences: ["It gets no new copies", ...stuck, ...copiesLeftTexts(facts, intent)],
    advice: needsAction
      ? `This was requested ${durationText(ageMs)} ago. If the node should stay in the cluster, cancel the intent`
      : "",
    commands: [cancelCommand(intent)],
    ...retirementAdvice(facts, intent),
    startedMs: sinceMs,
  });
}

function retirementAdvice(
  { state: { absences }, missing, unfinishedDrains }: ClusterFacts,
  intent: NodeIntent,
): Pick<Finding, "advice" | "commands"> | undefined {
  const { nodeId } = intent;
  if (!isEmptying(intent) || absences.get(nodeId)?.cause !== "stopped") return undefined;
  // While copies wait for the node, it may have the last one, and its removal would be rejected.
  if (missing.some((one) => one.nodeId === nodeId) || unfinishedDrains?.has(nodeId))
    return undefined;
  return {
    advice: "If the node will not return, remove it. Otherwise, cancel the intent",
    commands: [commandFor("node remove", nodeId), cancelCommand(intent)],
  };
}

/** Returns the reasons why a drain or a replacement cannot end without an operator. */
function stuckTexts({ state, unfinishedDrains }: ClusterFacts, intent: NodeIntent): string[] {
  const { nodeId, replacementId } = intent;
  const hasLastCopy = isEmptying(intent) && unfinishedDrains?.get(nodeId) === "last_copy";
  return [
    ...(hasLastCopy
      ? [
          `It has last copies that cannot move: see ${citedCommand(commandFor("quidditch-admin node intents", nodeId))}`,
        ]
      : []),
    ...(isRemoved(state, replacementId) ? [`Its replacement ${replacementId} was removed`] : []),
  ];
}

function copiesLeftTexts({ dataNodes }: ClusterFacts, intent: NodeIntent): string[] {
  const count = isEmptying(intent) ? (dataNodes.get(intent.nodeId)?.copiesCount ?? 0) : 0;
  return count > 0 ? [`${counted(count, "copy has", "copies have")} not left yet`] : [];
}

function kindOf(isDone: boolean, isOld: boolean): FindingKind {
  if (isDone) return "node_drained";
  return isOld ? "old_node_intent" : "node_intent";
}

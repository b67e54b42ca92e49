/** Renders the output of `shard explain`, and allocation advice for other commands. */
import { counted } from "../../common/base/counted.js";
import { commandLine } from "../../common/base/text.js";
import type { AllocationAdvice__Output } from "../../common/generated/quidditch/master/AllocationAdvice.js";
import type { AllocationDecision__Output } from "../../common/generated/quidditch/master/AllocationDecision.js";
import type { CopyExplanation__Output } from "../../common/generated/quidditch/master/CopyExplanation.js";
import type { ExplainShardResponse__Output } from "../../common/generated/quidditch/master/ExplainShardResponse.js";
import type { MoveEntry__Output } from "../../common/generated/quidditch/master/MoveEntry.js";
import type { NextStep__Output } from "../../common/generated/quidditch/master/NextStep.js";
import type { NodeExplanation__Output } from "../../common/generated/quidditch/master/NodeExplanation.js";
import type { UnservedCopy__Output } from "../../common/generated/quidditch/master/UnservedCopy.js";
import { orDash, renderTable, right, span, timeText, shardText } from "../output/table.js";

export function renderExplanation(response: ExplainShardResponse__Output): string[] {
  const shard = shardText(response);
  const isUnknown = lostPrimaryOf(response)?.node_id === "" && response.in_sync.length > 0;
  const inSync = isUnknown
    ? "no known copy has"
    : counted(response.in_sync.length, "copy has", "copies have");
  return [
    `shard ${shard}, term ${String(response.primary_term)}, primary on ${orDash(response.primary_node)}, ` +
      `${inSync} every acknowledged document`,
    ...response.copies.flatMap((copy) => ["", ...copyLines(copy)]),
    ...response.unserved.flatMap((copy) => ["", ...danglingLines(copy, response)]),
    ...(response.advice === null ? [] : ["", "advice:", ...indented(adviceLines(response.advice))]),
    ...lostNodeLines(response),
  ];
}

export function adviceLines(advice: AllocationAdvice__Output | null): string[] {
  if (advice === null) return [];
  const when = advice.in_ms === undefined ? "" : ` (in ${span(advice.in_ms)})`;
  const head = advice.text === "" ? decisionText(advice.why) : advice.text;
  const missing = advice.missing_nodes.join(", ");
  return [
    `${head}${when}`,
    ...commandLines(advice),
    ...(missing === "" ? [] : [`the missing data was on: ${missing}`]),
  ];
}

export function decisionText(decision: AllocationDecision__Output | null): string {
  if (decision === null) return "-";
  const { text, code, setting, retry_in_ms: retryMs } = decision;
  const settingSuffix = setting === "" || text.includes(setting) ? "" : ` [${setting}]`;
  const later = retryMs === undefined ? "" : `, next try in ${span(retryMs)}`;
  return `${text === "" ? code : text}${settingSuffix}${later}`;
}

export function commandLines({ changes }: AllocationAdvice__Output): string[] {
  const commands = changes.filter(({ command }) => command !== "");
  return commands.map(({ command }) => `  quidditch-admin ${command}`);
}

/** Describes a dangling copy: one that is still on a node, but that the cluster no longer uses. */
function danglingLines(
  copy: UnservedCopy__Output,
  response: ExplainShardResponse__Output,
): string[] {
  const { node_id: nodeId, docs_count: docs, primary_docs_count: primaryDocs } = copy;
  const { index_name: index, shard_id: shard } = response;
  const count = docs === undefined ? "does not respond" : `has ${counted(docs, "document")}`;
  if (lostPrimaryOf(response) !== undefined) {
    const rank = copy.is_newest === true ? ", and is the newest copy on a running node" : "";
    return [
      `dangling: node ${nodeId} has a copy that the cluster does not use. It ${count}${rank}`,
    ];
  }
  const other = primaryDocs === undefined ? "" : `, the primary has ${String(primaryDocs)}`;
  const lose = (text: string | undefined, unknown: string): string =>
    text === "" ? "which loses nothing so far" : `and lose ${text ?? unknown}`;
  return [
    `dangling: node ${nodeId} returned with a copy after the cluster had replaced it. It ${count}${other}`,
    `  to use it instead of the primary, ${lose(copy.primary_own_text, "all later documents")}:`,
    commandLine`    quidditch-admin shard allocate-stale-primary ${index} ${String(shard)} ${nodeId} ` +
      "--replace-active --accept-data-loss",
    `  to delete it, ${lose(copy.own_text, "the documents that only it has")}:`,
    commandLine`    quidditch-admin index discard ${index} ${nodeId} --shard ${String(shard)} --accept-data-loss`,
  ];
}

function lostPrimaryOf({
  copies,
}: ExplainShardResponse__Output): CopyExplanation__Output | undefined {
  return copies.find((copy) => copy.is_primary && copy.state === "SHARD_STATE_UNASSIGNED");
}

/** The advice for a primary whose node is away is only to start that node. */
function lostNodeLines(response: ExplainShardResponse__Output): string[] {
  const { node_id: nodeId = "" } = lostPrimaryOf(response) ?? {};
  const { missing_nodes: missing = [], changes = [] } = response.advice ?? {};
  const isAwaited =
    missing.includes(nodeId) ||
    changes.some(({ kind, details }) => kind === "return_node" && details["node_id"] === nodeId);
  if (!isAwaited) return [];
  return [
    "",
    `If ${nodeId} is lost for good, this lists the older copies of its shards that remain:`,
    commandLine`  quidditch-admin shard promote-remaining ${nodeId} --dry-run`,
  ];
}

function copyLines(copy: CopyExplanation__Output): string[] {
  const role = copy.is_primary ? "primary" : "replica";
  const state = copy.state.replace("SHARD_STATE_", "");
  const where =
    copy.node_id === "" ? "" : ` ${state === "UNASSIGNED" ? "last on" : "on"} ${copy.node_id}`;
  const inSync = copy.is_in_sync && copy.node_id !== "" ? ", has every acknowledged document" : "";
  return [
    `slot ${String(copy.slot)}: ${role} ${state}${where}${inSync}`,
    ...indented([
      ...waitingLines(copy),
      `next: ${nextText(copy.next)}`,
      ...(copy.remain === null || isYes(copy.remain)
        ? []
        : [`cannot remain here: ${decisionText(copy.remain)}`]),
      ...nodeLines(copy),
    ]),
  ];
}

function waitingLines({ waiting }: CopyExplanation__Output): string[] {
  if (waiting === null) return [];
  const { reason, detail, failed_attempts: failures } = waiting;
  const tries = failures === 0 ? "" : `, failed ${counted(failures, "time")}`;
  return [
    `unassigned since ${timeText(waiting.since_ms)}: ${reason}${tries}${detail === "" ? "" : ` (${detail})`}`,
  ];
}

function nextText(next: NextStep__Output | null): string {
  if (next === null) return "-";
  const why = next.why === null || isYes(next.why) ? "" : `: ${decisionText(next.why)}`;
  const to = next.node_id === "" ? "" : ` on ${next.node_id}`;
  switch (next.kind) {
    case "resume":
      return `resumes${to}`;
    case "place":
      return `will be allocated${to}`;
    case "wait":
      return next.why?.text.startsWith("waiting ") === true
        ? decisionText(next.why)
        : `waits${why}`;
    case "under_way":
      return `recovers${to}`;
    case "move":
      return `moves to ${next.node_id} (${next.cause})${why}`;
    default:
      return `stays${why}`;
  }
}

const columns = [
  "NODE",
  "VERDICT",
  right("RANK"),
  right("COST"),
  right("COPIES"),
  right("OF INDEX"),
  "OBJECTIONS",
];

function nodeLines(copy: CopyExplanation__Output): string[] {
  if (copy.nodes.length === 0) return ["there are no data nodes"];
  const omitted = copy.nodes_omitted_count;
  // `anywhere` is the decision of the rules that apply to the copy regardless of the node.
  const isHeldBack = copy.waiting !== null && copy.anywhere !== null && !isYes(copy.anywhere);
  return [
    ...(isHeldBack ? ["if it could be allocated now:"] : []),
    ...renderTable(columns, copy.nodes.map(nodeRow)),
    ...(omitted === 0 ? [] : [`and ${counted(omitted, "more node")}; to see them, use --nodes`]),
  ];
}

function nodeRow({
  node_id: nodeId,
  decision,
  answers,
  weights,
}: NodeExplanation__Output): string[] {
  const verdict = decision?.verdict.replace("ALLOCATION_VERDICT_", "").toLowerCase() ?? "-";
  // `answers` has each allocation rule's decision, but the table shows only the objections that
  // decided the node's verdict (the JSON output has all).
  const against = answers
    .filter((one) => !isYes(one) && one.verdict === decision?.verdict)
    .map(decisionText);
  return [
    nodeId,
    verdict.replaceAll("_", " "),
    weights === null ? "-" : String(weights.rank),
    weights === null ? "-" : twoDecimals(weights.cost),
    weights === null ? "-" : String(weights.copies),
    weights === null ? "-" : String(weights.index_copies),
    orDash(against.join("; ")),
  ];
}

function isYes(decision: AllocationDecision__Output): boolean {
  return decision.verdict === "ALLOCATION_VERDICT_YES";
}

function indented(lines: readonly string[]): string[] {
  return lines.map((line) => (line === "" ? "" : `  ${line}`));
}

export function nodesOf(move: Pick<MoveEntry__Output, "from_node" | "to_node">): string {
  if (move.from_node === "" || move.from_node === move.to_node) return orDash(move.to_node);
  return `${move.from_node} -> ${orDash(move.to_node)}`;
}

export function twoDecimals(value: number): string {
  return String(Math.round(value * 100) / 100);
}

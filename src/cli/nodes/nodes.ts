/**
 * Implements the `node` commands, except `node rollout`. An intent is an operator's request that
 * the cluster stores for a data node: a drain, an exclusion, an announced restart or a replacement.
 */
import { exitCode, FatalError, refusedExit } from "../../common/base/errors.js";
import { sortedBy } from "../../common/base/sorted.js";
import { nearestKey } from "../../common/base/edit-distance.js";
import type { NodeIntentKind } from "../../common/generated/quidditch/master/NodeIntentKind.js";
import type { WatchDrainResponse__Output } from "../../common/generated/quidditch/master/WatchDrainResponse.js";
import {
  callBudgetMs,
  changeCall,
  type CommandContext,
  ProgressLines,
  readAllPages,
  say,
  show,
  warn,
} from "../context.js";
import { pause } from "../../common/host/pause.js";
import { drainRetryMs, drainTimeoutDefaultMs, nodesPerPageCount } from "../limits.js";
import {
  orDash,
  renderTable,
  right,
  sizeText,
  span,
  timeText,
  firstNamesText,
  shardText,
  enumText,
} from "../output/table.js";
import type { ListDataNodesResponse__Output } from "../../common/generated/quidditch/master/ListDataNodesResponse.js";
import type { DataNode__Output } from "../../common/generated/quidditch/master/DataNode.js";
import { counted } from "../../common/base/counted.js";
import { commandFor, shellWord } from "../../common/base/text.js";
import type { NodeIntentStatus__Output } from "../../common/generated/quidditch/master/NodeIntentStatus.js";
import type { LastCopy__Output } from "../../common/generated/quidditch/master/LastCopy.js";
import type { DrainProgress__Output } from "../../common/generated/quidditch/master/DrainProgress.js";
import type { StuckCopy__Output } from "../../common/generated/quidditch/master/StuckCopy.js";
import { adviceLines, commandLines, decisionText } from "../shards/explain-view.js";
import type { SafeToRestartResponse__Output } from "../../common/generated/quidditch/master/SafeToRestartResponse.js";
import type { NodeIntent__Output } from "../../common/generated/quidditch/master/NodeIntent.js";
import { isTemporary } from "../connection/call-failures.js";

export interface IntentOptions {
  readonly intent: "drain" | "exclude" | "restart" | "replace";
  readonly nodeId: string;
  readonly replacementId: string;
  /** Person to record as responsible for the intent (default: the current user). */
  readonly owner: string | undefined;
  readonly reason: string;
  /** With 0, the intent lasts until it is cancelled. */
  readonly expiresInMs: number;
  readonly wait: boolean;
  /** True with `--future`: the node does not need to be registered yet. */
  readonly isFuture: boolean;
}

const namesShownCount = 5;

const kinds: Readonly<Record<IntentOptions["intent"], keyof typeof NodeIntentKind>> = {
  drain: "NODE_INTENT_KIND_DRAIN",
  exclude: "NODE_INTENT_KIND_EXCLUDE",
  restart: "NODE_INTENT_KIND_RESTART",
  replace: "NODE_INTENT_KIND_REPLACE",
};

export async function setIntent(command: IntentOptions, context: CommandContext): Promise<void> {
  const { nodeId, intent, replacementId } = command;
  if (!command.isFuture) await requireNode(command, context);
  const request = {
    node_id: nodeId,
    kind: kinds[intent],
    replacement_id: replacementId,
    owner: command.owner ?? context.userName,
    reason: command.reason,
    expires_in_ms: command.expiresInMs,
  };
  const call = changeCall(commandFor("node intents", nodeId), context);
  const response = await context.client.change("SetNodeIntent", request, call);
  const absent = response.is_registered ? "" : "; it is not registered now";
  // Only a warning, because the copies stay on the old node until the replacement joins.
  const effect = `; the copies wait until ${replacementId} is registered`;
  if (intent === "replace") await warnIfUnknown(replacementId, context, effect);
  const until = command.expiresInMs === 0 ? "" : ` for ${span(command.expiresInMs)}`;
  const sentence = `${intentSentence(command)}${until}${absent}`;
  if (!command.wait) {
    show(response, () => [sentence], context);
    return;
  }
  context.terminal.interruptNote =
    `the ${intent} continues. To see its progress: ${commandFor("quidditch-admin node intents", nodeId)}. ` +
    commandFor("To cancel it: quidditch-admin node undrain", nodeId);
  say(sentence, context);
  await followDrain(command, context);
}

/**
 * Rejects a node ID that is not registered: with a misspelled ID, a drain would succeed at once,
 * and the operator would then stop a machine that still has copies. `node exclude` only warns,
 * because provisioning scripts exclude nodes before they join.
 */
async function requireNode(
  { nodeId, intent }: IntentOptions,
  context: CommandContext,
): Promise<void> {
  const problem = await unknownNodeText(nodeId, context);
  if (problem === undefined) return;
  if (intent === "exclude") warn([problem], context);
  else {
    const text = `${problem}\nIf it will join later, use --future`;
    throw new FatalError(refusedExit, text);
  }
}

async function unknownNodeText(
  nodeId: string,
  context: CommandContext,
): Promise<string | undefined> {
  const names = withStopped(await allDataNodes(context)).map((node) => node.node_id);
  if (names.includes(nodeId)) return undefined;
  const text = `no data node is named ${nodeId}`;
  const nearest = nearestKey(nodeId, names);
  if (nearest !== undefined) return `${text}; did you mean ${nearest}?`;
  if (names.length === 0) return `${text}, because none is registered`;
  const shown = firstNamesText(names.slice(0, namesShownCount), names.length);
  return `${text}; the data nodes are ${shown}`;
}

async function warnIfUnknown(nodeId: string, context: CommandContext, effect = ""): Promise<void> {
  const problem = await unknownNodeText(nodeId, context);
  if (problem !== undefined) warn([`${problem}${effect}`], context);
}

function intentSentence({ intent, nodeId, replacementId }: IntentOptions): string {
  switch (intent) {
    case "drain":
      return `draining ${nodeId}: all copies move to other nodes`;
    case "exclude":
      return `${nodeId} receives no new copies`;
    case "restart":
      return `announced a restart of ${nodeId}; its copies are not rebuilt elsewhere`;
    case "replace":
      return `replacing ${nodeId}: all copies move to ${replacementId}`;
  }
}

/**
 * Prints the progress of a drain or a replacement until the node is empty, and switches to the next
 * master if one stops responding.
 */
async function followDrain(command: IntentOptions, context: CommandContext): Promise<void> {
  const { nodeId, intent } = command;
  const { client, clock } = context;
  const startMs = clock.monotonicMs();
  const endMs = context.endMs ?? startMs + drainTimeoutDefaultMs;
  const lines = new ProgressLines(context);
  let last: WatchDrainResponse__Output | undefined;
  for (;;) {
    const leftMs = endMs - clock.monotonicMs();
    if (leftMs <= drainRetryMs) break;
    try {
      await client.watchDrain(nodeId, leftMs, (event) => {
        if (event.event !== "EVENT_NO_ANSWER") last = event;
        reportDrain(event, lines);
      });
    } catch (thrown) {
      if (!isTemporary(thrown)) throw thrown;
      client.rotate();
    }
    if (last?.event === "EVENT_EMPTY") {
      show(last, () => [`node ${nodeId} is empty`], context);
      return;
    }
    if (last?.event === "EVENT_ENDED") {
      throw new FatalError(refusedExit, `the ${intent} of ${nodeId} was cancelled`);
    }
    await pause(clock, drainRetryMs);
  }
  const state = last?.progress ? ` (${progressText(last.progress)})` : "";
  const text =
    `${nodeId} is not empty after ${span(clock.monotonicMs() - startMs)}${state}. ` +
    `The ${intent} continues. To see its progress: ${commandFor("quidditch-admin node intents", nodeId)}`;
  throw new FatalError(exitCode.temporary, text);
}

function reportDrain(
  { event, progress, text }: WatchDrainResponse__Output,
  lines: ProgressLines,
): void {
  const stuck = progress === null ? [] : stuckLines(progress);
  const stepKey = [event, ...stuck].join("\n");
  lines.report(stepKey, progress === null ? text : progressText(progress), stuck);
}

/** Succeeds even if the node has no such intent, because scripts repeat this command. */
export async function clearIntents(
  nodeId: string,
  intents: readonly IntentOptions["intent"][],
  context: CommandContext,
): Promise<void> {
  const responses = [];
  for (const intent of intents) {
    const request = { node_id: nodeId, kind: kinds[intent] };
    const call = changeCall(commandFor("node intents", nodeId), context);
    responses.push(await context.client.change("ClearNodeIntent", request, call));
  }
  const cleared = responses.flatMap((response) => response.cleared);
  const names = cleared.map((one) => enumText(one.kind, "NODE_INTENT_KIND_"));
  if (names.length === 0) await warnIfUnknown(nodeId, context);
  const sentence =
    names.length === 0
      ? `nothing to cancel for ${nodeId}`
      : `cancelled for ${nodeId}: ${names.join(", ")}`;
  show({ cleared, cluster_version: responses.at(-1)?.cluster_version }, () => [sentence], context);
}

/** Shows the intents of a node, or of all nodes if `nodeId` is empty. */
export async function listIntents(nodeId: string, context: CommandContext): Promise<void> {
  const request = { node_id: nodeId };
  const response = await context.client.read("ListNodeIntents", request, callBudgetMs(context));
  show(response, () => renderIntents(response.intents), context);
  if (nodeId !== "" && response.intents.length === 0) await warnIfUnknown(nodeId, context);
}

type DataNodes = Omit<ListDataNodesResponse__Output, "next_page_token" | "removed_node_ids">;

export async function allDataNodes(context: CommandContext): Promise<DataNodes> {
  const all = await readAllPages("nodes", nodesPerPageCount, (page) =>
    context.client.read("ListDataNodes", page, callBudgetMs(context)),
  );
  const { nodes, cluster_version, versions, stopped_nodes } = all;
  return { nodes, cluster_version, versions, stopped_nodes };
}

export function withStopped({ nodes, stopped_nodes: stopped }: DataNodes): DataNode__Output[] {
  return sortedBy([...nodes, ...stopped], (node) => node.node_id);
}

export function isStopped({ status, status_reason: reason }: DataNode__Output): boolean {
  return status === "NODE_STATUS_OFFLINE" && reason === "stopped";
}

export async function listNodes(context: CommandContext): Promise<void> {
  const all = await allDataNodes(context);
  show(all, () => renderNodes(withStopped(all), all.versions), context);
}

export async function removeNode(nodeId: string, context: CommandContext): Promise<void> {
  const call = changeCall("node list", context);
  const response = await context.client.change("RemoveNode", { node_id: nodeId }, call);
  show(response, () => [`removed ${nodeId}`], context);
  warn(response.warnings, context);
}

/** @throws FatalError with the exit code 1 if not all named nodes can be stopped together. */
export async function showSafeToRestart(
  nodeIds: readonly string[],
  context: CommandContext,
): Promise<void> {
  const request = { node_ids: [...nodeIds] };
  const response = await context.client.read("SafeToRestart", request, callBudgetMs(context));
  show(response, () => renderRestart(response), context);
  const unsafe = nodeIds.filter((nodeId) => !response.together.includes(nodeId));
  if (unsafe.length === 0) return;
  throw new FatalError(refusedExit, `not safe to stop: ${unsafe.join(", ")}`);
}

const nodeColumns = [
  "NODE",
  "STATUS",
  right("LAST SEEN"),
  "VERSION",
  "TIER",
  "LABELS",
  right("DISK"),
  right("CPU"),
  right("PRIMARIES"),
  right("REPLICAS"),
  right("IN"),
  right("OUT"),
  "INTENT",
];

function renderNodes(
  nodes: readonly DataNode__Output[],
  versions: Readonly<Record<string, number>>,
): string[] {
  const hasLoad = nodes.some((node) => (node.load_ms_per_sec ?? 0) >= 1);
  const hasEngine = nodes.some((node) => node.engine_kind !== undefined);
  const columns = [...nodeColumns];
  if (hasEngine) columns.push("ENGINE");
  if (hasLoad) columns.push(right("LOAD"));
  const rows = nodes.map((node) => [
    node.node_id,
    isStopped(node) ? "stopped" : statusOf(node),
    node.silent_ms === undefined ? "-" : `${span(node.silent_ms)} ago`,
    orDash(node.version),
    orDash(node.tier),
    orDash(pairsOf(node.labels)),
    diskOf(node),
    node.cpu_percent === undefined ? "-" : `${String(Math.round(node.cpu_percent))}%`,
    String(node.primaries_count),
    String(node.replicas_count),
    String(node.incoming_count),
    String(node.outgoing_count),
    orDash(node.intents.map(intentText).join(", ")),
    ...(hasEngine ? [node.engine_kind ?? "-"] : []),
    ...(hasLoad ? [loadText(node.load_ms_per_sec)] : []),
  ]);
  const versionTexts = Object.entries(versions).map(
    ([version, count]) => `${counted(count, "node runs", "nodes run")} ${orDash(version)}`,
  );
  const mixed =
    versionTexts.length > 1 ? ["", `Versions differ: ${versionTexts.sort().join(", ")}.`] : [];
  const table = renderTable(columns, rows);
  return [
    counted(nodes.length, "data node"),
    "",
    ...table,
    ...nodes.flatMap(highLoadLines),
    ...mixed,
  ];
}

function highLoadLines(node: DataNode__Output): string[] {
  const { load_ms_per_sec: load, mean_load_ms_per_sec: mean, busy_shards: shards } = node;
  if (shards.length === 0 || load === undefined || mean === undefined) return [];
  const stats = `${loadText(load)}, the mean of its tier is ${loadText(mean)}`;
  const lines = shards.map(
    (one) =>
      `  ${shardText(one)}: searches ${loadText(one.search_ms_per_sec)}, writes ${loadText(one.write_ms_per_sec)}`,
  );
  return ["", `${node.node_id} has a high load (${stats}). Its busiest shards:`, ...lines];
}

function loadText(msPerSec: number | undefined): string {
  return msPerSec === undefined ? "-" : `${String(Math.round(msPerSec))} ms/s`;
}

const intentColumns = ["NODE", "INTENT", "OWNER", "SINCE", "UNTIL", "PROGRESS", "REASON"];

function renderIntents(statuses: readonly NodeIntentStatus__Output[]): string[] {
  if (statuses.length === 0) return ["no intents"];
  const rows = statuses.flatMap(({ intent, is_registered: isRegistered, progress }) => {
    if (intent === null) return [];
    const until = intent.expires_at_ms === 0 ? "no expiry" : timeText(intent.expires_at_ms);
    return [
      [
        `${intent.node_id}${isRegistered ? "" : " (absent)"}`,
        intentText(intent),
        orDash(intent.owner),
        timeText(intent.since_ms),
        until,
        progress === null ? "-" : progressText(progress),
        orDash(intent.reason),
      ],
    ];
  });
  const stuck = statuses.flatMap(({ progress }) => (progress === null ? [] : stuckLines(progress)));
  return [...renderTable(intentColumns, rows), ...(stuck.length === 0 ? [] : ["", ...stuck])];
}

function progressText(progress: DrainProgress__Output): string {
  if (progress.is_empty) return "empty";
  if (progress.copies_left === 0) return "waiting for the node to report its shards";
  const waiting = Object.entries(progress.waiting)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    // `ok` means that the rules allow the move, but other moves come first.
    .map(([code, count]) => `${code === "ok" ? "queued" : code} ${String(count)}`);
  const { eta_seconds: eta, copies_left: left, bytes_left: bytes } = progress;
  return [
    `${String(Math.floor(progress.fraction_done * 100))}% done`,
    `${counted(left, "copy", "copies")} left${bytes > 0 ? ` (${sizeText(bytes)})` : ""}`,
    `${String(progress.moving_count)} moving`,
    ...(progress.waiting_count === 0
      ? []
      : [`${String(progress.waiting_count)} waiting (${waiting.join(", ")})`]),
    ...(progress.stuck_count === 0 ? [] : [`${String(progress.stuck_count)} STUCK`]),
    ...(progress.unchecked_count > 0
      ? [`${String(progress.unchecked_count)} not checked (the check reached its limit of work)`]
      : []),
    ...(progress.last_copies_count === 0
      ? []
      : [`${counted(progress.last_copies_count, "last copy", "last copies")} cannot move`]),
    ...(eta === undefined ? [] : [`about ${span(eta * 1_000)} to go`]),
  ].join(", ");
}

/**
 * Describes the copies that cannot leave the node, in groups that have the same reason and the same
 * solution.
 */
function stuckLines(progress: DrainProgress__Output): string[] {
  const groups = Map.groupBy(progress.stuck, (one) =>
    JSON.stringify([one.decision?.text, one.advice?.changes, one.advice?.kind]),
  );
  const lastCopyLines = new Set(progress.last_copies.map(lastCopyText));
  const lines = [...lastCopyLines, ...[...groups.values()].flatMap(stuckGroupLines)];
  const more = progress.stuck_count - progress.stuck.length;
  return more > 0 ? [...lines, `and ${counted(more, "more copy", "more copies")} stuck`] : lines;
}

function lastCopyText({ index_name: name, index_uuid: uuid, ...copy }: LastCopy__Output): string {
  if (copy.is_deleted) {
    return (
      `the node has the last copy of a shard of the deleted index ${name}, until that index expires. ` +
      `To give it up now: quidditch-admin index purge -- ${shellWord(uuid)}. To keep it, if no other index has ` +
      `its name: quidditch-admin index undelete -- ${shellWord(uuid)}`
    );
  }
  if (copy.is_dangling) {
    return `the node has a dangling shard of ${name}, with documents that may exist nowhere else. While the node runs, \`quidditch-admin status\` shows how to use or discard it. To give it up, stop the node, and run \`quidditch-admin node remove\``;
  }
  return copy.is_outdated
    ? `the node has an outdated copy of a shard that has no active copy: quidditch-admin shard explain ${shellWord(name)}`
    : `the node is down, and has the last copy of a shard of ${name}: start it again`;
}

function stuckGroupLines(group: readonly StuckCopy__Output[]): string[] {
  const [first] = group;
  if (first === undefined) return [];
  const names = group.flatMap(({ copy }) => (copy === null ? [] : [shardText(copy)]));
  const { decision, advice } = first;
  // The text of the advice names only the first copy, so for several copies this shows only the
  // changes and commands that the advice suggests.
  const isSharedFix = group.length > 1 && advice?.kind === "KIND_FIX";
  const words = isSharedFix
    ? [advice.changes.map(({ text }) => text).join("; and "), ...commandLines(advice)]
    : adviceLines(advice);
  return [
    `stuck: ${names.join(", ")}: ${decisionText(decision)}`,
    ...words.map((line) => `  ${line}`),
  ];
}

function renderRestart(response: SafeToRestartResponse__Output): string[] {
  const { together, nodes } = response;
  const head =
    together.length === 0
      ? "no node is safe to stop now"
      : `safe to stop at the same time: ${together.join(", ")}`;
  const columns = ["NODE", "ALONE", right("SHARDS AT RISK"), "WHY"];
  const rows = nodes.map((node) => [
    node.node_id,
    node.is_safe ? "safe" : "NOT SAFE",
    String(node.shards_at_risk_count),
    orDash(node.why),
  ]);
  const down = response.already_down.map(shardText);
  const downLine = `shards that already have no usable primary: ${firstNamesText(down, response.already_down_count)}`;
  return [head, "", ...renderTable(columns, rows), ...(down.length === 0 ? [] : ["", downLine])];
}

function statusOf(node: DataNode__Output): string {
  const status = enumText(node.status, "NODE_STATUS_");
  const why = node.status_reason === "" ? "" : `: ${node.status_reason}`;
  if (status !== "healthy") return `${status}${why}`;
  return node.is_ready ? status : `${status}, no report yet`;
}

function diskOf({ disk_used_bytes: used, disk_total_bytes: total }: DataNode__Output): string {
  if (used === undefined || total === undefined || total === 0) return "-";
  return `${String(Math.round((used / total) * 100))}% of ${sizeText(total)}`;
}

function intentText(intent: NodeIntent__Output): string {
  const kind = enumText(intent.kind, "NODE_INTENT_KIND_");
  return intent.replacement_id === "" ? kind : `${kind} by ${intent.replacement_id}`;
}

function pairsOf(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .sort()
    .join(",");
}
